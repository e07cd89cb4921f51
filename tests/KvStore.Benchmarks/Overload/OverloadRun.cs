using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Overload;

/// <summary>Measures one build at a time, and prints a row for each policy.</summary>
internal sealed class OverloadRun(Options options, string directory)
{
    public const string Head =
        "| build | policy | best writes/s | overloaded | ratio | p99 at 64 connections, ms | single client | ratio | elections "
        + "| hints | errors |\n|---|---|--:|--:|--:|--:|--:|--:|--:|--:|---|";

    private static readonly Workload Flood = new(200, 200, ReadPercent: 0);

    /// <summary>The first is the reference for latency, and the fastest for the rate.</summary>
    private static readonly Workload[] References = [new(64, 1, 0), new(16, 32, 0), new(24, 64, 0)];

    private readonly string[] _policies = options.Text("policies").Split(',');
    private readonly int _keys = options.Number("keys", 1, 10_000_000), _portOffset = options.Number("port-offset", 0, 50_000);
    private readonly int _seconds = options.Number("seconds", 1, 3600), _reference = options.Number("reference", 1, 3600);
    private readonly int _warmUp = options.Number("warmup", 0, 3600);
    private readonly SortedDictionary<string, long> _errors = new(StringComparer.Ordinal);

    public void Print(string build, string app)
    {
        Testbed.RequireFreePorts(3, _portOffset);
        var setup = new NodeSetup(app) { Settings = "kv-store.limits.memory-bytes = 512 MiB" };
        using var cluster = setup.Start(3, directory, _portOffset);
        cluster.UntilConnected().GetAwaiter().GetResult();
        foreach (var policy in _policies.Where(policy => policy != StrongKeysBucket.Name))
            cluster.Api(1).Put($"buckets/{policy}?policy={policy}").GetAwaiter().GetResult();
        // A node that serves the last bucket knows the others.
        StrongKeysBucket.CreateIn(cluster);
        for (var second = 0; second < _warmUp; second++) Run(cluster, References[1], _policies[second % _policies.Length], 1);
        foreach (var policy in _policies) Console.WriteLine($"| {build} | {policy} | {Measure(cluster, policy)} |");
    }

    private static double RateOf(LoadResult result) => result.Operations / result.Seconds;

    private static (double Elections, double Hints) Events(NodeGroup cluster)
    {
        const string Elections = "kv_leader_elections_total";
        var values = cluster.Nodes
            .SelectMany(node => node.Metrics(Elections, "kv_hints_waiting", "kv_hints_delivered_total"))
            .ToLookup(series => series.Name == Elections, series => series.Value);
        return (values[true].Sum(), values[false].Sum());
    }

    private string Measure(NodeGroup cluster, string policy)
    {
        var before = Array.ConvertAll(References, load => Run(cluster, load, policy, _reference));
        var start = Events(cluster);
        _errors.Clear();
        var probe = Task.Run(() => Run(cluster, new Workload(1, 1, 0), policy, _seconds));
        var rate = RateOf(Run(cluster, Flood, policy, _seconds));
        var single = probe.GetAwaiter().GetResult().P99;
        var end = Events(cluster);
        var errors = string.Join(", ", _errors.Select(error => $"{error.Value:N0} {error.Key}").DefaultIfEmpty("none"));
        var after = Array.ConvertAll(References, load => Run(cluster, load, policy, _reference));
        var best = before.Zip(after, (first, second) => (RateOf(first) + RateOf(second)) / 2).Max();
        var usual = (before[0].P99 + after[0].P99) / 2;
        return $"{best:N0} | {rate:N0} | {rate / best:F2} | {usual:F1} | {single:F1} | {single / usual:F1} | "
            + $"{end.Elections - start.Elections:N0} | {end.Hints - start.Hints:N0} | {errors}";
    }

    private LoadResult Run(NodeGroup cluster, Workload load, string bucket, int seconds)
    {
        using var run = new WorkloadRun(cluster.Endpoints, load with { Bucket = bucket }, _keys, code =>
        {
            lock (_errors) _errors[code] = _errors.GetValueOrDefault(code) + 1;
        });
        return run.RunFor(seconds);
    }
}
