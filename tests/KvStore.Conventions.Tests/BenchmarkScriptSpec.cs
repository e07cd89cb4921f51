using System.Diagnostics;

namespace KvStore.Conventions;

/// <summary>Runs a copy of ./kv in an empty checkout, where each build step only prints its arguments.</summary>
public sealed class BenchmarkScriptSpec : IDisposable
{
    private readonly DirectoryInfo _checkout = Directory.CreateTempSubdirectory("kv-script-");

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
    public void The_nodes_are_built_before_a_benchmark_that_starts_them(string arguments, bool buildsNodes)
    {
        File.WriteAllText(Path.Combine(_checkout.FullName, "kv"), Repository.Text("kv"));
        File.WriteAllText(Path.Combine(_checkout.CreateSubdirectory("eng").FullName, "progress.sh"), """
            msbuild_step() { echo "$@"; }
            eng/stage-app() { :; }
            exec() { :; }
            """);
        using var script = Process.Start(new ProcessStartInfo("bash", $"kv bench {arguments}")
        {
            WorkingDirectory = _checkout.FullName,
            RedirectStandardOutput = true,
        })!;
        var steps = script.StandardOutput.ReadToEnd();
        script.WaitForExit();
        Assert.Equal((0, buildsNodes), (script.ExitCode, steps.Contains("eng/app.slnf", StringComparison.Ordinal)));
    }
}
