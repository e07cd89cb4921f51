using KvStore.Core.Health;

namespace KvStore.Cli.LocalCluster;

/// <summary>The part of a local node's log from some position on, usually that of its latest start. Immutable.</summary>
/// <param name="file">The log, to which every start appends.</param>
/// <param name="offset">The position in bytes.</param>
internal sealed class StartLog(string file, long offset = 0)
{
    /// <summary>Precedes the last words of a node that has refused to start, or has stopped by itself.</summary>
    private const string Farewell = "KvStore.Server: ";

    private const int TailLines = 15;
    private const int EarlierErrors = 3;

    /// <summary>Fewer than a banner has, so that the words of an earlier start are not found.</summary>
    private const int FarewellLines = 5;

    /// <summary>Returns the log of a start that is about to begin.</summary>
    public static StartLog FromEndOf(string file) => new(file, File.Exists(file) ? new FileInfo(file).Length : 0);

    /// <summary>Returns the last lines, after the first errors and the last words that they have pushed out.</summary>
    public string Tail()
    {
        var lines = Lines().ToList();
        if (lines.Count == 0) return "(no log)";
        var errors = lines.SkipLast(TailLines).Where(line => line.StartsWith("[ERROR]", StringComparison.Ordinal));
        var lastWords = lines.SkipLast(TailLines).Where(IsFarewell).TakeLast(1);
        return string.Join('\n', errors.Take(EarlierErrors).Concat(lastWords).Concat(lines.TakeLast(TailLines)));
    }

    /// <summary>Returns why a node has stopped, with what to do, or null if it has not said so.</summary>
    public string? WhyStopped() => Lines().TakeLast(FarewellLines).LastOrDefault(IsFarewell)?[Farewell.Length..];

    /// <summary>Returns the last of the <see cref="StartSteps"/> that the node has named, or null.</summary>
    public string? LastStep()
    {
        var line = Lines().LastOrDefault(line => line.Contains(StartSteps.StillStarting, StringComparison.Ordinal));
        return line?.Split(StartSteps.StillStarting)[^1];
    }

    /// <summary>Returns the number of warnings that the disk is full. They are a minute apart.</summary>
    public int CountSpaceWarnings() => Lines().Count(line => line.Contains(StartSteps.WaitsForSpace, StringComparison.Ordinal));

    private static bool IsFarewell(string line) => line.StartsWith(Farewell, StringComparison.Ordinal);

    private IEnumerable<string> Lines()
    {
        if (!File.Exists(file)) yield break;
        using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        if (offset <= stream.Length) stream.Position = offset;
        using var text = new StreamReader(stream);
        while (text.ReadLine() is { } line) yield return line;
    }
}
