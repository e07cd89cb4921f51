using System.Net;

namespace KvStore.Benchmarks.Requests;

/// <summary>A running system that is measured, and the errors that it has returned. It does not own the servers.</summary>
/// <param name="nodes">The servers that are KvStore nodes, and so have metrics.</param>
internal sealed class Subject(
    string name, RequestsPlan plan, IReadOnlyList<IPEndPoint> endpoints, IReadOnlyList<int> processIds,
    IReadOnlyList<RealNode> nodes)
{
    private const int WarmUpTurnSeconds = 2;

    /// <summary>The last replica's work on a write continues after the reply, and is part of the write's cost.</summary>
    private static readonly TimeSpan Settle = TimeSpan.FromMilliseconds(100);

    private readonly SortedDictionary<string, long> _errors = new(StringComparer.Ordinal);
    private bool _isMeasuring;

    public string Name => name;

    public IReadOnlyList<IPEndPoint> Endpoints => endpoints;

    public IReadOnlyList<int> ProcessIds => processIds;

    public IReadOnlyList<RealNode> Nodes => nodes;

    /// <summary>Returns the endpoints in turn.</summary>
    public IPEndPoint EndpointOf(int client) => endpoints[client % endpoints.Count];

    public static Subject Of(string name, RequestsPlan plan, NodeGroup cluster) =>
        new(name, plan, cluster.Endpoints, [.. cluster.Nodes.Select(node => node.Pid)], cluster.Nodes);

    public void WriteEachKey(CommandTemplate write, string? bucket = null) =>
        WriteEachKey(Workload.Pipelined.Only(write) with { Bucket = bucket });

    public void WriteEachKey(Workload workload)
    {
        Console.Error.WriteLine($"{name}: {workload.Write.Name} of {workload.Keys ?? plan.Keys:N0} keys");
        using var loop = Connect(workload);
        loop.WriteEachKey();
    }

    /// <summary>Runs the loads in turn, so that the JIT compiler optimizes the code for all of them.</summary>
    public void WarmUp(IReadOnlyList<Workload> workloads, int seconds)
    {
        Console.Error.WriteLine($"{name}: warming up for {seconds} s");
        for (var turn = 0; seconds > 0; turn++, seconds -= WarmUpTurnSeconds)
        {
            using var loop = Connect(workloads[turn % workloads.Count]);
            // The code that reads the counters is warmed up too, or it would be compiled during the first measurements.
            Usage.During(() => loop.RunFor(Math.Min(seconds, WarmUpTurnSeconds)), processIds, nodes);
        }
    }

    /// <summary>Runs a load until the nodes have compiled its code, for at most the plan's warm-up.</summary>
    public void WarmUp(string title, Action<int> runFor) => JitWarmUp.Run(
        $"{name}, {title}", plan.WarmUp,
        () => Usage.During(() => runFor(JitWarmUp.TurnSeconds), processIds, nodes).Total(Usage.JitSeconds));

    public LoadResult RunFor(Workload workload, int seconds)
    {
        using var loop = Connect(workload);
        return loop.RunFor(seconds);
    }

    public Sample Measure(Workload workload)
    {
        using var loop = Connect(workload);
        return Measure(() => loop.RunFor(plan.Seconds));
    }

    public Sample Measure(Func<LoadResult> load)
    {
        LoadResult? result = null;
        _isMeasuring = true;
        var usage = Usage.During(() => { result = load(); Thread.Sleep(Settle); }, processIds, nodes);
        _isMeasuring = false;
        return new Sample(result!, usage);
    }

    public void CountErrors(string code, long count)
    {
        var kind = _isMeasuring ? code : $"{code} in the warm-up";
        _errors[kind] = _errors.GetValueOrDefault(kind) + count;
    }

    /// <summary>Describes the errors since the last call.</summary>
    public string TakeErrors()
    {
        var text = string.Join(", ", _errors.Select(error => $"**{error.Value:N0} {error.Key}**").DefaultIfEmpty("none"));
        _errors.Clear();
        return text;
    }

    private WorkloadRun Connect(Workload workload) =>
        new(endpoints, workload, workload.Keys ?? plan.Keys, code => CountErrors(code, 1));
}
