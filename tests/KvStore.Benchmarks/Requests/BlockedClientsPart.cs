using System.Diagnostics;
using System.Text;
using static KvStore.TestSupport.Redis.RespConnection;

namespace KvStore.Benchmarks.Requests;

/// <summary>Measures the CPU time that clients cost while they wait in BRPOP, and then checks that each is served.</summary>
internal static class BlockedClientsPart
{
    public const int Clients = 10_000;

    private const int SharedKeys = 10, LongestSettling = 20;

    private static readonly string Heading = $"{Clients:N0} clients blocked in `BRPOP`, as a share of one core";

    public static void Print(Testbed testbed) => testbed.BesideRedis(Heading, redis =>
    {
        // A new cluster, because the shared one still has background work from its loads.
        using var cluster = testbed.StartCluster(testbed.Plan.App, 3);
        Testbed.WaitUntilServing(cluster);
        var plan = testbed.Plan;
        var own = Subject.Of(Testbed.ThisBuild, testbed.Plan, cluster);
        var settling = Math.Min(plan.WarmUp, LongestSettling);
        var seconds = plan.Rounds * plan.Seconds;
        Report.Heading(Heading);
        Report.Row("system", "keys", "all servers", "above idle", "seconds to serve all");
        Console.WriteLine("|---|---:|---:|---:|---:|");
        Print(own, settling, seconds);
        Print(redis, settling: 1, seconds);
    });

    private static void Print(Subject subject, int settling, int seconds)
    {
        var idle = PercentOfCore(subject, settling, seconds);
        Report.Row(subject.Name, "no clients", $"{idle:N1} %", "", "");
        foreach (var keys in (int[])[SharedKeys, Clients])
        {
            using var clients = new Connections(subject, Clients);
            foreach (var (i, client) in clients.All.Index()) client.Send(Encode("BRPOP", KeyOf(i % keys), "0"));
            var percent = PercentOfCore(subject, settling, seconds);
            Report.Row(
                "", $"{keys:N0}", $"{percent:N1} %", $"{percent - idle:N1} %",
                $"{Serve(subject, clients, keys).TotalSeconds:N1}");
        }
    }

    /// <summary>No node is scraped, because a first scrape would keep the JIT compiler busy.</summary>
    private static double PercentOfCore(Subject subject, int settling, int seconds)
    {
        Thread.Sleep(1000 * settling);
        return 100 * Usage.During(() => Thread.Sleep(1000 * seconds), subject.ProcessIds, []).Total(Usage.CpuSeconds) / seconds;
    }

    /// <summary>Pushes an element for each client, and returns the time until all have theirs.</summary>
    private static TimeSpan Serve(Subject subject, Connections clients, int keys)
    {
        using var pusher = new RespConnection(subject.EndpointOf(0));
        var clock = Stopwatch.StartNew();
        var elements = Enumerable.Repeat("job", Clients / keys).ToArray();
        foreach (var pipeline in Enumerable.Range(0, keys).Chunk(100))
        {
            pusher.Send([.. pipeline.SelectMany(key => Encode(["LPUSH", KeyOf(key), .. elements]))]);
            pusher.Expect(Encoding.ASCII.GetBytes(string.Concat(pipeline.Select(_ => $":{elements.Length}\r\n"))));
        }
        foreach (var (i, client) in clients.All.Index()) client.Expect(Encode(KeyOf(i % keys), "job"));
        return clock.Elapsed;
    }

    private static string KeyOf(int key) => $"waiting:{key}";
}
