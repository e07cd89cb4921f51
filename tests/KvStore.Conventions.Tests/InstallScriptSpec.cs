using KvStore.Manual;

namespace KvStore.Conventions;

/// <summary>Tests the parts of ./kv install that need no build. KvStore.Packages.Tests runs a whole installation.</summary>
public sealed class InstallScriptSpec : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-install-");

    public InstallScriptSpec()
    {
        _folder.CreateSubdirectory("eng");
        foreach (var file in (string[])["kv", "eng/install", "eng/progress.sh", "eng/runtime.sh"])
            File.Copy(Path.Combine(Repository.Root, file), PathOf(file));
        Bash.Run(_folder.FullName, "ln -s \"$(type -P false)\" eng/pack; mkdir -p prefix/bin");
    }

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("--global", "unknown argument --global")]
    [InlineData("--prefix", "--prefix needs a folder")]
    [InlineData("--prefix=", "--prefix needs a folder")]
    public void A_wrong_argument_is_a_usage_error(string arguments, string problem)
    {
        var ended = Install(arguments);

        Assert.Equal(2, ended.ExitCode);
        Assert.Contains($"{problem}. Nothing was installed.", ended.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("prefix/bin/kv", "did not write it")]
    [InlineData("prefix/share/kvstore/app/notes.txt", "is not KvStore")]
    [InlineData("prefix/share/kvstore/app/KvStore.Cli.dll", "the build failed")]
    public void An_installation_that_fails_leaves_the_existing_files(string file, string problem)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!);
        File.WriteAllText(PathOf(file), "before");

        var ended = Install("--prefix prefix");

        Assert.Equal(1, ended.ExitCode);
        Assert.Contains($"{problem}. Nothing was installed.", ended.Errors, StringComparison.Ordinal);
        Assert.Equal([PathOf(file)], Directory.GetFiles(PathOf("prefix"), "*", SearchOption.AllDirectories));
        Assert.Equal("before", File.ReadAllText(PathOf(file)));
    }

    [Fact]
    public void The_installed_manual_has_every_file_that_it_links_to()
    {
        var ended = Bash.Run(Repository.Root, $"eng/copy-manual '{PathOf("manual")}'");

        Assert.True(ended.ExitCode == 0, ended.Errors);
        ManualLinks.AssertNoneIsBroken(PathOf("manual"));
    }

    private (int ExitCode, string Output, string Errors) Install(string arguments) =>
        Bash.Run(_folder.FullName, $"HOME=$PWD bash kv install {arguments}");

    private string PathOf(string file) => Path.Combine(_folder.FullName, file);
}
