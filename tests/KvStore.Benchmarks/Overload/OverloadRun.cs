using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Overload;

/// <summary>Measures one build at a time, and prints a row for each policy.</summary>
internal sealed class OverloadRun(Options options, string directory)
{
    public const string Head =
        "| build | policy | best writes/s | overloaded | ratio | p99 at 64 connections, ms | single client | ratio "
        + "| lasting overload | its single client | elections | hints | errors |\n"
        + "|---|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|---|";

    private static readonly Workload Flood = new(200, 200, ReadPercent: 0);

    /// <summary>The first is the reference for latency, and the fastest for the rate.</summary>
    private static readonly Workload[] References = [new(64, 1, 0), new(16, 32, 0), new(24, 64, 0)];

    private readonly string[] _policies = options.Text("policies").Split(',');
    private readonly int _keys = options.Number("keys", 1, 10_000_000), _portOffset = options.Number("port-offset", 0, 50_000);
    private readonly int _seconds = options.Number("seconds", 1, 3600), _slice = options.Number("slice", 1, 3600);
    private readonly int _warmUp = options.Number("warmup", 0, 3600), _rounds = options.Number("rounds", 1, 100);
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

    /// <summary>The machine's speed drifts within a minute, so the ratios come from short runs in alternating order.</summary>
    private string Measure(NodeGroup cluster, string policy)
    {
        var start = Events(cluster);
        _errors.Clear();
        Workload[] loads = [.. References, Flood];
        var rounds = Enumerable.Range(0, _rounds)
            .SelectMany(round => round % 2 == 0 ? loads : Enumerable.Reverse(loads))
            .ToLookup(
                load => load, load => load == Flood ? Overload(cluster, policy, _slice) : Run(cluster, load, policy, _slice));
        var lasting = Overload(cluster, policy, _seconds);
        var end = Events(cluster);
        var errors = string.Join(", ", _errors.Select(error => $"{error.Value:N0} {error.Key}").DefaultIfEmpty("none"));
        var best = References.Max(load => rounds[load].Average(RateOf));
        var rate = rounds[Flood].Average(RateOf);
        var usual = rounds[References[0]].Average(run => run.P99);
        var single = rounds[Flood].Average(run => run.P99);
        return $"{best:N0} | {rate:N0} | {rate / best:F2} | {usual:F1} | {single:F1} | {single / usual:F1} | "
            + $"{RateOf(lasting):N0} | {lasting.P99:F1} | {end.Elections - start.Elections:N0} | {end.Hints - start.Hints:N0} | "
            + errors;
    }

    /// <summary>Returns the rate of the flood, with the latency of the single client.</summary>
    private LoadResult Overload(NodeGroup cluster, string policy, int seconds)
    {
        // The single client would otherwise collect quick samples while the flood connects.
        using var flood = Open(cluster, Flood, policy);
        var probe = Task.Run(() => Run(cluster, new Workload(1, 1, 0), policy, seconds));
        return flood.RunFor(seconds) with { P99 = probe.GetAwaiter().GetResult().P99 };
    }

    private LoadResult Run(NodeGroup cluster, Workload load, string bucket, int seconds)
    {
        using var run = Open(cluster, load, bucket);
        return run.RunFor(seconds);
    }

    private WorkloadRun Open(NodeGroup cluster, Workload load, string bucket) =>
        new(cluster.Endpoints, load with { Bucket = bucket }, _keys, code =>
        {
            lock (_errors) _errors[code] = _errors.GetValueOrDefault(code) + 1;
        });
}
