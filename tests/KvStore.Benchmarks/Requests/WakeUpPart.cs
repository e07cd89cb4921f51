using System.Diagnostics;
using KvStore.Benchmarks.Engine;
using static KvStore.TestSupport.Redis.RespConnection;

namespace KvStore.Benchmarks.Requests;

/// <summary>Compares the time from an LPUSH to the reply of a BRPOP that waits at another node with the latency of SET.</summary>
internal static class WakeUpPart
{
    private const string Heading = "From `LPUSH` to the reply of a `BRPOP` that waits at another node";

    /// <summary>Not a multiple of three, so that each key is pushed and popped at every node in turn.</summary>
    private const int Keys = 100;

    private const int WarmUpClients = 32;

    /// <summary>Lets the BRPOP block. A SET has the same pause, because an idle server replies more slowly.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(8);

    private static readonly string Value = new('x', CommandTemplate.ValueBytes);

    private delegate TimeSpan Operation(RespConnection writer, RespConnection waiter, int key);

    public static void Print(Testbed testbed) => testbed.BesideRedis(Heading, redis =>
    {
        var plan = testbed.Plan;
        var own = testbed.SharedCluster();
        WarmUp(own, plan.WarmUp / 2);
        foreach (var subject in (Subject[])[own, redis])
        {
            var pair = Rounds.Alternate(
                plan.Rounds,
                () => subject.Measure(() => Run(subject, WakeUp, plan.Seconds)),
                () => subject.Measure(() => Run(subject, Set, plan.Seconds)));
            Report.ComparisonHead($"{Heading}, {subject.Name}", "`BRPOP`", "`SET`");
            Report.Compare("one at a time", Figure.P50, pair);
            Report.Compare("", Figure.P99, pair);
        }
    });

    /// <summary>One client with its pauses would need minutes until the runtime has optimized the code of a wake-up.</summary>
    private static void WarmUp(Subject subject, int seconds)
    {
        var clients = Enumerable.Range(1, WarmUpClients).Select(client => Task.Factory.StartNew(
            () => Run(subject, WakeUp, seconds, firstKey: client * Keys), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default));
        Task.WhenAll(clients).GetAwaiter().GetResult();
    }

    private static LoadResult Run(Subject subject, Operation operation, int seconds, int firstKey = 0)
    {
        using var connections = new Connections(subject, 3);
        var latencies = new LatencyHistogram();
        var clock = Stopwatch.StartNew();
        for (var i = 0; clock.Elapsed.TotalSeconds < seconds; i++)
        {
            var latency = operation(connections.All[i % 3], connections.All[(i + 1) % 3], firstKey + (i % Keys));
            latencies.Add((long)latency.TotalNanoseconds);
        }
        return new LoadResult(latencies.Count, clock.Elapsed.TotalSeconds, latencies.Percentile(0.99) / 1e6)
        {
            P50 = latencies.Percentile(0.5) / 1e6,
        };
    }

    private static TimeSpan WakeUp(RespConnection writer, RespConnection waiter, int key)
    {
        var push = Encode("LPUSH", $"queue:{key}", Value);
        var popped = Encode($"queue:{key}", Value);
        waiter.Send(Encode("BRPOP", $"queue:{key}", "0"));
        var latency = Time(writer, push, waiter, popped);
        writer.Expect(":1\r\n"u8);
        return latency;
    }

    private static TimeSpan Set(RespConnection writer, RespConnection waiter, int key) =>
        Time(writer, Encode("SET", $"string:{key}", Value), writer, "+OK\r\n"u8);

    private static TimeSpan Time(RespConnection sender, byte[] command, RespConnection receiver, ReadOnlySpan<byte> reply)
    {
        Thread.Sleep(Pause);
        var started = Stopwatch.GetTimestamp();
        sender.Send(command);
        receiver.Expect(reply);
        return Stopwatch.GetElapsedTime(started);
    }
}
