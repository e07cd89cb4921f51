using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>The messages between the members of a partition's log. Any of them may be lost, repeated or delayed.</summary>
internal abstract record LogMessage
{
    private LogMessage()
    {
    }

    /// <summary>Paxos phase 1, for all slots. The reply is <see cref="Promise"/> or <see cref="Rejected"/>.</summary>
    public sealed record Prepare(Ballot Ballot) : LogMessage;

    /// <summary>A durable promise, with the batch that the member has accepted for the slot after its last applied one.</summary>
    public sealed record Promise(Ballot Ballot, LogPosition Applied, Ballot OpenBallot, LogBatch? Open) : LogMessage;

    /// <summary>Paxos phase 2. The reply is <see cref="Accepted"/> or <see cref="Rejected"/>.</summary>
    /// <param name="Ballot">The leader's ballot.</param>
    /// <param name="Slot">The slot. All earlier slots are chosen.</param>
    /// <param name="Batch">The proposed value.</param>
    /// <param name="PreviousChosenAt">The ballot that chose the previous slot; none if the leader does not know it.</param>
    /// <param name="KeepAfter">A member may still need the batches after this position.</param>
    public sealed record Accept(Ballot Ballot, ulong Slot, LogBatch Batch, Ballot PreviousChosenAt, LogPosition KeepAfter)
        : LogMessage;

    /// <summary>The member has durably accepted the slot after <paramref name="Applied"/>.</summary>
    public sealed record Accepted(Ballot Ballot, LogPosition Applied) : LogMessage;

    /// <summary>Asks whether the ballot is still the highest. The reply is <see cref="Confirmed"/> or a rejection.</summary>
    public sealed record Confirm(Ballot Ballot, ulong Round) : LogMessage;

    public sealed record Confirmed(Ballot Ballot, ulong Round) : LogMessage;

    /// <summary>The member has promised a higher ballot, or its node has a newer ring.</summary>
    public sealed record Rejected(Ballot Ballot, Ballot Promised) : LogMessage;

    /// <summary>The sender has applied this slot. The reply is <see cref="Progress"/>.</summary>
    /// <param name="Slot">The slot.</param>
    /// <param name="ChosenAt">The ballot that chose it; none if the sender does not know it.</param>
    public sealed record Commit(ulong Slot, Ballot ChosenAt) : LogMessage;

    public sealed record Progress(LogPosition Applied, bool IsComplete) : LogMessage;

    /// <summary>Requests the batches after a position. The reply is <see cref="Fetched"/>.</summary>
    /// <param name="After">The requester's last applied slot.</param>
    /// <param name="CopyFrom">The key from which it also needs rows, or null.</param>
    public sealed record Fetch(LogPosition After, byte[]? CopyFrom) : LogMessage
    {
        /// <summary>Whether the requester would take an image instead of pages.</summary>
        public bool AcceptsImage { get; init; }
    }

    /// <param name="Start">The position before the first batch. It is beyond the requested one if those batches are gone.</param>
    /// <param name="Batches">Chosen batches, in order.</param>
    /// <param name="SourceSlot">The last slot that the sender has applied.</param>
    /// <param name="Page">Rows as of <paramref name="SourceSlot"/>. Only present if the batches reach that slot.</param>
    public sealed record Fetched(LogPosition Start, IReadOnlyList<LogBatch> Batches, ulong SourceSlot, RowPage? Page)
        : LogMessage
    {
        /// <summary>Whether the page is empty, because the requester should fetch an image of the rows.</summary>
        public bool OffersImage { get; init; }
    }

    /// <summary>The sender is taking an image, and will need batches after this position.</summary>
    public sealed record Retain(LogPosition After) : LogMessage;

    /// <summary>The checksum of the sender's rows as of a slot.</summary>
    public sealed record Checksum(ulong Slot, ulong Hash) : LogMessage;

    /// <summary>The sender's state, for comparing histories and recovering a vote.</summary>
    /// <param name="Epoch">The partition's epoch at the sender. It rejects the ballots of earlier ones.</param>
    /// <param name="State">Its state.</param>
    /// <param name="Open">The batch in its open slot, in a reply to a member that abstains.</param>
    /// <param name="RefutedSlot">The receiver's applied slot when the sender found that their histories differ, or 0.</param>
    /// <param name="WantsReply">Whether the receiver replies with its own standing.</param>
    public sealed record Standing(RingEpoch Epoch, LogState State, LogBatch? Open, ulong RefutedSlot, bool WantsReply)
        : LogMessage
    {
        /// <summary>Whether it includes the open batch, if there is one.</summary>
        public bool HasVote => State.Accepted.IsNone || Open is not null;
    }
}

/// <summary>All rows from a key up to the next page's first key, which is null after the last page.</summary>
internal sealed record RowPage(byte[] From, IReadOnlyList<Row> Rows, byte[]? Next);
