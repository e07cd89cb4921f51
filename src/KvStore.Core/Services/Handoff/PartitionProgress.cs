using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Handoff;

/// <summary>
/// Tracks which nodes have fenced, filled and moved the strong data of one moving partition in its current phase. Owned by a
/// <see cref="MoveCoordinator"/>, which replaces it when the phase changes.
/// </summary>
internal sealed class PartitionProgress(PartitionMove move, MovePhase phase, RingEpoch epoch, Func<NodeId, bool> isLost)
{
    // A majority of the old primaries. If a majority is lost, all survivors: lost members cannot form a quorum either.
    private readonly int _oldQuorum = Math.Min(move.Old.Length / 2 + 1, move.Old.Count(node => !isLost(node)));
    private readonly HashSet<NodeId> _fenced = [];
    private readonly HashSet<NodeId> _filled = [];
    private readonly HashSet<NodeId> _movedStrongData = [];

    public PartitionMove Move => move;

    public MovePhase Phase => phase;

    /// <summary>When the phase began, and the number of partitions that were being filled then.</summary>
    public (TimeSpan At, int Filling) Began { get; init; }

    /// <summary>An epoch in which the partition is in this phase. A fence at this epoch excludes the previous phase.</summary>
    public RingEpoch Epoch => epoch;

    /// <summary>The old and new primaries.</summary>
    public ImmutableArray<NodeId> Primaries { get; } = [.. move.Old.Union(move.New)];

    public void OnFenced(NodeId primary, RingEpoch fence)
    {
        if (fence >= epoch)
            _fenced.Add(primary);
    }

    public void OnFilled(NodeId receiver, RingEpoch requestEpoch)
    {
        if (requestEpoch >= epoch)
            _filled.Add(receiver);
    }

    public void OnStrongDataMoved(NodeId primary, RingEpoch requestEpoch)
    {
        if (requestEpoch >= epoch)
            _movedStrongData.Add(primary);
    }

    public bool HasFenced(NodeId primary) => _fenced.Contains(primary);

    public bool IsFilled(NodeId receiver) => _filled.Contains(receiver);

    public bool HasMovedStrongData(NodeId primary) => _movedStrongData.Contains(primary);

    /// <summary>
    /// Whether all live primaries have fenced, including so many old ones that a request coordinator with the previous ring
    /// cannot reach a majority. Smaller quorums get no such guarantee: it would require all old primaries, so a dead node could
    /// never be replaced.
    /// </summary>
    public bool IsFenced(Func<NodeId, bool> isLive) =>
        Primaries.Where(isLive).All(_fenced.Contains) && move.Old.Count(_fenced.Contains) >= _oldQuorum;

    /// <summary>Whether every new primary is filled.</summary>
    public bool IsFilled() => move.Fills.All(fill => _filled.Contains(fill.Receiver));

    /// <summary>
    /// Whether a majority of the old primaries has moved its strong data. Any chosen value is stored on one of them.
    /// </summary>
    public bool IsStrongDataMoved() => move.Old.Count(_movedStrongData.Contains) >= _oldQuorum;
}
