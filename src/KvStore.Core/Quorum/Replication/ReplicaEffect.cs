using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>An action that a <see cref="Replica"/> requests. A closed set; the driver executes them in order.</summary>
internal abstract record ReplicaEffect
{
    private ReplicaEffect()
    {
    }

    /// <summary>Load a key's state, then call OnLoaded.</summary>
    public sealed record Load(BucketKey Key) : ReplicaEffect;

    /// <summary>
    /// Write a state, or remove the key if it is <see cref="SiblingSet.Empty"/>. Call OnLogged when it is in the log, so that the
    /// coordinator can replicate it, and OnStored when it is as durable as configured. OnLogged is optional.
    /// </summary>
    /// <param name="Ticket">The sequence number; stores are logged in this order.</param>
    /// <param name="Key">The key.</param>
    /// <param name="Set">The new state.</param>
    /// <param name="FallbackFor">The primaries to store hints for, which survive a restart. Empty on a primary.</param>
    public sealed record Store(StoreTicket Ticket, BucketKey Key, SiblingSet Set, IReadOnlyList<NodeId> FallbackFor)
        : ReplicaEffect
    {
        /// <summary>Whether the next effect is a store with the same ticket. They form one batch, with one callback.</summary>
        public bool HasMoreInBatch { get; init; }

        /// <summary>Whether a coordinator waits for OnLogged. Set only in the last store of a batch.</summary>
        public bool AwaitsLogged { get; init; }

        /// <summary>The state that it replaces; null if that was unreadable.</summary>
        public SiblingSet? Before { get; init; }

        /// <summary>The changes to a large object's pages, written in the same batch.</summary>
        public PageBatch? Pages { get; init; }

        /// <summary>The new cells while they still share their unchanged pages with those of <see cref="Before"/>.</summary>
        public CellMap ChangedCells { get; init; } = CellMap.None;
    }

    /// <summary>Run this fetch. Call OnFetchSlow periodically, and finally OnFetched or OnFetchFailed.</summary>
    public sealed record Fetch(CellFetch Cells) : ReplicaEffect;

    /// <summary>Change pages that no record references, in order with the stores. Needs no callback.</summary>
    public sealed record WritePages(BucketKey Key, PageBatch Pages) : ReplicaEffect;

    /// <summary>A page of a large object is missing or damaged. Call OnPageLost if the object has another copy.</summary>
    public sealed record PageLost(BucketKey Key) : ReplicaEffect;

    /// <summary>Write the replica's metadata, in order with the stores. Needs no callback.</summary>
    public sealed record SaveMeta(ReplicaMeta Meta) : ReplicaEffect;

    /// <summary>
    /// Allocate a new incarnation with a first lease of this many counters, sync it regardless of the sync mode, then call
    /// OnIncarnationBegun.
    /// </summary>
    public sealed record BeginIncarnation(ulong LeaseBlock) : ReplicaEffect;

    /// <summary>Make a lease's new end durable (synced, whatever the sync mode); answer with OnLeaseExtended.</summary>
    public sealed record ExtendLease(Incarnation Incarnation, ulong End) : ReplicaEffect;

    /// <summary>Make a fence durable (synced); answer with OnFenceSaved.</summary>
    public sealed record SaveFence(RingEpoch Epoch) : ReplicaEffect;

    /// <summary>Make a promise durable (synced); answer with OnTermSaved.</summary>
    public sealed record SaveTerm(Term Term) : ReplicaEffect;

    /// <summary>Replies to a promise call with the replica's promise, which may be above the requested term.</summary>
    public sealed record Promised(CallId Call, Term Term) : ReplicaEffect;

    /// <summary>
    /// Answers a coordinating call: the write has its dot and is logged, or is held back until OnVerdict is called with
    /// <paramref name="Proposal"/>. An acknowledgement or a refusal follows.
    /// </summary>
    public sealed record Minted(CallId Call, Dot Dot, SiblingSet Set, Proposal? Proposal = null) : ReplicaEffect;

    /// <summary>
    /// Replies to a coordinate or merge call: the state is stored. For a merge, <paramref name="Held"/> is the resulting state if
    /// it differs from the one sent; otherwise null.
    /// </summary>
    public sealed record Stored(CallId Call, SiblingSet? Held) : ReplicaEffect;

    /// <summary>Answers a reading call.</summary>
    public sealed record Answered(CallId Call, ReadReply Answer) : ReplicaEffect;

    /// <summary>Answers any call: it was not done. <paramref name="Fence"/> is the oldest epoch that is not refused.</summary>
    public sealed record Refused(CallId Call, Refusal Refusal, RingEpoch Fence) : ReplicaEffect;

    /// <summary>Replies to a fence call: older epochs are refused permanently, and none of their calls is in flight.</summary>
    public sealed record Fenced(CallId Call, RingEpoch Epoch) : ReplicaEffect;

    /// <summary>
    /// Fill this tree: take a snapshot in order with the stores, add each of its keys, then complete the scan. Skip unreadable
    /// keys, and report them with OnDamageFound before completing. The replica itself adds the writes that follow the snapshot.
    /// </summary>
    public sealed record RebuildTree(HashTree Tree) : ReplicaEffect;

    /// <summary>A key's record is unreadable: notify the operator, and fetch it from the other replicas.</summary>
    public sealed record Damaged(BucketKey Key) : ReplicaEffect;
}
