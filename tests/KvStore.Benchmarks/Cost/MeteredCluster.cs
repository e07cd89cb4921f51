using System.Diagnostics;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Cost;

/// <summary>Owns three nodes that measure their stages, and sends them loads. Any failed request ends the run.</summary>
internal sealed partial class MeteredCluster : IDisposable
{
    private const int Nodes = 3, Rounds = 5;

    /// <summary>One loop thread on any machine. A slow machine causes no hedged request, and no additional maintenance.</summary>
    private const string Settings = """
        kv-store.process { measure-stages = on, loop-threads = 1 }
        kv-store.timeouts { request = 20s, replica = 10s, hedge = 10s, slow-node = 10s }
        kv-store.anti-entropy { interval = 365d, reap-interval = 365d, maintenance-interval = 365d }
        """;

    /// <summary>A run under Valgrind is too short to average over flushes, so it has none.</summary>
    private const string NoFlush = "kv-store.storage.memtable-bytes = 256 MiB";

    /// <summary>The last replica's work on a write continues after the reply, and is part of the write's cost.</summary>
    private static readonly TimeSpan Settle = TimeSpan.FromMilliseconds(500);

    /// <summary>Longer than a node with a slowed clock caches its metrics.</summary>
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(4);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly CostPlan _plan;
    private readonly NodeGroup _cluster;
    private ulong _seed;

    public MeteredCluster(CostPlan plan, string directory)
    {
        _plan = plan;
        // Without tiers, the code stays the same throughout the run.
        var setup = new NodeSetup(Precompile(plan.App, Path.Combine(directory, "app")))
        {
            Settings = plan.IsQuick ? Settings : $"{Settings}\n{NoFlush}", Variables = [("DOTNET_TieredCompilation", "0")],
        };
        Testbed.RequireFreePorts(Nodes, plan.PortOffset);
        _cluster = setup.Start(Nodes, directory, plan.PortOffset);
    }

    public void WriteKeys()
    {
        UntilServing();
        if (_plan.Loads.Any(load => load.Bucket is not null)) StrongKeysBucket.CreateIn(_cluster);
        foreach (var (write, bucket) in _plan.Loads.Select(load => (load.Write, load.Bucket)).Distinct())
        {
            Progress($"{write.Name} of {_plan.Keys:N0} keys");
            using var run = Connect(Workload.Pipelined.Only(write) with { Bucket = bucket });
            run.WriteEachKey();
        }
        Thread.Sleep(Settle);
    }

    /// <summary>Valgrind cannot attach to a process, and writing the keys under it would take minutes.</summary>
    public void RestartUnder(Valgrind valgrind)
    {
        Progress("restarting under Valgrind");
        Task.WhenAll(_cluster.Nodes.Select(node => node.Stop())).GetAwaiter().GetResult();
        foreach (var node in _cluster.Nodes) valgrind.Wrap(node);
        Task.WhenAll(_cluster.Nodes.Select(node => _cluster.Restart(node.Number))).GetAwaiter().GetResult();
        UntilServing();
        UntilShardsAreAllocated();
        foreach (var node in _cluster.Nodes) InstructionCounts.FollowStages(node);
    }

    public CostReport Measure(Workload load)
    {
        Progress($"warming up: {load.Title}");
        using var run = Connect(load);
        var pipelines = Math.Max(1, _plan.OperationsOf(load) / Rounds / load.Depth);
        // The first scrape of the metrics is expensive, so it belongs to the warm-up.
        foreach (var node in _cluster.Nodes) node.Metrics();
        run.RunPipelines(2 * pipelines, ++_seed);
        Thread.Sleep(_plan.IsQuick ? Settle : Idle);
        Progress("measuring");
        List<Moment> moments = [];
        var usage = Usage.During(RunRounds, [.. _cluster.Nodes.Select(node => node.Pid)], _cluster.Nodes);
        Progress("measured");
        var report = new CostReport(load, Rounds * pipelines * load.Depth, usage);
        if (_plan.IsQuick) return report;
        var code = _cluster.Nodes.Select(node => new CodeMap(node)).ToList();
        return report with
        {
            Instructions = Between(0, Rounds),
            Nodes = [.. Enumerable.Range(0, Nodes).Select(node => new Profile(AtNode(node, 0, Rounds), Seconds(0, Rounds)))],
            Rounds = [.. Enumerable.Range(0, Rounds).Select(round => Between(round, round + 1))],
            Idle = Between(Rounds, Rounds + 1),
        };

        void RunRounds()
        {
            moments.Add(Now());
            for (var round = 0; round < Rounds; round++)
            {
                run.RunPipelines(pipelines, ++_seed);
                Thread.Sleep(Settle);
                moments.Add(Now());
            }
            if (!_plan.IsQuick) Thread.Sleep(Idle);
            moments.Add(Now());
        }

        Profile Between(int first, int last) =>
            new(Enumerable.Range(0, Nodes).SelectMany(node => AtNode(node, first, last)), Seconds(first, last));

        IEnumerable<Profile.Entry> AtNode(int node, int first, int last) =>
            moments[last].Counts[node].Since(moments[first].Counts[node], code[node]);

        double Seconds(int first, int last) => (moments[last].Time - moments[first].Time).TotalSeconds;
    }

    public void Dispose() => _cluster.Dispose();

    /// <summary>Returns a precompiled copy of a build. Under Valgrind, the JIT compiler would need minutes for it.</summary>
    private static string Precompile(string app, string copy)
    {
        Programs.Execute("cp", "-R", $"{app}/.", copy);
        Programs.Execute(Path.GetFullPath(Path.Combine(RequestsPlan.Artifacts, "..", "eng", "precompile")), copy);
        using var assembly = new PEReader(File.OpenRead(Path.Combine(copy, "KvStore.Node.dll")));
        return assembly.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0
            ? copy
            : throw new IOException("The ReadyToRun compiler could not be restored. Check the NuGet sources.");
    }

    [GeneratedRegex("shards: [1-9]")]
    private static partial Regex RegionWithShards();

    private void UntilServing()
    {
        _cluster.UntilConnected().GetAwaiter().GetResult();
        Testbed.WaitUntilServing(_cluster);
    }

    /// <summary>Nodes serve before Cluster Sharding starts their timers, which costs as much as 25,000 operations.</summary>
    private void UntilShardsAreAllocated()
    {
        var console = $"127.0.0.1:{_cluster.ConsolePort(1)}";
        var earlier = "";
        Waiting.Until(IsSteady, "the shards are allocated", everyMilliseconds: 5000).GetAwaiter().GetResult();

        async Task<bool> IsSteady()
        {
            var shown = (await Programs.Kv("console", console, "cluster-sharding", "region-stats", "-r", "partition")).Output;
            var isSteady = shown == earlier && RegionWithShards().Count(shown) == Nodes;
            earlier = shown;
            return isSteady;
        }
    }

    private WorkloadRun Connect(Workload load) =>
        new(_cluster.Endpoints, load, _plan.Keys, code => throw new IOException($"A request failed: {code}."));

    private Moment Now() =>
        new(_clock.Elapsed, _plan.IsQuick ? [] : [.. _cluster.Nodes.Select(node => new InstructionCounts(node))]);

    private void Progress(string step) => Console.Error.WriteLine($"[{_clock.Elapsed.TotalSeconds:F0} s] {step}");

    private sealed record Moment(TimeSpan Time, InstructionCounts[] Counts);
}
