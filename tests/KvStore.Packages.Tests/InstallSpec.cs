using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text;
using KvStore.Manual;

namespace KvStore.Packages;

/// <summary>Follows ./kv install from a clone of the committed sources to its removal, in a temporary home folder.</summary>
public sealed class InstallSpec : IDisposable
{
    /// <summary>The build only reads this remote's name. Source Link knows the layout of its host.</summary>
    private const string Remote = "https://github.com/example/example";

    private static readonly Guid SourceLinkKind = new("CC110556-A091-4D38-9FEC-25AB9A351A6A");

    private readonly FreshUser _user = new();
    private readonly string _home;

    public InstallSpec() => _home = _user.NewFolder("home");

    private string Share => Path.Combine(_home, ".local", "share", "kvstore");

    public void Dispose() => _user.Dispose();

    [Fact]
    public async Task It_installs_upgrades_works_without_the_clone_and_says_how_to_uninstall()
    {
        await Does($"git clone --quiet 'file://{FreshUser.Repository}' clone");
        var first = await Does($"cd clone && {Readme.InstallCommand}");
        Assert.Matches(@"(?m)^  export PATH=.*/\.local/bin:\$PATH$", first);
        Assert.DoesNotContain(" url=", await Description(), StringComparison.Ordinal);
        await Does(AdviceIn(first, "dotnet nuget add source"));
        await File.WriteAllTextAsync(Path.Combine(_home, "engine.cs"), Readme.Program("KvStore.Storage"));
        Assert.Equal("blue", await Does("dotnet run engine.cs"));

        var upgraded = await Upgrade();
        await Does("rm -rf clone");

        await Does($"{AdviceIn(first, "export PATH")}; kv up --nodes 1 --detach --port-offset {Readme.PortOffset + 300}");
        Assert.Equal("1 nodes stopped", await Does(".local/bin/kv down"));
        Assert.Contains(Path.Combine(Share, "app", "manual"), await Does(".local/bin/kv help"), StringComparison.Ordinal);
        ManualLinks.AssertNoneIsBroken(Path.Combine(Share, "app", "manual"));

        await Does(AdviceIn(upgraded, "rm -r"));
        await Does(AdviceIn(upgraded, "dotnet nuget remove source"));
        Assert.False(Path.Exists(Share));
        Assert.Empty(Directory.GetFiles(Path.Combine(_home, ".local", "bin")));
        Assert.True(Directory.Exists(Path.Combine(_home, ".kv", "1", "data")));
    }

    private static string AdviceIn(string output, string command) =>
        output.Split('\n').Single(line => line.StartsWith($"  {command}", StringComparison.Ordinal));

    /// <summary>Installs a later commit of the same version, from a clone whose remote is on the web.</summary>
    private async Task<string> Upgrade()
    {
        await Does($"git -C clone remote set-url origin {Remote}.git");
        await Does("git -C clone -c user.name=test -c user.email=test@example.com commit --quiet --allow-empty -m later");
        var commit = await Does("git -C clone rev-parse HEAD");
        const string listCached = "find \"$NUGET_PACKAGES\" -name KvStore.Storage.dll";
        Assert.NotEmpty(await Does(listCached));

        var output = await Does("clone/kv install");

        Assert.EndsWith(commit[..9], await Does(".local/bin/kv --version"), StringComparison.Ordinal);
        Assert.Empty(await Does(listCached));
        var description = await Description();
        Assert.Contains($"<projectUrl>{Remote}</projectUrl>", description, StringComparison.Ordinal);
        Assert.Contains($"url=\"{Remote}.git\"", description, StringComparison.Ordinal);
        AssertSourceLink(commit);
        return output;
    }

    private void AssertSourceLink(string commit)
    {
        using var assembly = new PEReader(File.OpenRead(Path.Combine(Share, "app", "KvStore.Storage.dll")));
        var embedded = assembly.ReadDebugDirectory().Single(entry => entry.Type == DebugDirectoryEntryType.EmbeddedPortablePdb);
        using var provider = assembly.ReadEmbeddedPortablePdbDebugDirectoryData(embedded);
        var symbols = provider.GetMetadataReader();
        var link = symbols.CustomDebugInformation.Select(symbols.GetCustomDebugInformation)
            .Single(information => symbols.GetGuid(information.Kind) == SourceLinkKind);

        Assert.Contains(
            $"\"/_/*\":\"https://raw.githubusercontent.com/example/example/{commit}/*\"",
            Encoding.UTF8.GetString(symbols.GetBlobBytes(link.Value)), StringComparison.Ordinal);
        Assert.All(
            symbols.Documents.Select(document => symbols.GetString(symbols.GetDocument(document).Name)),
            path => Assert.StartsWith("/_/", path, StringComparison.Ordinal));
    }

    private async Task<string> Description()
    {
        using var package = ZipFile.OpenRead(Directory.GetFiles(Path.Combine(Share, "packages"), "KvStore.Storage.*").Single());
        using var nuspec = new StreamReader(package.GetEntry("KvStore.Storage.nuspec")!.Open());
        return await nuspec.ReadToEndAsync();
    }

    private Task<string> Does(string line) => _user.Does(_home, $"export HOME=$PWD; {line}");
}
