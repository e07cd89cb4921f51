using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;

namespace KvStore.Core.Handoff;

/// <summary>
/// The progress of a new primary's fill in one epoch: it runs an exchange with each source, and then marks the replica as
/// complete. Not thread-safe. The replica's driver owns it, and discards it when the replica reopens, because the states that
/// earlier exchanges have merged may then be lost.
/// <para>Invariants: (1) one exchange runs at a time; (2) an exchange counts only if it began after the move's fence, and was
/// completed.</para>
/// </summary>
internal sealed class FillAttempt(PartitionId partition, NodeId self, RingEpoch epoch, IEnumerable<NodeId> sources)
{
    /// <summary>A source declines an exchange until it has the ring and a hash tree, which rarely takes long.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private readonly Queue<NodeId> _remaining = new(sources);
    private bool _isComparing;

    public RingEpoch Epoch => epoch;

    /// <summary>
    /// Returns the source with which the driver must begin an exchange now, if any. <see cref="OnExchangeEnded"/> follows.
    /// </summary>
    public NodeId? BeginExchange(Replica replica, Ring ring)
    {
        if (!CanContinue(replica, ring) || _remaining.Count == 0)
            return null;
        _isComparing = true;
        return _remaining.Peek();
    }

    /// <summary>Returns whether the exchange counts. If not, the driver continues after <see cref="RetryAfter"/>.</summary>
    public bool OnExchangeEnded(ExchangeEnd outcome)
    {
        Invariant.Check(_isComparing, "only an exchange that the fill has begun can end");
        _isComparing = false;
        if (outcome != ExchangeEnd.Complete)
            return false;
        _remaining.Dequeue();
        return true;
    }

    /// <summary>
    /// Marks the replica as complete if no source remains. Returns whether the driver may report the fill, once the replica's
    /// metadata is durable.
    /// </summary>
    public bool TryFinish(Replica replica, Ring ring, List<ReplicaEffect> effects)
    {
        // A replica that is already complete still needs its exchanges: a source may hold a write that it lacks.
        if (!CanContinue(replica, ring) || _remaining.Count > 0)
            return false;
        return replica.OnFilled(ring.FillSuffices(partition, self), effects);
    }

    private bool CanContinue(Replica replica, Ring ring)
    {
        if (_isComparing || ring.PhaseOf(partition) != MovePhase.WriteBothReadOld)
            return false;

        // In an epoch before the move's, a source still acknowledges writes that do not reach this replica.
        return replica.ConfirmedFence >= epoch && replica.Role == ReplicaRole.Primary;
    }
}
