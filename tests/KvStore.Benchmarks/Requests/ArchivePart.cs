using System.Globalization;
using KvStore.Benchmarks.Bulk;
using KvStore.Benchmarks.Capacity;

namespace KvStore.Benchmarks.Requests;

/// <summary>
/// Measures the size of a continuous backup, and restores its base alone and with a log that has overwritten every key.
/// </summary>
internal static class ArchivePart
{
    private const int SteadyRate = 500, KeysPerTag = 100, Connections = 6;

    public static void Print(Testbed testbed)
    {
        const string heading = "A continuous backup of JSON strings of 400 bytes";
        if (PeerPrograms.Find("time") is not { } time)
        {
            Report.NotRun(heading, "time", "time");
            return;
        }
        Report.Heading(heading);
        Report.Row("figure", "measured", "at most");
        Console.WriteLine("|---|---:|---:|");
        var plan = testbed.Plan;
        var archive = Path.Combine(testbed.Folder, "archive");
        var (before, after) = Record(testbed, archive);
        var alone = Restore(before);
        Report.Row($"restore of {plan.Keys:N0} keys, s", $"{alone.Seconds:F1}", "");
        Report.Row("peak memory of `kv`, MiB", $"{alone.MiB}", "");
        var replayed = Restore(after);
        Report.Row($"the same with {plan.Keys:N0} logged writes, s", $"{replayed.Seconds:F1}", $"{2 * alone.Seconds:F1}");
        Report.Row("peak memory of `kv`, MiB", $"{replayed.MiB}", "512");

        (double Seconds, long MiB) Restore(State state)
        {
            using var target = testbed.StartCluster(plan.App, 3);
            target.UntilConnected().GetAwaiter().GetResult();
            ProcessorLoad.AwaitIdle();
            var peak = Path.Combine(target.Folder, "peak");
            var (_, seconds) = Programs.Execute(
                time, "-f", "%M", "-o", peak, "dotnet", target[1].Build.Cli, "restore", archive,
                "--node", $"127.0.0.1:{target.HttpPort(1)}", "--at", $"{state.Time:yyyy-MM-ddTHH:mm:ss.fff}Z");
            if (StateOf(target, plan.Keys).Sample != state.Sample) Report.Row("**the restored keys differ**", "", "");
            return (seconds, long.Parse(File.ReadAllText(peak), CultureInfo.InvariantCulture) / 1024);
        }
    }

    private static (State Before, State After) Record(Testbed testbed, string archive)
    {
        var plan = testbed.Plan;
        using var source = testbed.StartCluster(plan.App, 3);
        Testbed.WaitUntilServing(source);
        WriteEachKey(source, plan.Keys);
        using var follower = new BackupFollower(source, archive, "dotnet", source[1].Build.Cli);
        var size = SizeNow();
        Report.Row("base, MB", $"{size / 1e6:F1}", "");
        var before = StateOf(source, plan.Keys);
        ReportGrowth("by `MSET`", WriteEachKey(source, plan.Keys));
        var after = StateOf(source, plan.Keys);
        ReportGrowth($"at {SteadyRate} writes/s", WriteSteadily(source, plan));
        if (follower.Process.Log.Split(" is complete").Length > 2) Report.Row("**a later base has shortened the log**", "", "");
        return (before, after);

        void ReportGrowth(string load, double written)
        {
            var earlier = size;
            size = SizeNow();
            Report.Row($"archived bytes for each byte written, {load}", $"{(size - earlier) / written:F2}", "3");
        }

        long SizeNow()
        {
            follower.CatchUp().GetAwaiter().GetResult();
            return new DirectoryInfo(archive).EnumerateFiles("*", SearchOption.AllDirectories)
                .Sum(file => file.Exists ? file.Length : 0);
        }
    }

    private static string KeyOf(long number) => $"{{{number / KeysPerTag}}}{Sessions.Key(number)}";

    /// <summary>Sends one MSET for each tag, in random order. Returns the bytes of the keys and values.</summary>
    private static long WriteEachKey(NodeGroup source, int keys)
    {
        var tags = Enumerable.Range(0, keys).Chunk(KeysPerTag).ToArray();
        var bytes = 0L;
        new Random(1).Shuffle(tags);
        new LoadLoop(Connections).Run(turns =>
        {
            using var connection = new RespConnection(source.Endpoints[turns.Client % 3]);
            for (var random = new Random(); turns.Next() && turns.Operation < tags.Length;)
            {
                string[] pairs = [.. tags[turns.Operation].SelectMany(key => new[] { KeyOf(key), Sessions.Value(random) })];
                Interlocked.Add(ref bytes, pairs.Sum(word => word.Length));
                // A node refuses writes while compaction is behind.
                for (var attempt = 1; connection.Call(["MSET", .. pairs]).Error is { } error; attempt++)
                {
                    if (attempt == 10) throw new IOException($"The keys could not be written: {error}");
                    Thread.Sleep(100 * attempt);
                }
            }
        });
        return bytes;
    }

    /// <summary>Single writes share no batch and no mark. Returns the bytes of their keys and values.</summary>
    private static long WriteSteadily(NodeGroup source, RequestsPlan plan)
    {
        var bytes = 0L;
        new LoadLoop(Connections) { Rate = SteadyRate, Seconds = 5 * plan.Seconds }.Run(turns =>
        {
            using var connection = new RespConnection(source.Endpoints[turns.Client % 3]);
            for (var random = new Random(turns.Client); turns.Next();)
            {
                var key = KeyOf(random.Next(plan.Keys));
                var value = Sessions.Value(random);
                if (connection.Call("SET", key, value).Error is null) Interlocked.Add(ref bytes, key.Length + value.Length);
            }
        });
        return bytes;
    }

    private static State StateOf(NodeGroup cluster, int keys)
    {
        var time = DateTimeOffset.UtcNow;
        string[] read = ["MGET", .. Enumerable.Range(0, 500).Select(i => KeyOf((long)i * keys / 500))];
        var replies = Task.WhenAll(cluster.Redis(1, "DBSIZE"), cluster.Redis(1, read)).GetAwaiter().GetResult();
        return new State(time, string.Concat(replies));
    }

    /// <param name="Sample">The number of keys, and some of their values.</param>
    private sealed record State(DateTimeOffset Time, string Sample);
}
