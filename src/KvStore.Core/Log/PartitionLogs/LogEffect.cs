using KvStore.Core.Identity;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>What a <see cref="PartitionLog"/> asks its driver to do, in order.</summary>
internal abstract record LogEffect
{
    private LogEffect()
    {
    }

    public sealed record Send(NodeId To, LogMessage Message) : LogEffect;

    /// <summary>Log what a chosen batch has found after a rewind.</summary>
    public sealed record Warn(IReadOnlyList<string> Messages) : LogEffect;

    /// <summary>
    /// Writes the changes and the state atomically, after all earlier stores, and then calls <see cref="PartitionLog.OnStored"/>.
    /// </summary>
    /// <param name="Changes">The changes, in order.</param>
    /// <param name="State">The new state; null deletes it.</param>
    /// <param name="Synced">Whether the write must be on stable storage first, regardless of the sync setting.</param>
    public sealed record Store(IReadOnlyList<LogChange> Changes, LogState? State, bool Synced) : LogEffect
    {
        /// <summary>Deletes a log of which nothing is known.</summary>
        public static readonly Store Erasure =
            new([new LogChange.WriteRows([RowWrite.Delete(RowRange.All)]), LogChange.DeleteBatches.All], null, Synced: true);
    }

    /// <summary>Runs the evaluation on the stored rows, and passes it to <see cref="PartitionLog.OnEvaluated"/>.</summary>
    public sealed record Evaluate(BatchEvaluation Evaluation) : LogEffect;

    /// <summary>Runs the read on rows that contain no later store, and passes it to <see cref="PartitionLog.OnRead"/>.</summary>
    public sealed record Read(DetachedRead Detached) : LogEffect;

    /// <summary>Replies with <see cref="LogSource.Serve"/>, from a snapshot that contains all earlier stores.</summary>
    public sealed record Serve(NodeId To, LogMessage.Fetch Request, bool MayBeginCopy) : LogEffect
    {
        /// <summary>Whether a copy should be an image.</summary>
        public bool OffersImage { get; init; }
    }

    /// <summary>Fetches an image of a member's rows, and calls <see cref="PartitionLog.OnImageFetched"/>.</summary>
    public sealed record FetchImage(NodeId Source) : LogEffect;

    /// <summary>
    /// Replaces the rows with the fetched image, atomically and durably, and calls <see cref="PartitionLog.OnImageInstalled"/>.
    /// It follows all earlier stores, and precedes all later ones, even those after the log has been closed.
    /// </summary>
    public sealed record InstallImage : LogEffect;

    /// <summary>Ends the fetch of an image, and deletes what remains of it. No event about it may follow.</summary>
    public sealed record DropImage : LogEffect;

    /// <summary>
    /// Computes a <see cref="RowChecksum"/> from a snapshot that contains the earlier stores and no later one, and passes it to
    /// <see cref="PartitionLog.OnChecksum"/>.
    /// </summary>
    public sealed record ComputeChecksum(ulong Slot) : LogEffect;

    /// <summary>The members' rows differ at a slot. If this member is outvoted, it now takes a new copy.</summary>
    public sealed record ChecksumsDiffer(ulong Slot, bool IsOutvoted) : LogEffect;

    /// <summary>Another member has applied different batches. Nothing has been changed.</summary>
    public sealed record HistoriesDiffer(NodeId Member) : LogEffect;

    /// <summary>
    /// Keeps a checkpoint with all earlier stores. If the log still <see cref="PartitionLog.IsOutvoted"/> then, the driver closes
    /// it, stores an <see cref="VoteRecovery.Abstention"/> and opens it again. The effect is repeated until that has happened.
    /// </summary>
    public sealed record KeepCheckpoint : LogEffect;

    /// <summary>Proposes a ring with the same members, unless the epoch has ended. It is repeated until then.</summary>
    /// <param name="Epoch">The epoch.</param>
    /// <param name="Rewinds">Whether chosen batches may be lost, so that every log needs a <see cref="LogResumption"/>.</param>
    public sealed record EndEpoch(RingEpoch Epoch, bool Rewinds) : LogEffect;

    /// <summary>The member will never again rely on what it stored before <see cref="PartitionLog.OnDamaged"/>.</summary>
    public sealed record DamageContained : LogEffect;

    /// <summary>The result of <see cref="PartitionLog.OnVerify"/>.</summary>
    public sealed record Verified(bool IsSound) : LogEffect;

    /// <summary>The call has ended.</summary>
    public sealed record Reply(LogCall Call, LogResult Result) : LogEffect;

    /// <summary>The call has ended here, because this member is far behind. The named member can run it.</summary>
    public sealed record Relay(LogCall Call, NodeId To) : LogEffect;

    /// <summary>Runs the delivery at its destination, and then calls <see cref="PartitionLog.OnDelivered"/>.</summary>
    public sealed record Deliver(OutboxDelivery Delivery) : LogEffect;

    /// <summary>Has those decisions forgotten that no reservation needs. It is repeated while closed periods remain.</summary>
    /// <param name="ClosedBefore">No transaction that began before this time can still be decided.</param>
    /// <param name="StoredBefore">All decided transactions began before this time.</param>
    public sealed record ReviewDecisions(long ClosedBefore, long StoredBefore) : LogEffect;

    public sealed record RefreshRing(NodeId From, RingEpoch AtLeast) : LogEffect;
}
