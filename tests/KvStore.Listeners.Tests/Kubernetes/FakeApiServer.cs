using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using KvStore.Server.Kubernetes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace KvStore.Listeners.Tests.Kubernetes;

/// <summary>A Kubernetes API server on a loopback port, and the files of a service account in the namespace "shop".</summary>
internal sealed class FakeApiServer : IAsyncDisposable
{
    public static readonly DateTimeOffset Now = new(2030, 1, 1, 12, 0, 10, TimeSpan.Zero);

    private readonly X509Certificate2 _certificate = NewCertificate();
    private readonly WebApplication _app;

    public FakeApiServer()
    {
        File.WriteAllText(Path.Combine(Folder, "namespace"), "shop");
        File.WriteAllText(Path.Combine(Folder, "token"), "valid");
        File.WriteAllText(Path.Combine(Folder, "ca.crt"), _certificate.ExportCertificatePem());
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrel(server => server.Listen(IPAddress.Loopback, 0, port => port.UseHttps(_certificate)));
        _app = builder.Build();
        _app.Run(Respond);
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("kv-account-").FullName;

    /// <summary>The JSON responses, by path and query.</summary>
    public ConcurrentDictionary<string, string> Objects { get; } = [];

    public static X509Certificate2 NewCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=kubernetes", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    /// <summary>Starts the server, and returns the API as the pod kv-1 sees it.</summary>
    public async Task<KubernetesApi> Start()
    {
        await _app.StartAsync();
        var connection = new KubernetesConnection(new Uri(_app.Urls.Single()), Folder);
        return new KubernetesApi(connection, new KubernetesSettings("kv", Ordinal: 1, ZoneLabel: "zone"));
    }

    public Task Stop() => _app.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _certificate.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private Task Respond(HttpContext context)
    {
        context.Response.GetTypedHeaders().Date = Now;
        var json = Objects.GetValueOrDefault(Uri.UnescapeDataString($"{context.Request.Path}{context.Request.QueryString}"));
        context.Response.ContentType = "application/json";
        context.Response.StatusCode = $"{context.Request.Headers.Authorization}" switch
        {
            "Bearer valid" => json is null ? StatusCodes.Status404NotFound : StatusCodes.Status200OK,
            "Bearer powerless" => StatusCodes.Status403Forbidden,
            _ => StatusCodes.Status401Unauthorized,
        };
        return context.Response.WriteAsync(json ?? "{}");
    }
}
