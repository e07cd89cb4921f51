using System.Text.RegularExpressions;
using KvStore.Manual;

namespace KvStore.Packages;

/// <summary>
/// Programs that follow the manual of release 0.5.0 compile and run with the new packages, outside the checkout. Only the
/// version of the packages and the ports are changed.
/// </summary>
[Collection(PackedPackages.Collection)]
public sealed partial class EarlierManualSpec(PackedPackages packages)
{
    private const string Release = "55845622";
    private const int PortOffset = 3_600;
    private const int RemotingPort = 4053 + PortOffset;

    private static readonly string Frozen = Path.Combine(FreshUser.Repository, "tests", "Releases", Release);
    private static readonly string Contact = $"127.0.0.1:{RemotingPort}";

    private readonly FreshUser _user = packages.FreshUser;

    [Fact]
    public async Task All_code_in_the_manual_compiles()
    {
        var project = await EmptyProject.With(
            _user, [.. Readme.Libraries, "Microsoft.Extensions.Caching.Hybrid@11.*", "xunit.assert@2.*"]);

        Assert.Empty(new SampleCompiler(project.Assemblies).ErrorsOf(await ReadManual()));
    }

    [Theory]
    [InlineData("KvStore.Storage", "blue")]
    [InlineData("KvStore.Node", "apple")]
    [InlineData("KvStore.Hosting", "start 1")]
    [InlineData("KvStore.Testing", "apple")]
    public async Task The_program_of_a_package_that_needs_no_cluster_runs(string package, string line) =>
        Assert.Contains(line, await RunProgramOf($"src/{package}/PACKAGE.md"));

    [Fact]
    public Task The_programs_of_the_pages_use_a_cluster() => WithCluster("for pages", async () =>
    {
        Assert.Contains("apple", await RunProgramOf("src/KvStore.Client/PACKAGE.md"));
        Assert.Contains("milk, tea", await RunProgramOf("docs/clients/dotnet.md"));
        Assert.Contains("event 1", await RunProgramOf("src/KvStore.Persistence/PACKAGE.md"));
        Assert.Contains("anna: True, ben: False", await RunProgramOf("src/KvStore.Coordination/PACKAGE.md"));
        Assert.Contains("sold 5", await RunProgramOf("src/KvStore.Client.Hosting/PACKAGE.md"));
    });

    [Fact]
    public Task The_projects_of_the_release_use_a_cluster() => WithCluster("for projects", async () =>
    {
        var quickStart = await Build("QuickStart");
        Assert.Contains("basket is bread, milk", await Run(quickStart, Contact));

        var carts = await Build("Carts");
        await Run(carts, $"{Contact} store");
        Assert.Equal(OutputOf("Carts"), await Run(carts, $"{Contact} use"));

        var journal = await Build("Journal");
        await Run(journal, $"{Contact} apple bread cheese dates");
        await Run(journal, $"{Contact} eggs");
        Assert.Equal(OutputOf("Journal"), await Run(journal, Contact));

        var shop = await Build("Shop");
        await Run(shop, $"{Contact} sell apple bread apple");
        Assert.Contains("projection-sales: total 3, apple 2", await Run(shop, $"{Contact} project"));
    });

    [Fact]
    public async Task The_project_with_three_embedded_nodes_runs()
    {
        var output = await Run(await Build("Embedded"), $"{RemotingPort} {RemotingPort + 1} {RemotingPort + 2}");

        // Akka.NET logs closed connections to the same output.
        Assert.Equal(OutputOf("Embedded"), output.Where(OutputOf("Embedded").Contains));
    }

    [Fact]
    public async Task The_web_application_with_a_hosted_node_runs()
    {
        var url = $"http://127.0.0.1:{5000 + PortOffset}";
        using var terminal = new Terminal(_user, await Build("Bank"));
        await terminal.Run(
            $"dotnet out/program.dll --urls={url} --seeds={Contact} --Remoting:Port={RemotingPort} --KvStore:InitialNodes=1 "
                + $"--KvStore:HttpPort={8080 + PortOffset} --KvStore:ConsolePort={9110 + PortOffset} > log 2>&1 &");

        // A deposit has an id, so repeating it is safe.
        var reply = await terminal.Run(
            $"curl -sf --retry 120 --retry-delay 1 --retry-all-errors -X PUT '{url}/accounts/anna/deposits/d1?amount=50'");

        Assert.Contains("""{"amount":50,"deposits":1}""", reply);
    }

    private async Task<UserPages> ReadManual()
    {
        var folder = _user.NewFolder("earlier manual");
        await Shell.Run(FreshUser.Repository, $"set -o pipefail; git archive {Release} '*.md' | tar -x -C '{folder}'");
        return new UserPages(folder);
    }

    private async Task WithCluster(string name, Func<Task> test)
    {
        var folder = _user.NewFolder($"cluster {name}");
        await _user.Does(folder, "dotnet tool install KvStore.Tool --tool-path tools");
        try
        {
            await _user.Does(folder, $"tools/kv up --detach --port-offset {PortOffset}");
            await test();
        }
        finally
        {
            await _user.Does(folder, "tools/kv down || true");
        }
    }

    /// <summary>Runs the first block of a page, and returns the lines of its output.</summary>
    private async Task<string[]> RunProgramOf(string page)
    {
        var program = (await ReadManual()).CSharpBlocksOf(page)[0]
            .Replace("@0.5.0", $"@{PackedPackages.Version}", StringComparison.Ordinal)
            .Replace("4053", $"{RemotingPort}", StringComparison.Ordinal)
            .Replace("4054", $"{RemotingPort + 1}", StringComparison.Ordinal);
        var folder = _user.NewFolder($"earlier {page.Replace('/', ' ')}");
        await File.WriteAllTextAsync(Path.Combine(folder, "program.cs"), program);
        return (await _user.Does(folder, "dotnet run program.cs")).Split('\n');
    }

    /// <summary>Builds a copy of a project in tests/Releases, with packages in place of projects. Returns its folder.</summary>
    private async Task<string> Build(string name)
    {
        var folder = _user.NewFolder($"earlier {name}");
        foreach (var file in Directory.GetFiles(Path.Combine(Frozen, name), "*.cs"))
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        var project = await File.ReadAllTextAsync(Path.Combine(Frozen, name, $"{name}.csproj"));
        await File.WriteAllTextAsync(
            Path.Combine(folder, "program.csproj"),
            ProjectReference().Replace(project, $"PackageReference Include=\"$1\" Version=\"{PackedPackages.Version}\""));
        await File.WriteAllTextAsync(Path.Combine(folder, "Directory.Build.props"), """
            <Project>
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
              </PropertyGroup>
            </Project>
            """);
        await _user.Does(folder, "dotnet build -o out");
        return folder;
    }

    private async Task<string[]> Run(string folder, string arguments) =>
        (await _user.Does(folder, $"dotnet out/program.dll {arguments}")).Split('\n');

    private static string[] OutputOf(string name) => File.ReadAllLines(Path.Combine(Frozen, name, "output"));

    [GeneratedRegex("""ProjectReference Include="[^"]*/([\w.]+)\.csproj["]""")]
    private static partial Regex ProjectReference();
}
