using Akka.Actor;
using KvStore.Core;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.RollingUpgrade;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Announcements;
using KvStore.Node.Calls;
using KvStore.Node.Hints;
using KvStore.Node.Leaders;
using KvStore.Node.Overload;
using KvStore.Node.Replication;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Runs one batch: reads from R primaries if necessary (<see cref="CommandReadPhase"/>), has the local replica run the commands,
/// replicates the change, and replies to all callers after W acknowledgments.
/// <para>Where it may, it skips the read and sends a <see cref="ConditionalChange"/>. It reads and runs the commands again only
/// if that write ends as not done, which means that no node stores it.</para>
/// <para>It notifies its leader when the outcome is known and the local replica has stored the change. It finishes when every
/// primary has the change or a hint.</para>
/// </summary>
internal sealed class QuorumBatch : WriteDriver
{
    private readonly IActorRef _leader;
    private readonly bool _reads;
    private BatchOwnership _batch;
    private CommandReadPhase? _read;
    private LargeReads? _memory;

    /// <summary>The charges that last until every primary has the change, so that the slowest gathers no backlog.</summary>
    private List<LeaderTicket>? _charges;

    /// <summary>The part that the batch has prepared, once a quorum has it; otherwise null.</summary>
    private PartReceipt? _receipt;

    /// <summary>The notification of the leader, while it waits for the local replica.</summary>
    private Ended? _ended;
    private TimeSpan? _confirmedAt;
    private TimeSpan _sentAt;
    private bool _hasReplied;
    private bool _runsAgain;
    private bool _changesNothing;
    private bool _isReplicaBusy;
    private bool _hasReadSloppily;

    public QuorumBatch(PreferenceList preferenceList, CommandBatch batch, bool reads, Quorum quorum, IActorRef leader)
        : base(preferenceList, quorum)
    {
        _batch = new BatchOwnership(batch);
        _reads = reads;
        _leader = leader;
    }

    protected override Mandate? Mandate => _batch.Mandate;

    protected override BucketDefinition Bucket => _batch.Bucket;

    protected override TimeSpan Deadline => Now + Remaining;

    protected override bool PrimariesFirst => true;

    protected override bool OnlyReads => _batch.OnlyReads;

    private bool NeedsMajority => Mandate is not null && _batch.Owned.NeedsMajority;

    private TimeSpan Remaining =>
        _batch.Deadline - Now is var left && left > TimeSpan.FromMilliseconds(1) ? left : TimeSpan.FromMilliseconds(1);

    public override void OnStart()
    {
        // Only a conditional change can leave out a value that it keeps, so a large one is checked even after a recent read.
        var hasLargeValue = _batch.Owned.Keys is [var only] && Node.Memory.LargeValues.SizeOf(only.Name) > 0;
        var wantsCheck = _reads || hasLargeValue;
        if (wantsCheck && ConditionalChange.MaySkipRead(_batch.Owned, PreferenceList, Owner.IsHealthy(PreferenceList)))
            _batch.Owned.SkipRead();
        if (_reads && !_batch.IsConditional) Read();
        else Write();
    }

    public override void OnEnded()
    {
        _read?.Stop();
        _memory?.Release();
        _charges?.ForEach(static charge => charge.Release());
        if (IsOnAllPrimaries) _receipt?.Holders = PreferenceList;
        base.OnEnded();
        // After a failure the callers time out, and the leader continues with the next batch.
        if (!_hasReplied) _ended = _batch.HandToLeader(isDone: false, confirmedAt: null);
        if (_ended is not null) _leader.Tell(_ended);
    }

    public override void OnMessage(object message)
    {
        if (_batch.IsLent && ReturnsBatch(message)) _batch.OnReplicaReplied();
        if (EndsLocalCall(message))
        {
            _isReplicaBusy = false;
            NotifyLeader();
        }
        switch (message)
        {
            case Tagged { Tag: >= 0 } tagged:
                // A primary may reply after the read quorum was reached.
                if (_read is null) break;
                _read.OnMessage(tagged);
                ContinueRead(_read);
                break;
            case ReplicaProtocol.ReplicaRefused { Refusal: Refusal.ConditionFailed } refused when refused.Node == Node.Self:
                RunAgain();
                break;
            case ReplicaMessages.ReplicaMinted { Proposal: null } when _batch.IsConditional:
                throw new InvariantViolationException("A conditional change was stored before another primary accepted it.");
            case ReplicaMessages.ReplicaMinted when _batch.States.IsEmpty:
                OnUnchanged();
                break;
            case ReplicaProtocol.ReplicaStored when _changesNothing:
                // The replica's final message for a batch that changes nothing.
                if (_hasReplied) IsFinished = true;
                break;
            default:
                base.OnMessage(message);
                break;
        }
    }

    protected override object MintOf(RingEpoch epoch, NodeId? fallbackFor)
    {
        _isReplicaBusy = true;
        return _batch.Lend(epoch, PreferenceList.Partition);
    }

    protected override ReplicaProtocol.StoreReplica StoreOf(RingEpoch epoch, SiblingSet written, NodeId? fallbackFor)
    {
        // One acceptance decides. After it, every node gets an ordinary merge.
        var (states, clocks) =
            _batch.IsConditional && !IsAccepted ? _batch.ToConditionalChange() : new ConditionalChange(_batch.States, []);
        var mayOmitValue = clocks.Length == 1 && fallbackFor is null && Version7.OmitsKeptValues(Node.Ring.Level);
        var withoutValue = mayOmitValue ? KeptValue.Omit(states[0].Set, clocks[0]) : null;
        return new(epoch, PreferenceList.Partition, states[0].Key, withoutValue ?? states[0].Set, fallbackFor, Remaining)
        {
            LacksValue = withoutValue is not null,
            Answers = _batch.Answers,
            Others = states[1..],
            ReadClocks = clocks,
            OnlyRemoves = !_batch.MayStoreValue,
            Term = TermOf(fallbackFor),
        };
    }

    protected override void KeepHint(NodeId primary, SiblingSet written)
    {
        foreach (var (key, set) in _batch.States.Where(static state => !PartKeys.IsRecord(state.Key)))
            Node.Hints.Tell(new HintActor.KeepHint(primary, PreferenceList.Partition, key, set.ValueBytes()));
    }

    protected override void Reply(in PutOutcome outcome)
    {
        // A batch that changes nothing replies before its write ends.
        if (_hasReplied) return;
        _runsAgain = _batch.IsConditional && outcome.Result == RequestResult.NotDone;
        if (_runsAgain) return;
        var batch = _batch.OwnedOrWithoutResults();
        if (!batch.IsInvisible) Node.Announcements.OnBatch(batch, outcome, PreferenceList);
        var quorum = Quorum.Among(PreferenceList.Primaries.Length);
        if (outcome.Result != RequestResult.Done)
            Fail(batch.OnlySpreads ? RequestResult.NotDone : outcome.Result, FailureOf(outcome));
        else if (batch.IsUnconfirmed(outcome.Tally.Primaries, quorum.N)) Fail(RequestResult.NotDone, CommandFailure.Unreachable);
        else Succeed(outcome.Tally.Primaries >= quorum.R ? _sentAt : null);
    }

    protected override void OnWriteEnded()
    {
        if (_runsAgain) RunAgain();
        else IsFinished = true;
    }

    private bool ReturnsBatch(object message) => message switch
    {
        ReplicaMessages.ReplicaMinted => true,
        ReplicaProtocol.ReplicaRefused refused => refused.Node == Node.Self,
        _ => false,
    };

    private bool EndsLocalCall(object message) => message switch
    {
        ReplicaProtocol.ReplicaStored stored => stored.Node == Node.Self,
        ReplicaProtocol.ReplicaRefused refused => refused.Node == Node.Self,
        _ => false,
    };

    /// <summary>Replies to a batch that has changed nothing, once its term, if it has one, is known to be current.</summary>
    private void OnUnchanged()
    {
        _changesNothing = true;
        if (Mandate is null || _reads || _batch.IsVoid) Succeed(_confirmedAt);
        else CheckTerm(OnTermChecked);
    }

    private void OnTermChecked(bool isCurrent)
    {
        if (isCurrent) Succeed(confirmedAt: null);
        else Fail(RequestResult.NotDone, CommandFailure.Unreachable);
        if (!_isReplicaBusy) IsFinished = true;
    }

    private void RunAgain()
    {
        _runsAgain = false;
        ResetWrite();
        _batch.Owned.RequireRead();
        Read();
    }

    private void Read()
    {
        _confirmedAt = Now;
        _memory ??= LargeReads.Of(_batch.Owned, Node.LeaderGate);
        var quorum = NeedsMajority ? MajorityRule.ForRead(Quorum, PreferenceList.Primaries.Count(Node.IsRoutable)) : Quorum;
        _read = new CommandReadPhase(Node, PreferenceList, quorum, _batch.Owned, Self, Owner.Outbox, _memory);
        ContinueRead(_read);
    }

    private void ContinueRead(CommandReadPhase read)
    {
        if (Mandate is { IsRevoked: true })
        {
            Abort(CommandFailure.Unreachable);
            return;
        }
        read.StartMore(Remaining);
        if (read.Outcome is not { } outcome) return;
        read.Stop();
        PreferenceList = read.PreferenceList;
        _read = null;
        _hasReadSloppily = read.IsSloppy;
        if (outcome == CommandFailure.None) Write();
        else if (_memory is { Missing: > 0 }) RefuseForMemory(_memory);
        else Abort(FailureOfRead(outcome));
    }

    /// <summary>Has the origin retry a batch whose read has found no majority, if another attempt can end differently.</summary>
    private CommandFailure FailureOfRead(CommandFailure failure)
    {
        if (failure != CommandFailure.TooFewPrimaries || !NeedsMajority) return failure;
        // The origin waits for links to reconnect, and then gives up the term.
        var isCutOff = !new PartitionView(PreferenceList, Node.IsRoutable, Node.IsSlow, Now).ReachesMajority;
        // Such a call would have succeeded in a batch of its own.
        var hasAvailableCall = _batch.Owned.Calls.Any(static call => !call.Function.NeedsMajority);
        return isCutOff || hasAvailableCall ? CommandFailure.Unreachable : failure;
    }

    private void RefuseForMemory(LargeReads memory)
    {
        foreach (var call in _batch.Owned.Calls) ((LeaderCall)call).RefuseForMemory(memory.Missing);
        OnReplied(RequestResult.NotDone, confirmedAt: null);
        IsFinished = true;
    }

    private void Write()
    {
        // The read phase may have seen a ring in which this node, which is leaving, is not responsible for the keys.
        if (Mandate?.IsValidFor(PreferenceList) == false
            || (!PreferenceList.IsPrimary(Node.Self) && !PreferenceList.Fallbacks.Contains(Node.Self)))
        {
            Abort(CommandFailure.StaleRing);
            return;
        }
        _sentAt = Now;
        _batch.Owned.HasSites = PreferenceList.HasSites;
        StartWrite();
    }

    private CommandFailure FailureOf(in PutOutcome outcome) => outcome.Refusal switch
    {
        Refusal.TooLarge => CommandFailure.TooLarge,
        Refusal.StaleEpoch => CommandFailure.StaleRing,
        Refusal.NotReady or Refusal.Busy when outcome.Result == RequestResult.NotDone => CommandFailure.Unreachable,
        Refusal.Unreachable when Mandate is not null => CommandFailure.Unreachable,
        _ => CommandFailure.TooFewPrimaries,
    };

    /// <summary>Ends a batch whose write has not started.</summary>
    private void Abort(CommandFailure failure)
    {
        Fail(RequestResult.NotDone, failure);
        IsFinished = true;
    }

    /// <summary>
    /// Sends each caller the result of its command. The leader queues the postponed calls again, and replies to a part's step.
    /// </summary>
    private void Succeed(TimeSpan? confirmedAt)
    {
        if (_hasReplied) return;
        var batch = _batch.Owned;
        batch.OnAcknowledged();
        _receipt = batch.Part?.Receipt;
        for (var i = 0; i < batch.Calls.Count; i++)
        {
            if (batch.Calls[i] is not LeaderCall { Postponement: null } call) continue;
            if (call.TakeEffects() is { } effects) Node.OnAcknowledged(batch.Bucket.Name, effects);
            if (!_changesNothing && CommandFunction.CommandOf(call.Function)?.TakeLargeWrite() is { } charge)
                (_charges ??= []).Add(charge);
            if (batch.Part is null) Owner.Outbox.Tell(call.Client, call.Reply(), Owner.Self.Host);
        }

        // A sloppy read may have missed a write, so the next batch, which may need the majority, must not skip its own.
        OnReplied(RequestResult.Done, _hasReadSloppily && Mandate is not null ? null : confirmedAt);
    }

    private void Fail(RequestResult result, CommandFailure failure)
    {
        if (_hasReplied) return;
        var batch = _batch.OwnedOrWithoutResults();
        foreach (var call in batch.Calls)
        {
            var isPostponed = !_batch.IsLent && call.Postponement is not null;

            // A command that has timed out while the replica was loading its value has a known outcome. After other failures,
            // its id is used again, and the withdrawn command's cached reply could be taken for that attempt's.
            var hasNotRun = isPostponed
                || (failure == CommandFailure.TooFewPrimaries
                    && call is { IsRepeat: false, Function: CommandFunction command } && command.Received.TryWithdraw());
            ((LeaderCall)call).Tell(hasNotRun ? RequestResult.NotDone : result, batch.FailureOf(call, failure));
        }
        OnReplied(result, confirmedAt: null);
    }

    private void OnReplied(RequestResult result, TimeSpan? confirmedAt)
    {
        _hasReplied = true;
        _memory?.Release();
        Owner.OnCommandsReplied(result);
        var isDone = result == RequestResult.Done;

        // The next batch on these keys could not run before the local store ends. In the leader's queue, its commands are joined
        // by those that arrive meanwhile. The step of a transaction cannot wait, because the leader sends its reply.
        var awaitsStore = isDone && _isReplicaBusy && !_changesNothing && _batch.Owned.Part is null;
        _ended = _batch.HandToLeader(isDone, confirmedAt);
        if (!awaitsStore) NotifyLeader();
    }

    private void NotifyLeader()
    {
        if (_ended is null) return;
        Owner.Outbox.Tell(_leader, _ended, sender: null);
        _ended = null;
    }

    /// <summary>To the leader: the outcome is known, and the next batch on these keys may start.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="isDone">Whether its change, if any, was acknowledged.</param>
    /// <param name="confirmedAt">The time at which it sent its quorum read, or a write that R primaries acknowledged; otherwise
    /// null. The local replica was current then, so the leader may skip the quorum read of these keys for a short time.</param>
    internal sealed class Ended(CommandBatch batch, bool isDone, TimeSpan? confirmedAt) : Handover<CommandBatch>(batch)
    {
        public bool IsDone => isDone;

        public TimeSpan? ConfirmedAt => confirmedAt;
    }
}
