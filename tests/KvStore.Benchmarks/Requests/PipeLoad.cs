using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace KvStore.Benchmarks.Requests;

/// <summary>A file with one SET of each key in random order, which `redis-cli --pipe` sends to a server.</summary>
internal sealed partial class PipeLoad(string client, string file)
{
    /// <summary>The client fails if any reply is an error. Its summary counts those, so its exit code is ignored.</summary>
    private const string Script = """ "$0" -h "$1" -p "$2" --pipe < "$3" 2>&1 || true""";

    public static PipeLoad Create(string client, string directory, int keys)
    {
        var file = Path.Combine(directory, "pipe.resp");
        var random = new Random(1);
        var order = Enumerable.Range(0, keys).ToArray();
        var command = new byte[CommandTemplate.Set.Length];
        random.Shuffle(order);
        using var output = File.Create(file);
        foreach (var key in order)
        {
            CommandTemplate.Set.Write(command, key, (ulong)random.NextInt64());
            output.Write(command);
        }
        return new PipeLoad(client, file);
    }

    /// <summary>Sends the file at least once, so that every measurement overwrites existing keys.</summary>
    public void WarmUp(Subject subject, int seconds)
    {
        Console.Error.WriteLine($"{subject.Name}: warming up for {seconds} s");
        var clock = Stopwatch.StartNew();
        do Send(subject);
        while (clock.Elapsed.TotalSeconds < seconds);
    }

    public Sample Measure(Subject subject) => subject.Measure(() => Send(subject));

    private LoadResult Send(Subject subject)
    {
        var server = subject.Endpoints[0];
        var (output, seconds) = Programs.Execute("sh", "-c", Script, client, $"{server.Address}", $"{server.Port}", file);
        if (Summary().Match(output) is not { Success: true } summary)
            throw new IOException($"{client} failed with {subject.Name}: {output[^Math.Min(output.Length, 500)..]}");
        var errors = Number(summary.Groups[1]);
        var replies = Number(summary.Groups[2]);
        if (errors > 0) subject.CountErrors("failed writes", errors);
        return new LoadResult(replies - errors, seconds, double.NaN);
    }

    private static long Number(Group digits) => long.Parse(digits.Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"errors: (\d+), replies: (\d+)")]
    private static partial Regex Summary();
}
