using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>What a <see cref="PartitionLog"/> asks its driver to do, in order.</summary>
internal abstract record LogEffect
{
    private LogEffect()
    {
    }

    public sealed record Send(NodeId To, LogMessage Message) : LogEffect;

    /// <summary>
    /// Writes the changes and the state atomically, after all earlier stores, and then calls <see cref="PartitionLog.OnStored"/>.
    /// </summary>
    /// <param name="Changes">The changes, in order.</param>
    /// <param name="State">The new state; null deletes it.</param>
    /// <param name="Synced">Whether the write must be on stable storage first, regardless of the sync setting.</param>
    public sealed record Store(IReadOnlyList<LogChange> Changes, LogState? State, bool Synced) : LogEffect;

    /// <summary>Runs the evaluation on the stored rows, and passes it to <see cref="PartitionLog.OnEvaluated"/>.</summary>
    public sealed record Evaluate(BatchEvaluation Evaluation) : LogEffect;

    /// <summary>Runs the read on rows that contain no later store, and passes it to <see cref="PartitionLog.OnRead"/>.</summary>
    public sealed record Read(DetachedRead Detached) : LogEffect;

    /// <summary>Replies with <see cref="LogSource.Serve"/>, from a snapshot that contains all earlier stores.</summary>
    public sealed record Serve(NodeId To, LogMessage.Fetch Request, bool MayBeginCopy) : LogEffect;

    /// <summary>
    /// Computes a <see cref="RowChecksum"/> from a snapshot that contains the earlier stores and no later one, and passes it to
    /// <see cref="PartitionLog.OnChecksum"/>.
    /// </summary>
    public sealed record ComputeChecksum(ulong Slot) : LogEffect;

    /// <summary>The members' rows differ at a slot. If this member is outvoted, it now takes a new copy.</summary>
    public sealed record ChecksumsDiffer(ulong Slot, bool IsOutvoted) : LogEffect;

    /// <summary>The call has ended.</summary>
    public sealed record Reply(LogCall Call, LogResult Result) : LogEffect;

    /// <summary>The call has ended here, because this member is far behind. The named member can run it.</summary>
    public sealed record Relay(LogCall Call, NodeId To) : LogEffect;

    /// <summary>Runs the delivery at its destination, and then calls <see cref="PartitionLog.OnDelivered"/>.</summary>
    public sealed record Deliver(OutboxDelivery Delivery) : LogEffect;

    public sealed record RefreshRing(NodeId From, RingEpoch AtLeast) : LogEffect;
}
