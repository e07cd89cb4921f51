using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Paxos;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The Multi-Paxos proposer of a partition, with one open slot at a time. It runs all waiting calls on its own member's rows, and
/// proposes the resulting rows. A batch that changes nothing needs only a confirmation that no higher ballot exists.
/// <para>Safety does not depend on a unique leader: any member may lead at any time, and two leaders only delay each other. Owned
/// by a <see cref="PartitionLog"/>; not thread-safe.</para>
/// <para>Invariants: (1) a ballot carries one batch for each slot; (2) before it runs a call, the leader has applied every slot
/// that a member of its majority has, and has finished the open slot; (3) no result, not even a failed condition, is reported
/// before its batch is chosen or confirmed; (4) a ballot is used only while the partition has its epoch.</para>
/// </summary>
internal sealed class LogLeader(
    LogMember member, CatchUp catchUp, PeerProgress peers, BallotSource ballots, OutboxRelay outbox, HeldReplies held,
    LogOptions options, LogOutput output)
{
    private static readonly TimeSpan ShortestBackoff = TimeSpan.FromMilliseconds(5);

    /// <summary>The end of a stall of the engine is no event, so it is polled.</summary>
    private static readonly TimeSpan DiskPause = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<NodeId, LogMessage.Promise> _promises = [];
    private Stage _stage;
    private Ballot _ballot;
    private Ballot _highest;
    private LogRound? _round;
    private BatchEvaluation? _evaluation;
    private ulong _confirmations;
    private TimeSpan _retryAt;
    private TimeSpan _backoff;
    private TimeSpan _preparedAt;

    /// <summary>The epoch of a ring that was too old to prepare under, until the next one arrives.</summary>
    private RingEpoch? _outdated;

    /// <summary>The highest slot that the majority for this ballot reports as applied or open.</summary>
    private ulong _inheritedSlot;

    /// <summary>The last slot that was proposed with this ballot.</summary>
    private ulong _proposedSlot;

    private enum Stage
    {
        Following,
        Preparing,

        /// <summary>A majority has promised, and the leader's member is catching up with it.</summary>
        Recovering,
        Ready,
        Evaluating,
        Proposing,
        Confirming,
    }

    public CallQueue Calls { get; } = new(output);

    /// <summary>Whether this node has a ballot, or is about to get one.</summary>
    public bool IsActive => _stage != Stage.Following || Calls.HasWaiting;

    /// <summary>Whether it has finished recovery, and knows of no higher ballot.</summary>
    public bool IsLeading => _stage >= Stage.Ready;

    public bool IsConfirming => _stage == Stage.Confirming;

    /// <summary>Whether the next batch seals the log. The log sets it once the new primaries have caught up.</summary>
    public bool ShouldSeal { get; set; }

    public TimeSpan? NextTick => Times.Earliest(
        Calls.NextTick, _round?.NextTick, _stage is Stage.Following or Stage.Ready && Calls.HasWaiting ? _retryAt : null);

    public void OnPromise(NodeId from, LogMessage.Promise promise)
    {
        // Promises still count after the majority's: if the member that is ahead stalls, they let the leader recover without it.
        if (_stage is not (Stage.Preparing or Stage.Recovering)) return;

        // B promises an earlier ballot of this leader, and then accepts a rival's batch. Its delayed promise hides that batch.
        if (promise.Ballot != _ballot) return;

        _promises[from] = promise;
        if (_stage != Stage.Preparing) return;
        var hasMajority = _round!.Vote(from);
        if (!hasMajority) return;
        _stage = Stage.Recovering;
        _round = null;
    }

    public void OnAccepted(NodeId from, LogMessage.Accepted accepted, in LogView view)
    {
        if (_round?.Message is not LogMessage.Accept accept) return;

        // A delayed vote for this slot under an earlier ballot may be for another batch.
        if (accepted.Ballot != _ballot) return;

        // A and B choose slot 4, and C's vote for it arrives when A has proposed slot 5. Counting it would acknowledge a batch
        // that only A has.
        if (accepted.Applied.Slot + 1 != accept.Slot) return;

        var isChosen = _round.Vote(from);
        if (!isChosen) return;
        member.Learn(accept.Slot, _ballot, view.Now);

        // Members in other sites serve reads, and would take over if they waited for a round trip more.
        var isUrgent = accept.Batch.IsVerified || accept.Batch.IsLarge || view.List.HasSites;
        peers.AnnounceAt(isUrgent ? view.Now : view.Now + options.CommitAfter);
        Invariant.Check(member.State.Applied.Slot == accept.Slot);
        EndBatch(view.Now);
    }

    public void OnConfirmed(NodeId from, LogMessage.Confirmed confirmed, TimeSpan now)
    {
        if (_round?.Message is not LogMessage.Confirm confirm) return;

        // Rounds are numbered from 1 again after a restart, so only the ballot identifies a reply to the previous process.
        if (confirmed.Ballot != _ballot) return;

        // B confirms an earlier round, and then helps a rival to acknowledge a write. A read arrives here. If B's delayed reply
        // counted for it, the read would miss that write.
        if (confirmed.Round != confirm.Round) return;

        var isConfirmed = _round.Vote(from);
        if (isConfirmed) EndBatch(now);
    }

    public void OnRejected(NodeId from, LogMessage.Rejected rejected, in LogView view)
    {
        // This node's member may never have heard of the rival. The next ballot must exceed the rival's, or it is rejected too.
        if (rejected.Promised > _highest) _highest = rejected.Promised;
        if (_stage == Stage.Following) return;

        // B and C both reject a ballot, and the leader prepares again after B's reply. C's must not end the new attempt.
        if (rejected.Ballot != _ballot) return;

        if (rejected.Promised.Epoch > view.Ring.Epoch)
            output.Effects.Add(new LogEffect.RefreshRing(from, rejected.Promised.Epoch));
        BackOff(view);
    }

    public void OnEvaluated(BatchEvaluation evaluation, in LogView view)
    {
        if (!IsAwaited(evaluation)) return;

        // The member applies a fetched batch or a page of a copy while the calls run on another thread. Their results may mix
        // old and new rows, and their batch may no longer follow the applied slot.
        var haveRowsChanged = evaluation.RowsVersion != member.RowsVersion;

        // A call reaches its deadline while it runs, and its client is told that it was not done. The batch has its writes.
        if (haveRowsChanged || Calls.HasAnswered())
        {
            DiscardEvaluation();
            return;
        }
        Calls.Requeue(except: evaluation.Results.Count);
        if (evaluation.Batch is { } batch)
        {
            // From now on, another leader may find the batch and choose it, so a write that fails is unknown.
            Calls.OnProposed(evaluation.Results);
            Propose(batch, view);
            return;
        }

        // This leader is cut off, and another one acknowledges a write. Without a confirmation, a read here would miss that
        // write, and a condition could fail on a value that it has replaced.
        _confirmations++;
        var confirm = new LogMessage.Confirm(_ballot, _confirmations);
        Begin(Stage.Confirming, confirm, LogQuorums.ToConfirm(view, member.State), bytes: 0, view);
    }

    /// <summary>Ends a batch whose rows could not be read. Its calls wait if another member can run them.</summary>
    public void OnUnreadable(BatchEvaluation evaluation, bool canRelay)
    {
        if (!IsAwaited(evaluation)) return;

        // Otherwise the calls would meet the same unreadable row again and again, until their deadlines.
        if (!canRelay) Calls.FailBatch(CommandFailure.TooFewPrimaries);
        DiscardEvaluation();
    }

    public void StepDown()
    {
        Calls.Requeue();
        _promises.Clear();
        _stage = Stage.Following;
        _round = null;
        _evaluation = null;
    }

    /// <summary>Gives up a ballot that is obsolete. Called before each event.</summary>
    public void Check(in LogView view)
    {
        if (_outdated < view.Ring.Epoch)
        {
            _outdated = null;
            _retryAt = view.Now;
            _backoff = TimeSpan.Zero;
        }
        if (_stage == Stage.Following) return;

        // The ring has changed the partition. The promises and the round in flight count majorities of the previous primaries,
        // which need not overlap those of the present ones.
        if (_ballot.Epoch != view.Epoch)
        {
            StepDown();
            _retryAt = view.Now;
            return;
        }

        // This node's member has promised a rival's ballot, and rejects this leader's proposals. The other members could still
        // choose one, which the leader would acknowledge without being able to apply it.
        var isPreempted = member.State.Promised > _ballot;
        if (isPreempted || IsRingBehindLog(view))
        {
            BackOff(view);
            return;
        }

        // The proposed slot has been learned from another member, perhaps with a rival's batch. Members that have applied it no
        // longer vote on it, so the round might never end, and its results might not be those of the chosen batch.
        var isSlotTaken = _round?.Message is LogMessage.Accept accept && member.State.Applied.Slot >= accept.Slot;

        // The member has begun a copy. Calls would run on missing or wrong rows, and it could not accept their batch.
        var hasLostRows = _stage >= Stage.Ready && !member.State.IsComplete;
        if (isSlotTaken || hasLostRows) StepDown();
    }

    /// <summary>Takes the next step, if there is one. Called after the events of a pass.</summary>
    public void Advance(in LogView view)
    {
        Check(view);
        Calls.FailOverdue(view.Now, _backoff > TimeSpan.Zero ? CommandFailure.Contention : CommandFailure.TooFewPrimaries);
        if (Calls.HasWaiting && !CanWin(view)) Calls.FailWaiting(CommandFailure.TooFewPrimaries);

        // The calls have expired or have been relayed. Repeating the prepare would only preempt the member that has work to do.
        if (_stage is Stage.Preparing or Stage.Recovering && !Calls.HasWaiting) StepDown();
        if (_stage == Stage.Following && Calls.HasWaiting && view.Now >= _retryAt) Prepare(view);
        if (_stage == Stage.Recovering) Recover(view);
        if (_stage == Stage.Ready && Calls.HasWaiting) BeginBatch(view);

        // A slow round is repeated with the same ballot. If a timeout ended it, disks that are slower than the timeout would
        // never choose a batch.
        if (view.Now >= _round?.NextTick) _round.Send(view, options, output);
    }

    /// <summary>
    /// Returns the member that should run the calls while this one backs off, or null. A busy leader preempts in one round, and a
    /// new one needs two or three for a batch, so calls that stayed here could starve.
    /// </summary>
    public NodeId? Rival(in LogView view)
    {
        var isBackingOff = _stage == Stage.Following && _backoff > TimeSpan.Zero && view.Now < _retryAt;
        if (!isBackingOff) return null;

        // Only a promise that this member has given since its own attempt shows that the rival is alive. An older one may name a
        // leader that has failed unnoticed, where the calls would wait until their deadlines.
        var promised = member.State.Promised;
        if (promised <= _ballot) return null;
        if (!view.IsHealthy(promised.Node)) return null;

        // A rival that is behind would hold the calls until it has caught up.
        if (peers.IsBehind(promised.Node)) return null;
        return promised.Node;
    }

    /// <summary>Whether a majority is reachable.</summary>
    public bool CanWin(in LogView view)
    {
        var isUnsuspected = view.IsUnsuspected;
        foreach (var node in view.List.AllPrimaries)
        {
            if (isUnsuspected(node)) continue;
            return LogQuorums.ToAccept(view, member.State).IsMajority(view.List.AllPrimaries.Where(isUnsuspected).ToHashSet());
        }
        return true;
    }

    /// <summary>
    /// The leader may step down while an evaluation runs, and then relay its calls or run them in another batch. The results of
    /// the first evaluation would then go to other calls, or apply a write twice.
    /// </summary>
    private bool IsAwaited(BatchEvaluation evaluation) => evaluation == _evaluation && _stage == Stage.Evaluating;

    private void DiscardEvaluation()
    {
        Calls.Requeue();
        _stage = Stage.Ready;
        _evaluation = null;
    }

    /// <summary>
    /// Whether the last applied batch was made under a newer ring than this node's. The next batch would lower the agenda's
    /// epoch, by which the members recognize that a seal or a resumption is done.
    /// </summary>
    private bool IsRingBehindLog(in LogView view) => member.State.Agenda.Epoch > view.Ring.Epoch;

    private void Prepare(in LogView view)
    {
        var seen = member.State.Promised > _highest ? member.State.Promised : _highest;
        var isRingBehindLog = IsRingBehindLog(view);

        // No ballot of this ring exceeds one of a later epoch, so every attempt would be rejected. Only a newer ring helps. It
        // arrives as an event.
        if (seen.Epoch > view.Ring.Epoch || isRingBehindLog)
        {
            // A ring that does not affect the partition causes no rejection, so nothing else here would ask for it.
            if (isRingBehindLog && view.Ring.Contains(seen.Node))
                output.Effects.Add(new LogEffect.RefreshRing(seen.Node, member.State.Agenda.Epoch));
            _retryAt = view.Now + options.ResendAfter;
            _outdated = view.Ring.Epoch;
            return;
        }

        // No call has arrived for a while, so the competition is over.
        if (view.Now >= _retryAt + options.TakeOverAfter) _backoff = TimeSpan.Zero;
        _ballot = ballots.Next(view.Epoch, seen);
        _preparedAt = view.Now;
        _inheritedSlot = 0;
        _proposedSlot = 0;
        Invariant.Check(_promises.Count == 0, "promises count only for their own ballot");
        Begin(Stage.Preparing, new LogMessage.Prepare(_ballot), LogQuorums.ToPrepare(view, member.State), bytes: 0, view);
    }

    /// <summary>
    /// Waits for the slots that the promises report. If that takes long, their member may have stalled, and a majority that is
    /// not ahead is enough: it has the missing batch in its open slot.
    /// </summary>
    private void Recover(in LogView view)
    {
        var applied = member.State.Applied.Slot;

        // A and B choose slot 7 without this leader, and B applies it. B's promise no longer reports that batch as open. If the
        // promise counted before the leader has slot 7, the leader would propose another batch for it, or read stale rows.
        var voters = _promises.Keys.Where(node => _promises[node].Applied.Slot <= applied).ToHashSet();

        // During a copy, the member can neither accept the open batch nor run calls.
        if (!member.State.IsComplete) return;

        // A chosen batch may be in the open slot of only one member of a majority. Fewer promises could miss it.
        if (!LogQuorums.ToPrepare(view, member.State).IsMajority(voters)) return;

        var isAnyMemberAhead = voters.Count < _promises.Count;
        if (isAnyMemberAhead && catchUp.IsBehind && !catchUp.IsOverdue(view.Now)) return;

        _inheritedSlot = voters.Max(node => _promises[node].Applied.Slot + (_promises[node].OpenBallot.IsNone ? 0u : 1u));

        // If a batch has been chosen for the open slot, every later ballot has proposed it again, so the highest one carries it.
        // The open batch of a member that is behind belongs to an earlier slot.
        var open = _promises.Values.Where(promise => promise.Applied.Slot == applied).MaxBy(promise => promise.OpenBallot)?.Open;
        _promises.Clear();
        _stage = Stage.Ready;
        if (open is null) return;

        // The batch was made for other rows. Its member has another history, which its next promise will show.
        if (!open.Follows(member.State))
        {
            BackOff(view);
            return;
        }

        // The previous leader may have acknowledged this batch before it failed. A new batch in its slot would lose those writes.
        Propose(open, view);
    }

    private void BeginBatch(in LogView view)
    {
        // The other members can choose batches while this one's disk is stalled. Its unstored changes would grow without limit.
        if (member.IsDiskBehind(view))
        {
            _retryAt = view.Now + DiskPause;
            return;
        }

        if (AppendGathering.DelayOf(Calls.Waiting, outbox, view.Now) is { } until)
        {
            _retryAt = until;
            return;
        }
        Evaluate(view);
    }

    private void Evaluate(in LogView view)
    {
        Invariant.Check(member.State.IsComplete, "calls run on complete rows");
        Invariant.Check(member.State.Applied.Slot >= _inheritedSlot, "calls run only after recovery");

        // A batch that no majority can store would stay in the open slot, and all reads would wait behind it.
        var isReadOnly = !CanStore(view);
        if (isReadOnly)
        {
            Calls.FailChanges(CommandFailure.TooFewPrimaries);
        }
        else if (LogQuorums.IsInOneSite(view, member.State))
        {
            // The members in the other sites are lost, and one site may choose the batches that lead to their replacement. A
            // client's write that was acknowledged now would not survive the loss of that site.
            Calls.FailRequested(CommandFailure.TooFewPrimaries);
        }
        if (!Calls.HasWaiting) return;

        // Every batch repeats the seal. After one without it, the old primaries would decide alone again, although the move
        // relies on the new ones having every batch.
        var seal = ShouldSeal || LogQuorums.IsSealed(view, member.State) ? LogQuorums.SealOf(view.List) : 0;
        _evaluation = new BatchEvaluation(Calls.BeginBatch(options.MaxBatchCalls), member, view, seal, options)
        {
            NeedsBatch = ShouldSeal && !isReadOnly,
            IsReadOnly = isReadOnly,
            Leader = _ballot,
            Pickup = outbox.Pickup(view.Now),
        };
        _stage = Stage.Evaluating;
        output.Effects.Add(new LogEffect.Evaluate(_evaluation));
    }

    /// <summary>Whether a majority remains without the members whose full disks keep them from catching up.</summary>
    private bool CanStore(in LogView view)
    {
        if (view.IsFull is not { } isFull) return true;
        var members = view.List.AllPrimaries;
        var able = 0UL;
        for (var i = 0; i < members.Length; i++)
        {
            var node = members[i];
            if (node == output.Self || (view.IsUnsuspected(node) && (!isFull(node) || peers.IsClose(node)))) able |= 1UL << i;
        }
        return LogQuorums.ToAccept(view, member.State).IsMajority(members, able);
    }

    private void Propose(LogBatch batch, in LogView view)
    {
        Invariant.Check(member.State.Applied.Slot >= _proposedSlot, "a ballot carries one batch for each slot");
        _proposedSlot = member.State.Applied.Slot + 1;
        Begin(
            Stage.Proposing, new LogMessage.Accept(_ballot, _proposedSlot, batch, member.ChosenAt, peers.NeededByMembers(view)),
            LogQuorums.ToAccept(view, member.State, batch.Agenda.Seal), batch.Encoded.Length, view);
    }

    private void Begin(Stage stage, LogMessage message, Electorate voters, int bytes, in LogView view)
    {
        Invariant.Check(_round is null, "one round is in flight at a time");
        Invariant.Check(_ballot.Epoch == view.Epoch, "a ballot is used only while the partition has its epoch");
        var pause = new TimeSpan(options.ResendAfter.Ticks * (1 + (bytes >> 20)));
        _stage = stage;
        _round = new LogRound(message, view.List.AllPrimaries, voters, pause);
        _round.Send(view, options, output);
    }

    private void EndBatch(TimeSpan now)
    {
        Invariant.Check(_round is { HasMajority: true }, "results are reported only when chosen or confirmed");
        Calls.EndBatch(_evaluation?.Results ?? []);

        // An inherited batch has no evaluation. It serves no call of this leader, so it does not end the backoff.
        if (_evaluation is not null)
        {
            _backoff = TimeSpan.Zero;
            _retryAt = TimeSpan.Zero;
            if (_evaluation.Warnings is { } warnings) output.Effects.Add(new LogEffect.Warn(warnings));
            outbox.OnBatch(_evaluation, now);
            held.OnBatch(_evaluation.Batch, Calls, now);
            if (_evaluation.HasUnlockedItems) Calls.Unpark();
        }
        _stage = Stage.Ready;
        _round = null;
        _evaluation = null;
    }

    /// <summary>
    /// Steps down. The first retry is immediate, because the ballot may merely be old, unless all calls are another member's.
    /// Later ones wait for a random time that is at least of the order of a round, so that the other leader can finish however
    /// slow the disks are.
    /// </summary>
    private void BackOff(in LogView view)
    {
        StepDown();
        var round = view.Now - _preparedAt < options.LongestPause ? view.Now - _preparedAt : options.LongestPause;
        var isFirst = _backoff == TimeSpan.Zero;
        if (!Calls.HasWaiting) _backoff = TimeSpan.Zero;
        else if (isFirst) _backoff = ShortestBackoff;
        else _backoff = Times.Longest(round, _backoff < options.ResendAfter ? 2 * _backoff : _backoff);
        _retryAt = isFirst && !Calls.AreRelayed ? view.Now : view.Now + _backoff * (0.5 + view.Random % 1024 / 1024.0);
    }
}
