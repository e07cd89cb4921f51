using System.Diagnostics;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// One node's part in the replicated log of a partition: docs/internals/partition-log.md describes the protocol. It passes each
/// event to its parts, and then lets each of them take its next step. After the events that arrive together, the driver calls
/// <see cref="Advance"/>, and performs and clears <see cref="Effects"/>. It calls <see cref="OnTick"/> at <see cref="NextTick"/>
/// and when the ring changes.
/// <para>Owned by an actor; not thread-safe. The driver closes the log when it <see cref="IsObsolete"/>, and delivers a message
/// only when this node's ring has reached the sender's <see cref="LogView.Epoch"/>.</para>
/// <para>Invariant: an idle log whose members are up to date and have deleted their old batches sends nothing until its next
/// sweep. <c>PartitionLogSpec</c> checks this.</para>
/// </summary>
internal sealed class PartitionLog
{
    private readonly LogOutput _output;
    private readonly LogOptions _options;
    private readonly LogMember _member;
    private readonly ImageCopy _image;
    private readonly CatchUp _catchUp;
    private readonly PeerProgress _peers;
    private readonly IdleTrim _trim;
    private readonly LogFollower _follower;
    private readonly LogLeader _leader;
    private readonly LogDuties _duties;
    private readonly OutboxRelay _outbox;
    private readonly HeldReplies _held;
    private readonly DetachedReads _reads;
    private readonly ChecksumVote _checksums;
    private readonly Standings _standings;
    private readonly VoteRecovery _vote;
    private readonly LogVerification _verification;
    private bool _isStepDue;

    /// <summary>The member that has last reported its applied slot.</summary>
    private NodeId _comparedWith;

    /// <summary>The <see cref="LogMember.RenewedBy"/> at <see cref="OnDamaged"/>, until the damage is contained.</summary>
    private long? _containsAfter;

    /// <param name="state">The stored state, or a new one.</param>
    /// <param name="open">The batch in the open slot, if the state has one.</param>
    /// <param name="ballots">The node's ballots.</param>
    /// <param name="fetches">The node's limit on fetches.</param>
    /// <param name="options">The limits and delays.</param>
    public PartitionLog(LogState state, LogBatch? open, BallotSource ballots, FetchBudget fetches, LogOptions options)
    {
        _output = new LogOutput(ballots.Node);
        _options = options;
        _member = new LogMember(state, open, options, _output);
        _standings = new Standings(_member, options, _output);
        _image = new ImageCopy(_member, _standings, options, _output);
        _catchUp = new CatchUp(_member, _image, fetches, options, _output);
        _peers = new PeerProgress(_member, options, _output);
        _trim = new IdleTrim(_member, _peers, options, _output);
        _vote = new VoteRecovery(_member, _standings, _output);
        _follower = new LogFollower(_member, _catchUp, _peers, _standings, options, _output);
        _outbox = new OutboxRelay(_member, options, _output);
        _held = new HeldReplies(_outbox, options, _output);
        _reads = new DetachedReads(_member, options, _output);
        _leader = new LogLeader(_member, _catchUp, _peers, ballots, _outbox, _held, options, _output);
        _duties = new LogDuties(_member, _leader, _peers, options, _output);
        _checksums = new ChecksumVote(ballots.Node);
        _verification = new LogVerification(_member, _checksums, options, _output);
        // Either this member or another may have missed batches while this node was down.
        if (!state.IsEmpty) _peers.AnnounceAt(TimeSpan.Zero);
    }

    public List<LogEffect> Effects => _output.Effects;

    /// <summary>The state in memory, which may be ahead of the disk.</summary>
    public LogState State => _member.State;

    /// <summary>The time of the next timeout; null if there is none.</summary>
    public TimeSpan? NextTick { get; private set; }

    /// <summary>The size of the outbox while this member leads; otherwise 0.</summary>
    public long OutboxBytes => State.Agenda.HasOutbox && _leader.IsLeading ? _outbox.Bytes : 0;

    /// <inheritdoc cref="LogMember.HeldBytes"/>
    public long HeldBytes => _member.HeldBytes;

    /// <summary>A copy is intact only once it would survive a power failure.</summary>
    public LogHealth Health => _member.IsSyncingCopy && HealthInMemory == LogHealth.Intact ? LogHealth.Copying : HealthInMemory;

    /// <summary>Whether a majority has another history than this member.</summary>
    public bool IsOutvoted => _standings.IsOutvoted;

    public bool HasWaitingCalls => _leader.Calls.HasWaiting;

    private LogHealth HealthInMemory => _standings.IsDisputed || _checksums.IsSplit ? LogHealth.Diverged
        : State.Abstains ? LogHealth.Abstaining
        : _catchUp.IsDamaged ? LogHealth.Damaged
        : State.IsComplete ? LogHealth.Intact
        : LogHealth.Copying;

    /// <summary>
    /// Whether the member may vote and lead. One that is outvoted would extend a history that is given up. One whose rows are
    /// being replaced could apply a batch to them out of order.
    /// </summary>
    private bool TakesPart => !State.Abstains && !IsOutvoted && !_image.IsInstalling;

    /// <summary>Whether this is a follower that is up to date, so that only its vote waits for the disk.</summary>
    private bool IsQuietFollower =>
        !_leader.IsActive && _output.ToSelf.Count == 0 && !_follower.HasDeferred && !_catchUp.IsBehind
        && !_catchUp.IsStoringReply && _containsAfter is null && HealthInMemory == LogHealth.Intact && TakesPart;

    public void OnCall(LogCall call, in LogView view)
    {
        if (MayReadAtOnce(call, view))
        {
            _reads.Start(call, view);
            return;
        }

        // If a nearby read waited here, this follower would prepare a ballot for it, and preempt the leader in another site.
        if (NearbyRead.Is(call))
        {
            _output.Reply(call, call.Failure(CommandFailure.StaleRing));
            return;
        }
        _leader.Calls.Add(call);
        _isStepDue = true;
    }

    public void OnMessage(NodeId from, LogMessage message, in LogView view)
    {
        // After a fork, the same slot numbers name different batches, so the sender's votes and commits would mix two histories.
        // Its standings are still needed to decide which of them continues.
        if (_standings.IsForeign(from) && message is not LogMessage.Standing) return;

        // A member is declared lost but keeps running, and the survivors rewind the log. It would offer them batches that were
        // given up, for slots that they fill anew.
        if (LogQuorums.Excludes(view, from)) return;

        switch (message)
        {
            case LogMessage.Confirm confirm:
                // Confirming a leader changes nothing here, so it needs no step.
                OnConfirm(from, confirm, view);
                break;
            case LogMessage.Accepted late when late.Applied.Slot < State.Applied.Slot && !view.List.IsMoving:
                // A vote for a slot that is already chosen only shows progress, for which nothing but a move waits.
                _peers.Record(from, late.Applied, isComplete: true);
                break;
            case LogMessage.Confirmed when !_leader.IsConfirming:
                break;
            default:
                Handle(from, message, view);
                _isStepDue = true;
                break;
        }
    }

    /// <summary>The oldest store in flight has completed.</summary>
    public void OnStored(in LogView view)
    {
        _member.OnStored();
        if (IsQuietFollower) return;
        if (!_catchUp.IsBehind) _follower.Resume(view);
        _isStepDue = true;
    }

    /// <summary>Takes one step for all calls, messages and stores since the last one, so that the calls share a batch.</summary>
    public void Advance(in LogView view)
    {
        if (_isStepDue) Step(view);
    }

    public void OnEvaluated(BatchEvaluation evaluation, in LogView view)
    {
        // The ring may have changed while the calls ran. Their batch must not be proposed with the ballot of the previous epoch.
        _leader.Check(view);
        _leader.OnEvaluated(evaluation, view);
        Step(view);
    }

    /// <summary>A read that has failed is also reported to <see cref="OnUnreadable"/>.</summary>
    public void OnRead(DetachedRead read, bool isDone)
    {
        if (_reads.End(read, isDone) is not { } waiting) return;
        _leader.Calls.Add(waiting);
        _isStepDue = true;
    }

    /// <summary>Rows could not be read: for an evaluation, or for any other purpose if it is null.</summary>
    public void OnUnreadable(BatchEvaluation? evaluation, RowsProblem problem, in LogView view)
    {
        var wasDamaged = _catchUp.IsDamaged;

        // A sole member has no source for a copy, and would count as damaged forever.
        if (problem == RowsProblem.Damaged && view.List.AllPrimaries.Length > 1) _catchUp.OnDamaged();
        _catchUp.Advance(view);
        // Calls that may not be relayed run once more, and then fail.
        if (evaluation is not null) _leader.OnUnreadable(evaluation, canRelay: !wasDamaged && RelayTarget(view) is not null);
        Step(view);
    }

    /// <summary>
    /// The engine wants to drop a damaged block that may hold any part of the log. It must wait for
    /// <see cref="LogEffect.DamageContained"/>, which follows once a copy has begun.
    /// </summary>
    /// <param name="acceptsRisk">Whether to continue without the block if no member offers a copy.</param>
    /// <param name="view">The current view.</param>
    public void OnDamaged(bool acceptsRisk, in LogView view)
    {
        var members = view.List.AllPrimaries;

        // The report may be repeated while the first page of the copy is being stored. It must not begin the copy again.
        if (_containsAfter is null) _catchUp.OnDamaged();
        _containsAfter ??= _member.RenewedBy;

        // Keeping the rows loses those in the block, so even an operator's consent applies only if no copy can be had.
        var hasCopyBegun = _containsAfter != _member.RenewedBy;
        var isAlone = members.Count(view.IsUnsuspected) == 1;
        var hasNoSource = isAlone || _catchUp.Failures >= members.Length;
        if (acceptsRisk && !hasCopyBegun && hasNoSource)
        {
            _member.KeepDamagedRows();
            // A member that returns may still have a better copy.
            if (!members.All(view.IsUnsuspected)) _catchUp.OnDamaged();
        }
        Step(view);
    }

    /// <summary>Compares the members' rows now. The result is <see cref="LogEffect.Verified"/>.</summary>
    /// <param name="acceptsRisk">See <see cref="VoteRecovery.AcceptRisk"/>.</param>
    /// <param name="view">The current view.</param>
    public void OnVerify(bool acceptsRisk, in LogView view)
    {
        if (acceptsRisk) _vote.AcceptRisk();
        _standings.AskAgain();
        _verification.Begin(_leader.Calls, view.Now);
        Step(view);
    }

    public void OnChecksum(ulong slot, ulong hash, in LogView view)
    {
        foreach (var node in view.List.AllPrimaries) _output.Send(node, new LogMessage.Checksum(slot, hash));
        Step(view);
    }

    /// <summary>Whether a member may take an image of the stored rows, which <see cref="LogImage.Of"/> describes.</summary>
    public bool MayExportTo(NodeId member, in LogView view) =>
        State.IsComplete && !_catchUp.IsDamaged && !_standings.IsForeign(member) && !LogQuorums.Excludes(view, member);

    /// <summary>The result of <see cref="LogEffect.FetchImage"/>; null after a failure.</summary>
    public void OnImageFetched(LogImage? image, in LogView view)
    {
        var isUsable = _image.OnFetched(image, view);
        if (!isUsable) _catchUp.OnImageFailed(view);
        Step(view);
    }

    /// <summary>The result of <see cref="LogEffect.InstallImage"/>.</summary>
    public void OnImageInstalled(bool isDone, in LogView view)
    {
        var isComplete = _image.OnInstalled(isDone, view);
        if (isComplete)
        {
            _follower.Resume(view);
            if (!_catchUp.Source.IsNone) ReportProgress(_catchUp.Source, view);
        }
        else _catchUp.OnImageFailed(view);
        Step(view);
    }

    public void OnDelivered(OutboxDelivery delivery, bool isDone, in LogView view)
    {
        _outbox.OnDelivered(delivery, isDone, view.Now);
        Step(view);
    }

    /// <summary>The move coordinator waits for the seal. It repeats its request until <see cref="IsSealed"/>.</summary>
    public void OnSealRequested(RingEpoch epoch, in LogView view)
    {
        if (!IsSealed(epoch, view)) _duties.RequestSeal(epoch, view.Now);
        Step(view);
    }

    public bool IsSealed(RingEpoch epoch, in LogView view) => _duties.IsSealed(epoch, view);

    public void OnTick(in LogView view) => Step(view);

    public void OnAvailabilityChanged(in LogView view)
    {
        var hasTakenOver = _peers.TryTakeOver(view);
        if (hasTakenOver) _isStepDue = true;
    }

    /// <summary>Stores the batches that are applied in memory only, for a reader of the disk.</summary>
    public void Flush() => _member.Flush();

    /// <summary>Whether the node is no longer a primary, or every strong bucket has been dropped since the log began.</summary>
    public bool IsObsolete(in LogView view) => view.Ring.LogsSince != State.Since || !view.List.IsPrimary(_output.Self);

    /// <summary>Relays the calls of an obsolete log to the partition's next leader, before it is closed.</summary>
    public void HandOver(in LogView view)
    {
        if (view.Ring.LogsSince != State.Since) return;
        _leader.StepDown();
        var next = HealthyPeer(view.List.ServingCandidates[0], view);
        if (view.IsHealthy(next)) _leader.Calls.RelayWaiting(next, includeRelayed: true);
    }

    /// <summary>Ends all calls, and stores what is applied in memory only. No event may follow.</summary>
    /// <param name="reason">The failure of the calls.</param>
    /// <param name="erase">Whether to delete the log from this node.</param>
    public void Close(CommandFailure reason, bool erase)
    {
        _leader.StepDown();
        _leader.Calls.FailWaiting(reason);
        _held.ReleaseAll();
        _reads.FailAll(reason);
        while (_output.ToRead.TryDequeue(out var call)) _output.Reply(call, call.Failure(reason));
        _catchUp.Release();
        if (erase) _member.Erase(State.Since);
        else _member.Flush();
    }

    /// <summary>Returns what the log holds of the node's budgets, and produces no effect. No event may follow.</summary>
    public void Abandon() => _catchUp.Release();

    /// <summary>Whether the call is a read that may run on the applied rows without a round.</summary>
    private bool MayReadAtOnce(LogCall call, in LogView view)
    {
        if (call.Function.Evaluation != Evaluation.Unconfirmed) return false;

        // Such a read may be stale, but these rows may have gaps, or belong to a history that is given up.
        if (!State.IsComplete || _catchUp.IsDamaged || !TakesPart) return false;

        // A member that reaches no majority cannot get newer rows, and the read would fail in the queue.
        if (_leader.IsLeading || !_leader.CanWin(view)) return true;
        return NearbyRead.Is(call) && NearbyRead.MayFollow(Followed(view), _catchUp.IsBehind, view);
    }

    private void Handle(NodeId from, LogMessage message, in LogView view)
    {
        _leader.Check(view);
        switch (message)
        {
            case LogMessage.Accept accept when !TakesPart:
                // B loses its promise of a higher ballot. Its vote would let a former leader choose a second batch for a slot.
                _catchUp.OnAhead(from, accept.Slot - 1);
                break;
            case LogMessage.Accept accept:
                _duties.OnProposal(accept.Batch, view);
                _follower.OnAccept(from, accept, view);
                break;
            case LogMessage.Accepted accepted:
                _peers.Record(from, accepted.Applied, isComplete: true);
                _leader.OnAccepted(from, accepted, view);
                break;
            case LogMessage.Confirm confirm:
                OnConfirm(from, confirm, view);
                break;
            case LogMessage.Confirmed confirmed:
                _leader.OnConfirmed(from, confirmed, view.Now);
                break;
            case LogMessage.Prepare prepare:
                OnPrepare(from, prepare, view);
                break;
            case LogMessage.Promise promise when promise.Applied.Slot == State.Applied.Slot
                && promise.Open?.Follows(State) == false:
                // The sender's open batch was made for other rows. If the promise counted, every recovery could fail on it.
                _standings.OnDifference(from, promise.Applied.Slot, view);
                break;
            case LogMessage.Promise promise:
                _peers.OnPromise(from, promise.Applied);
                _catchUp.OnAhead(from, promise.Applied.Slot);
                _leader.OnPromise(from, promise);
                break;
            case LogMessage.Rejected rejected:
                _leader.OnRejected(from, rejected, view);
                break;
            default:
                HandleRepair(from, message, view);
                break;
        }
    }

    /// <summary>A member that was away during the last prepare learns of the leader only with the next write.</summary>
    private NodeId Followed(in LogView view) =>
        State.Promised.Node is var leader && leader != _output.Self && view.List.IsPrimary(leader) ? leader : _comparedWith;

    private void OnPrepare(NodeId from, LogMessage.Prepare prepare, in LogView view)
    {
        _duties.OnLeaderHeard();
        _peers.AnnounceTo(from);

        // A promise does not carry the history. The leader compares this standing instead, and so can notice a fork.
        _standings.Show(from, view);

        // A and B choose a batch without C, and B loses its vote. B's promise would tell C that the slot is free.
        if (!TakesPart) return;
        var isRejected = _member.Rejects(from, prepare.Ballot, view);
        if (isRejected) return;

        // Each promise is a store, and the leader repeats its prepare. They would pile up behind a stalled disk.
        if (_member.IsDiskBehind(view)) return;
        _member.Promise(from, prepare.Ballot);
    }

    private void OnConfirm(NodeId from, LogMessage.Confirm confirm, in LogView view)
    {
        // B and C replace the leader A and acknowledge a write. B then loses its promise. If it confirmed A's ballot, A would
        // serve a read that misses the write.
        if (!TakesPart) return;
        var isRejected = _member.Rejects(from, confirm.Ballot, view);
        if (!isRejected) _output.Send(from, new LogMessage.Confirmed(confirm.Ballot, confirm.Round));
    }

    private void HandleRepair(NodeId from, LogMessage message, in LogView view)
    {
        if (message is LogMessage.Commit or LogMessage.Progress && from != _output.Self) _comparedWith = from;
        switch (message)
        {
            case LogMessage.Commit commit:
                // A page is usable only at the slot at which it was read, so a slot that is applied during a copy could void it.
                if (State.IsComplete) _member.Learn(commit.Slot, commit.ChosenAt, view.Now);
                // A batch that this member has accepted from the sender has shown that their histories are equal.
                if (commit.ChosenAt.IsNone || commit.ChosenAt != _member.ChosenAt) _standings.Show(from, view);
                _catchUp.OnAhead(from, commit.Slot);
                _output.Send(from, new LogMessage.Progress(State.Applied, State.IsComplete));
                break;
            case LogMessage.Progress progress:
                _peers.Record(from, progress.Applied, progress.IsComplete);
                _catchUp.OnAhead(from, progress.Applied.Slot);
                break;
            case LogMessage.Fetch fetch:
                OnFetch(from, fetch, view);
                break;
            case LogMessage.Retain retain:
                _peers.OnRetain(from, retain.After, view.Now);
                break;
            case LogMessage.Standing standing:
                _standings.OnStanding(from, standing, view);
                // The sender may have lost the slots that it once reported, so they must be announced to it again.
                if (standing.State.Abstains) _peers.Forget(from);
                // The replies of a foreign member are ignored, so this one could stay behind its slot forever.
                if (!_standings.IsForeign(from)) _catchUp.OnAhead(from, standing.State.Applied.Slot);
                break;
            case LogMessage.Fetched fetched when State.Contradicts(fetched):
                // Applying these batches would mix the rows of two histories, and a copy would replace one without a checkpoint.
                _standings.OnDifference(from, fetched.SourceSlot, view);
                break;
            case LogMessage.Fetched fetched:
                var keepAfter = _peers.KeepAfter(State.Previous, view.Now);
                var hasProgressed = _catchUp.OnFetched(from, fetched, keepAfter, view);
                _follower.Resume(view);
                if (hasProgressed && State.IsComplete) ReportProgress(from, view);
                break;
            case LogMessage.Checksum checksum:
                var difference = _checksums.Add(from, checksum, view.List);
                if (difference is null) break;
                _output.Effects.Add(difference);
                // If two members that differ both distrusted their rows, neither could give the other a copy.
                if (difference.IsOutvoted) _member.Distrust();
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void OnFetch(NodeId from, LogMessage.Fetch fetch, in LogView view)
    {
        _peers.OnFetch(from, fetch, view.Now);

        // The reply is read from the disk, and would lack a slot that this member has announced but not stored.
        _member.Flush();
        var offersImage = fetch.AcceptsImage && view.RowBytes >= _options.MinImageBytes && MayExportTo(from, view);

        // The requester would give up its rows for a copy that a damaged source cannot finish.
        _output.Effects.Add(new LogEffect.Serve(from, fetch, MayBeginCopy: !_catchUp.IsDamaged) { OffersImage = offersImage });
    }

    /// <summary>In a move, the member that waits to seal the log need not be the source.</summary>
    private void ReportProgress(NodeId source, in LogView view)
    {
        var progress = new LogMessage.Progress(State.Applied, IsComplete: true);
        _output.Send(source, progress);
        if (!view.List.IsMoving) return;
        foreach (var node in view.List.OldPrimaries)
        {
            if (node != source && node != _output.Self && view.IsUnsuspected(node)) _output.Send(node, progress);
        }
    }

    private void Step(in LogView view)
    {
        _isStepDue = false;
        do
        {
            while (_output.ToSelf.TryDequeue(out var message)) Handle(_output.Self, message, view);
            while (_output.OwnReplies.TryDequeue(out var reply))
            {
                _duties.OnReply(reply.Call, reply.Result);
                _outbox.OnReply(reply.Call, reply.Result, view.Now);
                _verification.OnReply(reply.Call, reply.Result);
            }
            _leader.Calls.AdvanceParked(view.Now);
            Heal(view);
            _catchUp.Advance(view);
            if (!TakesPart)
            {
                PassCallsOn(view);
                continue;
            }
            // A call is relayed in this way only once. Two members that are both behind would pass it back and forth.
            if (_leader.Calls.HasWaiting && RelayTarget(view) is { } target)
                _leader.Calls.RelayWaiting(target, includeRelayed: false);
            _leader.Check(view);
            // Each such hop leads to a higher ballot, so a call that has been relayed before cannot circle.
            if (_leader.Rival(view) is { } rival) _leader.Calls.RelayWaiting(rival, includeRelayed: true);
            _duties.Advance(view);
            _outbox.Advance(_leader, view);
            _leader.Advance(view);
        }
        while (_output.ToSelf.Count > 0 || _output.OwnReplies.Count > 0);
        while (_output.ToRead.TryDequeue(out var call)) _reads.Start(call, view);
        _held.Advance(view.Now);
        _trim.Advance(isIntact: HealthInMemory == LogHealth.Intact && TakesPart, view);
        _peers.Advance(view);
        _verification.Advance(HealthInMemory, view);
        if (view.Now >= _member.StoreAt) _member.Flush();
        var relayAt = _leader.Calls.HasWaiting ? _catchUp.BehindSince + _options.RelayAfter : null;
        NextTick = Times.Earliest(
            _leader.NextTick, _catchUp.NextTick, _peers.NextTick, _standings.NextTick, _member.StoreAt, _held.NextTick,
            TakesPart ? _duties.NextTick : null, TakesPart ? _outbox.NextTick : null, relayAt > view.Now ? relayAt : null,
            _image.NextTick, _trim.NextTick);
    }

    private void Heal(in LogView view)
    {
        while (_standings.Found.TryDequeue(out var foreign))
        {
            _output.Effects.Add(new LogEffect.HistoriesDiffer(foreign));
            _catchUp.Restart();
            _peers.Forget(foreign);
            // The round in flight may already have counted that member's vote.
            _leader.StepDown();
        }

        // An operator's salvage would declare the rows complete while an image replaces them.
        if (!_image.IsInstalling) _vote.Advance(view);
        _standings.Advance(view);
        if (_containsAfter is not { } damagedAt) return;

        // If the engine dropped the block before a copy has begun, the member would take the missing rows for deleted ones.
        if (_member.RenewedBy <= damagedAt) return;

        // The same would happen after a power failure, if the store that begins the copy were not on disk yet.
        if (_member.Stores.Completed < _member.RenewedBy) return;
        _containsAfter = null;
        _output.Effects.Add(new LogEffect.DamageContained());
    }

    /// <summary>A member that does not vote cannot lead. It relays its calls if the others are a majority.</summary>
    private void PassCallsOn(in LogView view)
    {
        _leader.StepDown();
        if (!_leader.Calls.HasWaiting) return;
        var others = view.List.ServingCandidates.Remove(_output.Self).Where(view.IsUnsuspected).ToList();
        if (others.Count > view.List.Primaries.Length / 2)
            _leader.Calls.RelayWaiting(HealthyPeer(others[0], view), includeRelayed: false);
        _leader.Calls.FailWaiting(CommandFailure.TooFewPrimaries);
    }

    /// <summary>Returns the member that should run this one's calls, or null if they can run here soon.</summary>
    private NodeId? RelayTarget(in LogView view)
    {
        // A copy can take longer than any deadline, while the other members could serve the calls.
        var wouldCallsWait = _catchUp.IsDamaged || !State.IsComplete || IsSourceFaster(view);
        if (!wouldCallsWait) return null;
        if (_catchUp.Source.IsNone || !view.IsUnsuspected(_catchUp.Source)) return null;
        return HealthyPeer(_catchUp.Source, view);
    }

    /// <summary>Returns the source, unless it is slow and another primary is not.</summary>
    private NodeId HealthyPeer(NodeId source, in LogView view)
    {
        if (view.IsHealthy(source)) return source;
        foreach (var node in view.List.ServingCandidates)
        {
            if (node != _output.Self && view.IsHealthy(node)) return node;
        }
        return source;
    }

    /// <summary>The source may have stalled, and the leader can recover a single batch without it.</summary>
    private bool IsSourceFaster(in LogView view) =>
        _catchUp.IsOverdue(view.Now) && !_catchUp.AwaitsLastBatch && !_catchUp.Source.IsNone && view.IsHealthy(_catchUp.Source);
}
