using System.Net;
using KvStore.TestSupport.InProcess;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace KvStore.Packages;

/// <summary>Restores a project while a local package source reports an advisory for one of its packages.</summary>
public sealed class AdvisorySpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-advisory-").FullName;
    private readonly int _port = FreePorts.Next();

    private string Source => $"http://127.0.0.1:{_port}";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_new_advisory_fails_the_audit_and_no_other_build()
    {
        await using var server = await ServeAdvisory();
        var configuration = Path.Combine(_folder, "nuget.config");
        await File.WriteAllTextAsync(configuration, $"""
            <configuration>
              <auditSources><add key="test" value="{Source}/index.json" allowInsecureConnections="true" /></auditSources>
            </configuration>
            """);
        // The packages are in this machine's cache, because the tests were built.
        var restore = $"dotnet restore src/KvStore.Core --configfile '{configuration}' --artifacts-path '{_folder}' "
            + "--force --no-http-cache --disable-build-servers";

        var build = await Shell.Run(FreshUser.Repository, restore);
        var audit = await Shell.Run(FreshUser.Repository, $"! {restore} -p:NuGetAudit=true");

        Assert.DoesNotContain("NU1903", build.Output, StringComparison.Ordinal);
        Assert.Contains("error NU1903", audit.Output, StringComparison.Ordinal);
    }

    /// <summary>Serves the VulnerabilityInfo resource of NuGet's API.</summary>
    private async Task<WebApplication> ServeAdvisory()
    {
        var documents = new Dictionary<string, string>
        {
            ["/index.json"] = $$"""
                { "version": "3.0.0", "resources": [{ "@id": "{{Source}}/pages.json", "@type": "VulnerabilityInfo/6.7.0" }] }
                """,
            ["/pages.json"] = $$"""[{ "@name": "base", "@id": "{{Source}}/base.json", "@updated": "2026-01-01T00:00:00Z" }]""",
            ["/base.json"] = $$"""{ "system.io.hashing": [{ "url": "{{Source}}/1", "severity": 2, "versions": "[0.0.1, )" }] }""",
        };
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, _port));
        var server = builder.Build();
        server.Run(context => context.Response.WriteAsync(documents[context.Request.Path.Value!]));
        await server.StartAsync();
        return server;
    }
}
