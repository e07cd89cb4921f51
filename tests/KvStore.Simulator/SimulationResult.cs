using KvStore.Simulator.Combined;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator;

/// <summary>
/// The result of a run. Two runs with the same options have the same <paramref name="TraceHash"/>, in any process.
/// </summary>
internal sealed record SimulationResult(
    SimulationOptions Options, History History, IReadOnlyList<string> Violations, TimeSpan VirtualTime, long Steps,
    ulong TraceHash)
{
    /// <inheritdoc cref="SimulatedCluster.NeedsReplacement"/>
    public bool NeedsReplacement { get; init; }

    /// <summary>The features of a combined run that had requests in flight during a fault, with that fault.</summary>
    public IReadOnlyList<Meeting> Meetings { get; init; } = [];

    /// <summary>The number of clusters that a combined run has started from its backup.</summary>
    public int PhysicalRestores { get; init; }

    /// <summary>The images of replicas that have arrived in a combined run.</summary>
    public long KeyImages { get; init; }

    /// <summary>The images of logs that have arrived in a combined run.</summary>
    public long RowImages { get; init; }

    public int Operations { get; init; } = History.Operations.Count;
}
