using System.Text.RegularExpressions;

namespace KvStore.EndToEnd;

/// <summary>A program of release 0.5.0 in tests/Releases, built against the current sources.</summary>
internal sealed partial class EarlierProgram(string name)
{
    private const string Release = "55845622";

    /// <summary>The program's executable.</summary>
    public string Assembly { get; init; } = Path.Combine(
        Programs.Root, "artifacts", "releases", Release, "bin", name, Path.GetFileName(AppContext.BaseDirectory.TrimEnd('/')),
        $"{name}.dll");

    public Task<Ended> Run(params string[] arguments) => Programs.Run("dotnet", [Assembly, .. arguments]);

    public ChildProcess Start(string logFolder, params string[] arguments) =>
        new(["dotnet", Assembly, .. arguments], Path.Combine(logFolder, $"{name}.log"));

    public async Task PrintsWhatItDid(params string[] arguments)
    {
        var ended = await Run(arguments);
        Assert.Equal((0, ""), (ended.ExitCode, ended.Errors));
        var expected = await File.ReadAllTextAsync(Path.Combine(Programs.Root, "tests", "Releases", Release, name, "output"));
        Assert.Equal(OwnWords(expected.TrimEnd('\n')), OwnWords(ended.Output));
    }

    /// <summary>
    /// Removes the number of primaries that replied in time, and Akka.NET's log lines about closed connections, which that
    /// release printed too.
    /// </summary>
    private static string OwnWords(string output) => OthersWords().Replace(output, "");

    [GeneratedRegex(@", says primaries .*|\n?\[ERROR\].*(\n(Cause:| +at ).*)*")]
    private static partial Regex OthersWords();
}
