namespace KvStore.Conventions;

/// <summary>Runs a copy of ./kv in a checkout that has only scripts.</summary>
public sealed class EntryScriptSpec : IDisposable
{
    private readonly DirectoryInfo _checkout = Directory.CreateTempSubdirectory("kv-script-");

    public EntryScriptSpec()
    {
        _checkout.CreateSubdirectory("eng");
        foreach (var file in (string[])["kv", "eng/progress.sh"]) File.Copy(Path.Combine(Repository.Root, file), PathOf(file));
    }

    public void Dispose() => _checkout.Delete(recursive: true);

    [Theory]
    [InlineData("requests", true)]
    [InlineData("migration", true)]
    [InlineData("overload", true)]
    [InlineData("cache", true)]
    [InlineData("bulk", true)]
    [InlineData("sites", true)]
    [InlineData("sites --app other", false)]
    [InlineData("engine", false)]
    [InlineData("--help", false)]
    [InlineData("", false)]
    public void The_nodes_are_built_and_precompiled_before_a_benchmark_that_starts_them(string arguments, bool startsNodes)
    {
        var steps = StepsOf($"bench {arguments}");

        Assert.Equal(startsNodes, steps.Contains("eng/app.slnf", StringComparison.Ordinal));
        Assert.Equal(startsNodes, steps.Contains("precompile", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("up")]
    [InlineData("demo")]
    public void A_first_run_does_not_wait_for_precompilation(string command)
    {
        var steps = StepsOf(command);

        Assert.Contains("eng/app.slnf", steps, StringComparison.Ordinal);
        Assert.DoesNotContain("precompile", steps, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "dotnet is not on the PATH")]
    [InlineData("ln -s \"$(type -P false)\" bin/dotnet", "has no SDK of that version")]
    public void Without_the_SDK_it_says_how_to_get_it(string installDotnet, string problem)
    {
        var ended = Bash.Run(_checkout.FullName, $"""
            mkdir bin
            ln -s $(type -P bash cat date dirname find mkdir mktemp readlink) bin
            {installDotnet}
            PATH=$PWD/bin bash kv demo
            """);

        Assert.Equal(1, ended.ExitCode);
        Assert.Contains(problem, ended.Errors, StringComparison.Ordinal);
        Assert.Contains("https://dotnet.microsoft.com/download", ended.Errors, StringComparison.Ordinal);
    }

    /// <summary>Runs ./kv with build steps that only print their arguments.</summary>
    private string StepsOf(string arguments)
    {
        File.AppendAllText(PathOf("eng/progress.sh"), """
            msbuild_step() { echo "$@"; }
            eng/stage-app() { :; }
            eng/precompile() { echo precompile; }
            exec() { :; }
            """);
        var ended = Bash.Run(_checkout.FullName, $"bash kv {arguments}");
        Assert.True(ended.ExitCode == 0, ended.Errors);
        return ended.Output;
    }

    private string PathOf(string file) => Path.Combine(_checkout.FullName, file);
}
