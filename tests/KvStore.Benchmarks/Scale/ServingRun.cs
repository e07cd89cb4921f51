using System.Diagnostics;
using KvStore.Benchmarks.Requests;
using KvStore.Storage;
using static KvStore.Benchmarks.Scale.Figures;

namespace KvStore.Benchmarks.Scale;

/// <summary>Measures a running cluster: its requests, and its recovery and repair.</summary>
internal sealed class ServingRun(ScalePlan plan, ScaleCluster cluster, Figures figures)
{
    private const int DifferingKeys = 1000, Victim = ScaleCluster.Nodes, ScanWarmUpKeys = 2_000_000;

    /// <summary>The JIT compilers of three nodes take about a minute on two processors.</summary>
    private const int WarmUpFactor = 3;

    public void Measure()
    {
        figures[Kind.TableBytesPerKey] = (double)cluster.TableBytes / ScaleCluster.Nodes / figures.Keys;
        if (plan.Parts.Contains("idle")) MeasureIdle();
        if (plan.Parts.Contains("scan")) MeasureScan();
        if (plan.Parts.Contains("rate")) MeasureRate();
        if (plan.Parts.Contains("crash")) MeasureCrash();
        if (plan.Parts.Contains("repair")) MeasureRepair();
        if (plan.Parts.Contains("reap")) MeasureReaping();
        figures[Kind.PeakMemory] = cluster.PeakMemory;
    }

    /// <summary>It follows the start, so that it would show a long scan that a start causes.</summary>
    private void MeasureIdle()
    {
        // The engine's first estimate of its garbage brings the sampled blocks into its cache.
        Thread.Sleep(new EngineOptions().ReclaimInterval + TimeSpan.FromSeconds(2));
        cluster.EvictTables();
        var before = cluster.CachedTableBytes;
        Thread.Sleep(TimeSpan.FromSeconds(plan.Seconds));
        var read = cluster.CachedTableBytes - before;
        figures[Kind.IdleKibibytesPerSecond] = read / 1024.0 / ScaleCluster.Nodes / plan.Seconds;
    }

    private void MeasureScan()
    {
        for (var warm = 0L; warm < ScanWarmUpKeys;) warm += Scan(maxKeys: ScanWarmUpKeys);
        var clock = Stopwatch.StartNew();
        var listed = Scan(maxKeys: long.MaxValue);
        if (listed != figures.Keys) throw new IOException($"SCAN has listed {listed:N0} keys of {figures.Keys:N0}.");
        figures[Kind.ScanMicroseconds] = clock.Elapsed.TotalMicroseconds / listed;
    }

    private long Scan(long maxKeys)
    {
        using var connection = new RespConnection(cluster.Endpoints[0]);
        var cursor = "0";
        var listed = 0L;
        do
        {
            var answer = connection.Call("SCAN", cursor, "COUNT", "1000");
            if (answer.Error is { } error) throw new IOException($"SCAN: {error}");
            var page = RedisReply.Of(answer.Value.Span);
            cursor = page.Items[0].Text!;
            listed += page.Items[1].Items.Count;
        }
        while (cursor != "0" && listed < maxKeys);
        return listed;
    }

    private void MeasureRate()
    {
        var failed = 0;
        var workload = Workload.Concurrent with { Write = CommandTemplate.SetOf(plan.ValueBytes) };
        using var load = new WorkloadRun(cluster.Endpoints, workload, figures.Keys, onError: _ => failed++);
        var warmUp = load.RunFor(WarmUpFactor * plan.Seconds);
        var measured = load.RunFor(plan.Seconds);

        // A run counts the operations of both calls.
        figures[Kind.Rate] = (measured.Operations - warmUp.Operations) / measured.Seconds;
        figures[Kind.FailedRequests] = failed;
    }

    private void MeasureCrash()
    {
        cluster.Kill(Victim);
        cluster.EvictTables();
        var clock = Stopwatch.StartNew();
        figures[Kind.RestartSeconds] = cluster.Restart();
        cluster.Repair(Victim);
        figures[Kind.RepairAfterCrashSeconds] = clock.Elapsed.TotalSeconds;
    }

    /// <summary>The time includes the node's start, because its peers may begin the repair as soon as they reach it.</summary>
    private void MeasureRepair()
    {
        cluster.Kill(Victim);
        var value = new string('r', plan.ValueBytes);
        foreach (var key in SpreadKeys()) cluster.Call(node: 1, "SET", key, value);
        cluster.EvictTables();
        var transferred = TransferredKeys(ScaleCluster.Nodes - 1);
        var clock = Stopwatch.StartNew();
        cluster.Restart();
        cluster.Repair(Victim);
        figures[Kind.RepairSeconds] = clock.Elapsed.TotalSeconds;

        // A peer counts the keys that it has sent only at the end of its exchange.
        ScaleCluster.Await("the repaired keys", () => TransferredKeys(ScaleCluster.Nodes) - transferred >= DifferingKeys);
    }

    private void MeasureReaping()
    {
        foreach (var key in SpreadKeys()) cluster.Call(node: 1, "DEL", key);
        var clock = Stopwatch.StartNew();

        // A tombstone is reaped only once exchanges have shown that every primary has seen it.
        for (var node = 1; node <= ScaleCluster.Nodes; node++) cluster.Repair(node);
        ScaleCluster.Await("reaping", () => Total(ScaleCluster.Nodes, "reaped") >= DifferingKeys);
        figures[Kind.ReapSeconds] = clock.Elapsed.TotalSeconds;
    }

    /// <summary>It leaves out the first keys, which each start reads.</summary>
    private IEnumerable<string> SpreadKeys() =>
        Enumerable.Range(1, DifferingKeys).Select(index => KeyFile.KeyOf((index * (figures.Keys / DifferingKeys)) - 1));

    private long TransferredKeys(int nodes) => Total(nodes, "keys_sent", "keys_received");

    private long Total(int nodes, params string[] fields) =>
        Enumerable.Range(1, nodes).Sum(node => cluster.AntiEntropy(node, fields));
}
