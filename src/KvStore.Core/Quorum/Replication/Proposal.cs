using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>A coordinator's verdict on a <see cref="Proposal"/>.</summary>
internal enum ProposalVerdict : byte
{
    /// <summary>Another primary has stored the write or, in a sloppy quorum, none is available and fallbacks take it.</summary>
    Accepted,

    /// <summary>No other node has the write, or ever will.</summary>
    Rejected,

    /// <summary>No primary has acknowledged the write, but one may have it.</summary>
    Unanswered,
}

/// <summary>
/// A change that a replica has computed and holds back from storage. Its key stays locked meanwhile. Owned by
/// <see cref="ProposalQueue"/>; to a coordinator it is an opaque handle.
/// </summary>
/// <param name="key">The changed key, which holds the calls in flight. For a multi-key change, the last changed key.</param>
/// <param name="ticket">The ID of the storage write that is issued if the proposal is accepted.</param>
/// <param name="incarnation">The incarnation of its dots.</param>
/// <param name="mintedBefore">The last counter that was minted before them.</param>
internal sealed class Proposal(PendingKey key, StoreTicket ticket, Incarnation? incarnation, ulong mintedBefore)
{
    public PendingKey Key => key;

    public StoreTicket Ticket => ticket;

    public Incarnation? Incarnation => incarnation;

    public ulong MintedBefore => mintedBefore;

    /// <summary>The number of coordinators that have not given up. Concurrent plain writes of a key share a proposal.</summary>
    public int Undecided { get; set; }

    public bool IsAccepted { get; set; }

    /// <summary>Whether another primary may have the change, although none has acknowledged it.</summary>
    public bool MayHaveSpread { get; set; }

    /// <summary>The queue that holds it back; null once it has left.</summary>
    public ProposalQueue? Holder { get; set; }
}
