using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// One node's acceptor and copy of a partition's log. Owned by a <see cref="PartitionLog"/>; not thread-safe.
/// <para>Invariants: (1) the rows contain only chosen batches, applied in order; (2) a member accepts a slot only if it is
/// complete and has applied the previous one, so a majority has everything up to a chosen slot; (3) a promise or acceptance is on
/// stable storage before it is reported; (4) a copy keeps the promise, and never lowers the applied slot; (5) ballots of an epoch
/// below the partition's are rejected; (6) a member that abstains reports no vote.</para>
/// <para><see cref="LogWriter"/> asserts (3). <c>LogHistorySpec</c> checks (1), and <c>LogMemberSpec</c> checks (5).</para>
/// </summary>
internal sealed class LogMember(LogState state, LogBatch? open, LogOptions options, LogOutput output)
{
    private readonly LogWriter _writer = new(output);
    private LogState _lastStored = state;
    private LogBatch? _open = open;

    /// <summary>The number of the store with the last page of the latest copy.</summary>
    private long _copiedBy;

    public LogState State { get; private set; } = state;

    public LogBatch? Open => _open;

    /// <summary>The number of the last store that replaced the state and all batches, and gave up all earlier rows.</summary>
    public long RenewedBy { get; private set; }

    /// <summary>The ballot that chose the last applied slot; none if it is unknown.</summary>
    public Ballot ChosenAt { get; private set; }

    /// <summary>Changes whenever the rows do.</summary>
    public long RowsVersion { get; private set; }

    /// <summary>The time at which applied batches are stored unless a vote takes them along; null if there are none.</summary>
    public TimeSpan? StoreAt { get; private set; }

    public (long Issued, long Completed) Stores => _writer.Stores;

    public bool IsSyncingCopy => Stores.Completed < _copiedBy;

    /// <summary>The size of its open batch or of its unstored changes, which may be the same bytes.</summary>
    public long HeldBytes => Math.Max(_open?.Encoded.Length ?? 0, _writer.UnstoredBytes);

    public bool IsDiskBehind(in LogView view) => view.IsDiskStalled || _writer.UnstoredBytes > options.MaxUnstoredBytes;

    public IReadOnlyList<RowWrite>[] UnstoredRows() => _writer.UnstoredRows();

    /// <summary>Rejects the ballot and returns true if it is too low.</summary>
    public bool Rejects(NodeId leader, Ballot ballot, in LogView view)
    {
        // B promises a ballot, leaves the partition, which erases the promise, and returns. Only the epoch then keeps it from
        // accepting a delayed proposal of a lower ballot. The recovery of another member's vote relies on this floor too.
        var floor = new Ballot(view.Epoch, 0, NodeId.None, 0);
        var promised = State.Promised > floor ? State.Promised : floor;

        // B promises C's ballot and reports an empty open slot, so C proposes a new batch. If B then accepted the batch of A's
        // lower ballot, both could be chosen for one slot.
        if (ballot >= promised) return false;
        output.Send(leader, new LogMessage.Rejected(ballot, promised));
        return true;
    }

    public void Promise(NodeId leader, Ballot ballot)
    {
        Invariant.Check(State.Accepted.IsNone || _open is not null, "a promise reports the accepted batch");
        State = State with { Promised = ballot };
        Store(leader, new LogMessage.Promise(ballot, State.Applied, State.Accepted, _open));
    }

    public bool CanAccept(ulong slot) => State.IsComplete && slot == State.Applied.Slot + 1;

    public void Accept(NodeId leader, LogMessage.Accept accept, LogPosition keepAfter)
    {
        Invariant.Check(CanAccept(accept.Slot));
        if (State.Accepted != accept.Ballot)
            _writer.Add(new LogChange.PutBatch(accept.Slot, accept.Batch), accept.Batch.Encoded.Length);
        var trimmed = Trim(keepAfter);

        // Accepting also promises, because the member may have missed the prepare. Otherwise a delayed proposal of a lower ballot
        // could replace a batch that this vote has helped to choose.
        State = State with { Promised = accept.Ballot, Accepted = accept.Ballot, Trimmed = trimmed };
        _open = accept.Batch;
        Store(leader, new LogMessage.Accepted(accept.Ballot, State.Applied));
    }

    /// <summary>Applies the open slot if it holds the value that this ballot chose, as every later ballot's value does.</summary>
    public void Learn(ulong slot, Ballot chosenAt, TimeSpan now)
    {
        // The member accepts slot 5, and a repeated commit of slot 4 arrives with the same ballot. Slot 5 may never be chosen.
        if (slot != State.Applied.Slot + 1) return;

        // The sender has fetched the slot or has restarted, so it cannot say which proposal won. This member's may have lost.
        if (chosenAt.IsNone) return;

        // B accepts A's batch, which reaches no majority. A higher ballot then chooses another batch without B. Applying the
        // open one would give B other rows than the other members have.
        if (State.Accepted < chosenAt) return;

        Invariant.Check(_open is not null, "an accepted ballot has a batch");
        var storeAfter = ChangeNote.HasNote(_open.Writes) ? options.ListAfter : options.CommitAfter;
        Apply(_open);
        ChosenAt = chosenAt;

        // The batch is chosen, so its store can wait for the next vote. A large one would occupy memory for that long.
        var batchBytes = State.Applied.Offset - State.Previous.Offset;
        if (batchBytes > (ulong)Math.Min(options.BatchBytes, LogBatch.LargeBytes)) Flush();
        else if (_writer.HasGathered) StoreAt = Times.Earliest(StoreAt, now + storeAfter);
    }

    /// <summary>Applies what is new in the reply to a fetch, and returns whether anything was.</summary>
    /// <param name="fetched">The reply, which may be an old one.</param>
    /// <param name="copyFrom">The key from which this member wants rows, or null.</param>
    /// <param name="keepAfter">The position after which other members need this one's batches.</param>
    /// <param name="isDamaged">Whether the beginning of a copy must also replace the batches.</param>
    public bool Apply(LogMessage.Fetched fetched, byte[]? copyFrom, LogPosition keepAfter, bool isDamaged = false)
    {
        // This member loses its state, and asks a new member that has applied nothing. The empty page of that source would
        // delete rows that may be the only ones.
        if (fetched.SourceSlot == 0 && State.Abstains) return false;

        var versionBefore = RowsVersion;
        if (fetched.Start.Slot > State.Applied.Slot)
        {
            // The member asks for the batches after slot 9, and a power failure takes it back to slot 7. The late reply begins no
            // copy, and is no reason to give up complete rows: the member asks again.
            if (fetched.Page is not { From: [] }) return false;

            // The member asks for a copy at the source's slot, and then loses its state. The reply has no batch, and only a batch
            // brings the agenda and the history. At that slot without them, the member would be taken for a fork.
            if (fetched.Batches.Count == 0) return false;

            SkipTo(fetched.Start);
            copyFrom = [];
        }

        // A late or repeated reply begins with batches that are already applied. They must not fill the next slots.
        var known = (int)Math.Min(State.Applied.Slot - fetched.Start.Slot, (ulong)fetched.Batches.Count);
        foreach (var batch in fetched.Batches.Skip(known))
        {
            _writer.Add(new LogChange.PutBatch(State.Applied.Slot + 1, batch), batch.Encoded.Length);
            Apply(batch);
        }
        var endsCopy = false;
        if (UsablePage(fetched, copyFrom) is { } page)
        {
            Apply(page);
            endsCopy = State.IsComplete;

            // The damaged block may also hold the state or a batch, which would be missing once the engine has dropped it.
            if (isDamaged && page.From is [] && fetched.Batches is [.., var last]) Renew(last);
        }
        if (RowsVersion == versionBefore) return false;

        var trimmed = Trim(keepAfter);
        State = State with { Trimmed = trimmed };

        // This member reports itself intact, and its source then loses its rows. If a power failure could undo the last page,
        // the log might be left without a complete copy.
        Store(synced: endsCopy);
        if (endsCopy) _copiedBy = Stores.Issued;
        return true;
    }

    /// <summary>Ends a copy whose rows have been replaced by an image. The member keeps its own promise.</summary>
    public void CompleteWith(LogImage image)
    {
        Invariant.Check(!State.IsComplete && image.Slot >= State.Applied.Slot, "an image never lowers the applied slot");
        if (image.Previous.Slot > State.Applied.Slot) SkipTo(image.Previous);

        // The image has this batch's writes already, and repeating them changes no row. At the image's own slot, the member
        // keeps its open batch instead, which its vote may have helped to choose.
        if (image.Slot > State.Applied.Slot)
        {
            _writer.Add(new LogChange.PutBatch(image.Slot, image.Last), image.Last.Encoded.Length);
            Apply(image.Last);
        }
        State = State with { CopyFrom = null };
        RowsVersion++;
        Store(synced: true);
        _copiedBy = Stores.Issued;
    }

    /// <summary>Stops using the rows until a copy has replaced them.</summary>
    public void Distrust()
    {
        State = State with { CopyFrom = [] };
        RowsVersion++;

        // After a power failure, the member would otherwise serve the wrong rows again until the next comparison.
        Store(synced: true);
    }

    /// <summary>Replaces all that is stored of a log that has applied no batch, and so has no rows.</summary>
    public void Clear()
    {
        Invariant.Check(State.Applied.Slot == 0);
        Apply(new RowPage([], [], Next: null));
        Renew(last: null);
    }

    /// <summary>
    /// Continues with damaged rows, on an operator's decision. The last batch may be lost too, so a comparison becomes due, whose
    /// batch takes its place.
    /// </summary>
    public void KeepDamagedRows()
    {
        var trimmed = Trim(State.Previous);
        State = State with { Trimmed = trimmed, Agenda = State.Agenda with { VerifyAt = LogAgenda.AtOnce } };
        RewriteVote();
        RenewedBy = Stores.Issued;
    }

    /// <summary>Declares the rows complete, on an operator's decision. It skips a slot, so that all others take a copy.</summary>
    public void Salvage()
    {
        Invariant.Check(!State.IsComplete, "only incomplete rows are salvaged");
        SkipTo(State.Applied with { Slot = State.Applied.Slot + 1 });
        var origin = State.History.ContinuedBy(Ballot.None with { Node = output.Self }, State.Applied.Slot);

        // The agenda may not describe these rows. If it denied their outbox, reservations or floors, no call would look for them.
        var assumed = State.Agenda with { DueAt = LogAgenda.AtOnce, HasOutbox = true, HasReservations = true };
        var batch = LogBatch.Of([], assumed with { HasRestoreFloors = true }, origin: origin);
        Apply(batch);
        State = State with { CopyFrom = null };
        Renew(batch);
    }

    /// <summary>Ends an abstention with the highest promise and acceptance of the other members.</summary>
    public void Adopt(Ballot promised, Ballot accepted, LogBatch? batch)
    {
        Invariant.Check(State.Abstains, "only a lost vote is replaced");
        State = State with { Promised = promised, Accepted = accepted, AbstainsSince = RingEpoch.None };
        _open = batch;
        RewriteVote();
    }

    /// <summary>Deletes the rows, the batches and the vote. Invariant 5 takes the place of the promise.</summary>
    public void Erase(RingEpoch since)
    {
        ListOpenBatch();
        _writer.Add(new LogChange.WriteRows([RowWrite.Delete(RowRange.All)]));
        _writer.Add(new LogChange.DeleteBatches(State.Trimmed.Slot + 1, State.Applied.Slot + 1));
        State = new LogState(since);
        _open = null;
        ChosenAt = Ballot.None;
        StoreAt = null;
        RowsVersion++;
        _lastStored = State;
        _writer.Store(state: null);
    }

    /// <summary>Deletes the batches up to a position, but never the last applied one.</summary>
    public void TrimTo(LogPosition keepAfter)
    {
        var trimmed = Trim(keepAfter);
        if (trimmed == State.Trimmed) return;
        State = State with { Trimmed = trimmed };
        Store();
    }

    /// <summary>Stores the batches that have been applied in memory only.</summary>
    public void Flush()
    {
        if (_writer.HasGathered) Store();
    }

    public void OnStored() => _writer.OnStored();

    /// <summary>Returns the reply's page if it continues the copy; otherwise null.</summary>
    private RowPage? UsablePage(LogMessage.Fetched fetched, byte[]? copyFrom)
    {
        if (fetched.Page is not { } page) return null;

        // The source reads the page at slot 7, and this member has applied slot 8 when it arrives. The page would undo the writes
        // of slot 8 in its range.
        if (fetched.SourceSlot != State.Applied.Slot) return null;

        // A page that is repeated after the end of the copy would make the member incomplete again.
        if (copyFrom is null) return null;

        // The copy begins again, and a later page of the previous attempt arrives. The rows before it would count as copied.
        if (!page.From.AsSpan().SequenceEqual(copyFrom)) return null;
        return page;
    }

    private void Apply(LogBatch batch)
    {
        _writer.Add(new LogChange.WriteRows(batch.Writes), batch.Encoded.Length);
        State = State with
        {
            Previous = State.Applied, Applied = State.Applied.After(batch), Accepted = Ballot.None, Agenda = batch.Agenda,
            History = State.History.After(batch),
        };
        _open = null;
        ChosenAt = Ballot.None;
        RowsVersion++;
        if (!batch.IsVerified) return;

        // Two members that have copied nothing yet could agree on a checksum, and outvote the only complete one.
        if (!State.IsComplete) return;

        // The checksum is computed from the disk. Without this batch it would differ from those of the other members.
        Store();
        output.Effects.Add(new LogEffect.ComputeChecksum(State.Applied.Slot));
    }

    /// <summary>Replaces only the page's range, so that an interrupted copy destroys no rows that it has not replaced.</summary>
    private void Apply(RowPage page)
    {
        var range = new RowRange(page.From, page.Next ?? RowRange.All.End);

        // Behind a batch that fills the reply, the page ends where it begins. The engine refuses to delete an empty range, so the
        // store would fail, and the member would fetch the same reply forever.
        RowWrite[] writes = range.IsEmpty
            ? []
            : [RowWrite.Delete(range), .. page.Rows.Select(row => RowWrite.Put(row.Key, row.Value))];
        _writer.Add(new LogChange.WriteRows(writes), writes.Sum(write => write.Bytes));
        State = State with { CopyFrom = page.Next };
        RowsVersion++;
    }

    /// <summary>Replaces the stored batches, any of which may be damaged, with the last applied one and the open one.</summary>
    private void Renew(LogBatch? last)
    {
        _writer.Add(LogChange.DeleteBatches.All);
        if (last is not null) _writer.Add(new LogChange.PutBatch(State.Applied.Slot, last), last.Encoded.Length);
        State = State with { Trimmed = State.Previous };
        RewriteVote();
        RenewedBy = Stores.Issued;
    }

    private void RewriteVote()
    {
        if (_open is not null) _writer.Add(new LogChange.PutBatch(State.Applied.Slot + 1, _open), _open.Encoded.Length);
        Store(synced: true);
    }

    /// <summary>Begins a copy at a later position.</summary>
    private void SkipTo(LogPosition position)
    {
        Invariant.Check(position.Slot > State.Applied.Slot, "a copy never lowers the applied slot");
        ListOpenBatch();
        _writer.Add(new LogChange.DeleteBatches(State.Trimmed.Slot + 1, State.Applied.Slot + 1));
        State = State with { Applied = position, Previous = position, Trimmed = position, Accepted = Ballot.None, CopyFrom = [] };
        _open = null;
    }

    /// <summary>
    /// This vote may have chosen the batch, so readers of change feeds count on this member's list for its keys.
    /// </summary>
    private void ListOpenBatch()
    {
        if (_open is not null && ChangeNote.OfAbandoned(_open) is { } note) _writer.Add(new LogChange.WriteRows(note));
    }

    /// <summary>Deletes the batches that no member needs, and returns the position of the last deleted one.</summary>
    private LogPosition Trim(LogPosition keepAfter)
    {
        // Every copy begins with the last applied batch. Without it, this member could serve none.
        keepAfter = LogPosition.Min(keepAfter, State.Previous);

        // A leader may ask for batches that are already deleted. If the position moved back, a fetch would try to read them.
        if (keepAfter.Slot <= State.Trimmed.Slot) return State.Trimmed;
        _writer.Add(new LogChange.DeleteBatches(State.Trimmed.Slot + 1, keepAfter.Slot));
        return keepAfter;
    }

    private void Store(NodeId replyTo = default, LogMessage? reply = null, bool synced = false)
    {
        Invariant.Check(reply is null || !State.Abstains, "a member that abstains reports no vote");
        Invariant.Check(State.Promised >= _lastStored.Promised, "a promise is never lowered");
        Invariant.Check(State.Applied.Slot >= _lastStored.Applied.Slot, "the applied slot is never lowered");
        Invariant.Check(State.Accepted <= State.Promised);
        Invariant.Check(State.Trimmed.Slot <= State.Previous.Slot && State.Previous.Slot <= State.Applied.Slot);
        StoreAt = null;
        _lastStored = State;
        _writer.Store(State, replyTo, reply, synced);
    }
}
