using System.Diagnostics;
using Akka.Actor;
using KvStore.Core;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Core.SizeLimits;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Coordination;
using KvStore.Redis.Commands;
using KvStore.Wire;

namespace KvStore.Node.Leaders;

/// <summary>
/// Forms batches from the commands of one partition that this node leads.
/// Commands that are bound to a term go to its <see cref="TermBatchScheduler"/>, and all others to its
/// <see cref="TermlessBatchScheduler"/>.
/// <para>Owned by the <see cref="PartitionLeaders"/> of a coordinator.</para>
/// </summary>
internal sealed class PartitionLeader : IHostedPart
{
    private readonly ILeaderOutput _output;
    private readonly RequestContext _context;
    private readonly PartitionId _partition;
    private readonly PartitionTimers _timers;
    private readonly TermlessBatchScheduler _termless;
    private readonly TermBatchScheduler _inTerm = new();
    private readonly LeaderParts _parts;
    private readonly List<LeaderEffect> _effects = [];
    private readonly Dictionary<(NodeId By, NodeId For), IActorRef> _requesters = [];
    private readonly Func<NodeId, bool> _isReachable;
    private readonly Func<TimeSpan> _clock;
    private Ring? _ring;
    private PreferenceList _preferenceList = null!;
    private ulong _seedCounter;
    private int _closed;

    /// <summary>The slots of its commands.</summary>
    private int _slots;

    public PartitionLeader(RequestContext context, PartitionSlot<PartitionLeader> slot, ILeaderOutput output)
    {
        _context = context;
        _partition = slot.Partition;
        _timers = slot.Timers;
        _output = output;
        Self = slot.Address;
        _isReachable = context.IsRoutable;
        _clock = () => context.Alarms.Now;
        _parts = new LeaderParts(context, output);
        _termless = new TermlessBatchScheduler(context.Self);
    }

    public HostedAddress Self { get; }

    /// <summary>Whether both schedulers have finished their batches after <see cref="Close"/>.</summary>
    public bool IsClosed => _closed >= 2;

    /// <summary>The time of the present event. The owner sets it before each message.</summary>
    public TimeSpan Now { get; set; }

    public void Stop() => ReleaseSlots(_slots);

    /// <inheritdoc cref="PartitionLeaders.TryRun"/>
    public bool TryRun(in LeaderRun run)
    {
        var hasSlot = _context.LeaderGate.Slots.TryTake(run.Request);
        if (!hasSlot) return false;
        _slots++;
        Now = run.Now;
        OnRun(run);
        Perform();
        return true;
    }

    /// <summary>Whether a plain write must wait in its key's queue. Without a free slot, it waits at the replica.</summary>
    public bool DelaysWrite(in QuorumWrite.Write write)
    {
        var key = write.Put.Key;
        var isInUse = write.Mandate is null ? _termless.DelaysWriteOf(key) : _inTerm.DelaysWriteOf(key);
        return isInUse && !_context.LeaderGate.Slots.IsFull;
    }

    public void Handle(object message, Requester from)
    {
        switch (message)
        {
            case QuorumBatch.Ended m:
                OnBatchEnded(m.Take(), m.IsDone, m.ConfirmedAt);
                break;
            case QueuedWrite m:
                OnWrite(m);
                break;
            case ReplicaProtocol.LeadershipRequest m:
                _requesters[(m.From, m.For)] = from.ReplyTo;
                _termless.OnAsked(m.From, m.For, m.Number, m.Unreachable, View(), _effects);
                break;
            case ReplicaProtocol.LeadershipYielded m:
                _termless.OnYielded(m.Node, m.For, m.Number, View(), _effects);
                break;
            case ReplicaProtocol.ReplicaRefused m:
                _termless.OnYieldFailed(m.Node, m.Refusal == Refusal.Unreachable, View(), _effects);
                break;
            case Alarm:
                _termless.OnTick(View(), _effects);
                _inTerm.OnTick(View(), _effects);
                break;
            case Close:
                _termless.OnClose(View(), _effects);
                _inTerm.OnClose(_effects);
                break;
        }
        Perform();
    }

    private void OnRun(in LeaderRun run)
    {
        var request = run.Request;
        if (request.Kind == InvocationKind.Restore && RestoreCodec.TryRead(request.Invocation, out var batch))
        {
            OnRestore(run, batch);
        }
        else if (request.Kind == InvocationKind.TransactionStep)
        {
            OnStep(run);
        }
        else if (request.Kind == InvocationKind.Evict)
        {
            OnEviction(run);
        }
        else if (!ReceivedCommand.TryRead(request, Now, out var command, out var error))
        {
            Refuse(run, error);
        }
        else if (!AreLocal(command, run.Bucket))
        {
            Refuse(run, "The keys of the command are not stored together. Nothing was done.");
        }
        else
        {
            command.ChargeTo(_context.LeaderGate, request, run.Envelope.Ticket);
            command.Use = _context.Sizes.Of(run.Bucket);
            Call(run, command.Keys, new CommandFunction(command, InputsOf(run, CommandSeed.Of(request.Request, ++_seedCounter))));
        }
    }

    private void OnWrite(QueuedWrite queued)
    {
        _context.LeaderGate.Slots.Take();
        _slots++;
        var write = queued.Write;
        if (write.Mandate is null) _termless.OnCall([write.Put.Key], write.Bucket, queued, View(), _effects);
        else _inTerm.OnCall([write.Put.Key], write.Bucket, queued, View(), _effects);
    }

    private void OnRestore(in LeaderRun run, RestoreBatch batch)
    {
        var request = run.Request;
        if (ReceivedRestoreBatch.Refusal(batch, request, _context) is { } refusal) Refuse(run, refusal);
        else if (_context.Sizes.Of(run.Bucket)?.OnWrite(request.Key.Key, request.Invocation.Length) is { } full
            && !request.IsRepeat && run.EarlierAttempts is null)
            Refuse(run, BadRequestCodec.Full(full));
        else Call(run, [.. batch.Keys.Select(key => request.Key with { Key = key.Key })], batch);
    }

    private void OnEviction(in LeaderRun run)
    {
        var bucket = run.Bucket;
        if (Eviction.Decode(run.Request.Invocation) is { } eviction
            && eviction.MayRun(bucket, _context.Ring, _partition, hasTerm: run.Mandate is not null))
            Call(run, [.. eviction.Victims.Select(victim => new BucketKey(bucket.Name, victim.Key))], eviction);
        else Refuse(run, "The leader has no term, or the bucket has just changed. Nothing was evicted.");
    }

    private void OnStep(in LeaderRun run)
    {
        var step = TransactionStep.Decode(run.Request.Invocation);
        if (step is { IsWait: true }) Call(run, [run.Request.Key], new AwaitStep(isWrite: step.Kind == StepKind.AwaitWrite));
        else if (step is null || !TryCallPart(run, step))
            Refuse(run, "The transaction is damaged, or its bucket has just changed. Nothing was done.");
    }

    private bool TryCallPart(in LeaderRun run, TransactionStep step)
    {
        var isRepeat = run.Request.IsRepeat || run.EarlierAttempts is not null;
        if (step.Kind == StepKind.Finish) Finish(run, step, isRepeat);
        else if (step.BucketEpoch != run.Bucket.CreatedAt) Reply(run, StepOutcome.Aborted);
        // The earlier attempt may be on a minority, and its keys may have changed since.
        else if (isRepeat && step.Kind != StepKind.Read) Reply(run, StepOutcome.ReplyLost);
        else if (PartOf(run, step) is not { } commands) return false;
        else Call(run, new PartStep(step, commands.Keys, commands) { IsHeldHere = _parts.Holds(step.Transaction) });
        return true;
    }

    private void Finish(in LeaderRun run, TransactionStep step, bool isRepeat)
    {
        var isCommitted = _parts.TryCommitById(step, run.Bucket);
        if (!isCommitted)
        {
            Call(run, _parts.Finish(step, run.Request.Key, isRepeat));
            return;
        }

        Reply(run, StepOutcome.Released);
        var record = PartKeys.RecordOf(step.Transaction);
        if (run.Mandate is null) _termless.OnPartEnded(record, View(), _effects);
        else _inTerm.OnPartEnded(record, View(), _effects);
    }

    /// <summary>Returns null if the commands are invalid.</summary>
    private CommandFunction? PartOf(in LeaderRun run, TransactionStep step)
    {
        if (!ReceivedCommand.TryRead(run.Request.Key, step.Commands, run.Deadline, out var command, out _)
            || !AreLocal(command, run.Bucket))
            return null;
        command.ChargeTo(_context.LeaderGate, run.Request, run.Envelope.Ticket);
        command.Use = _context.Sizes.Of(run.Bucket);

        // Every evaluation of the part uses the same random number.
        return new CommandFunction(command, InputsOf(run, CommandSeed.Of(step.Transaction, (ulong)_partition.Value)));
    }

    /// <summary>Whether all keys of a command are in this partition.</summary>
    private bool AreLocal(ReceivedCommand command, BucketDefinition bucket)
    {
        foreach (var key in command.Keys.AsSpan(1))
        {
            if (!bucket.KeepsTogether(command.Keys[0].Key, key.Key)
                && _context.Ring.PartitionOf(bucket.TokenOf(key.Key)) != _partition)
                return false;
        }
        return true;
    }

    private CommandContext InputsOf(in LeaderRun run, ulong seed) => new(Now: 0, seed, _context.MaxValueBytes, _clock)
    {
        Cursors = _context.Cursors,
        Placement = run.Bucket.Placement,
        ReceiversOf = _context.ReceiversOf,
        ReservesSentinelChannels = _context.ReservesSentinelChannels(),
        RecordsChanges = _context.WantsChanges(run.Bucket.Name),
        IsolatedWriter = run.Mandate is null ? IsolatedWriters.NumberOf(_context.Self, _context.Ring, run.Bucket.Quorum) : 0,
        IsCutOff = IsCutOff(run),
    };

    /// <summary>Where leaders are elected, a command runs without a term only if no majority is reachable.</summary>
    private bool IsCutOff(in LeaderRun run)
    {
        if (run.Mandate is not null) return false;
        var ring = _context.Ring;
        return Mandate.IsRequired(ring, ring.PreferenceList(_partition, ring.Replicas), run.Bucket.Quorum);
    }

    private void Call(in LeaderRun run, PartStep step) => Call(run, step.Keys, step);

    private void Call(in LeaderRun run, BucketKey[] keys, IKeyFunction function)
    {
        var view = View();
        var isCutOff = IsCutOff(run);

        // The other side of a network partition may have an elected leader, which would take the same lock or element.
        if (isCutOff && MajorityRule.AppliesTo(function, run.Bucket))
        {
            Refuse(run, BadRequestCodec.Temporary(MajorityRule.Refusal(run.Bucket)));
            return;
        }

        var request = run.Request;
        var call = new LeaderCall(run.Envelope, function, run.Deadline)
        {
            IsRepeat = (request.IsRepeat || run.EarlierAttempts is not null) && function is not PartStep,
            // EarlierAttempts lists only the router's attempts. If the client has also retried, its earlier attempts are not
            // listed, so the leader cannot prove that the command had no effect.
            EarlierAttempts = request.IsRepeat || function is PartStep ? null : run.EarlierAttempts,
            Mandate = run.Mandate,
            IsCutOff = isCutOff,
            StartBy = request.StartBy ?? run.Deadline,
            Settled = request.Settled,
            CommittedEffects = function is PartStep { Finishes: true } finish ? _parts.EffectsOf(finish.Step) : null,
        };
        if (run.Mandate is null) _termless.OnCall(keys, run.Bucket, call, view, _effects);
        else _inTerm.OnCall(keys, run.Bucket, call, view, _effects);
    }

    private void OnBatchEnded(CommandBatch batch, bool isDone, TimeSpan? confirmedAt)
    {
        var ended = 0;
        for (var i = 0; i < batch.Calls.Count; i++) ended += isDone && batch.Calls[i].Postponement is not null ? 0 : 1;
        ReleaseSlots(ended);
        if (isDone && ended > 0 && batch.Part is { } part) OnPartDone(part, (LeaderCall)batch.Calls[0]);
        for (var i = 0; i < batch.Calls.Count; i++)
        {
            // A batch that has timed out may still be running at the replica.
            var command = CommandFunction.CommandOf(batch.Calls[i].Function);
            if (isDone) command?.ReleaseMemory();
            else command?.Abandon();
        }
        if (batch.Mandate is null) _termless.OnBatchEnded(batch, isDone, confirmedAt, View(), _effects);
        else _inTerm.OnBatchEnded(batch, isDone, confirmedAt, View(), _effects);
    }

    /// <summary>If the batch replied, the transaction's next step could arrive before this one is recorded.</summary>
    private void OnPartDone(PartStep part, LeaderCall call)
    {
        _parts.OnDone(part, Now);
        call.Client.Tell(call.Reply());
    }

    private void Reply(in LeaderRun run, StepOutcome outcome)
    {
        ReleaseSlots(1);
        run.Envelope.Reply(
            new ClientProtocol.CommandDone(
                run.Request.Request, RequestResult.Done, CommandFailure.None, StepResult.Encode(outcome)));
    }

    private void Refuse(in LeaderRun run, string error)
    {
        ReleaseSlots(1);
        run.Envelope.Reply(new ClientProtocol.BadRequest(run.Request.Request, error));
    }

    private void ReleaseSlots(int count)
    {
        _slots -= count;
        Invariant.Check(_slots >= 0, "the slot of a command is released once");
        _context.LeaderGate.Slots.Release(count);
    }

    private LeaderView View()
    {
        if (_context.Ring is var ring && ring != _ring)
        {
            _ring = ring;
            _preferenceList = ring.PreferenceList(_partition, ring.Replicas);
        }
        var reachabilityVersion = _context.Reachability.Opinion.Version << 32;
        foreach (var primary in _preferenceList.OldPrimaries) reachabilityVersion += (uint)_context.Peers.ChangesOf(primary);
        return new LeaderView(_preferenceList, reachabilityVersion, _isReachable, Now);
    }

    /// <summary>
    /// Starts a batch, unless its bucket was dropped or emptied meanwhile: its commands must not change the new contents.
    /// Also refuses a batch without a term once a majority is reachable again, because it would compete with the elected leader.
    /// </summary>
    private void Begin(CommandBatch commandBatch, bool reads)
    {
        var needsTerm = commandBatch.Mandate is null && Mandate.IsRequired(_ring!, _preferenceList, commandBatch.Bucket.Quorum)
            && (commandBatch.Part is not null || commandBatch.NeedsMajority
                || new PartitionView(_preferenceList, _isReachable, _context.IsSlow, Now).ReachesMajority);
        if (!needsTerm && _ring!.Buckets.Find(commandBatch.Bucket.Name)?.CreatedAt == commandBatch.Bucket.CreatedAt)
        {
            var preferenceList = _ring.PreferenceList(_partition, commandBatch.Bucket.Quorum.N);
            var quorum = QuorumOf(commandBatch, preferenceList);
            _output.AddCommands(new QuorumBatch(preferenceList, commandBatch, reads, quorum, Self));
            return;
        }
        foreach (var call in commandBatch.Calls) ((LeaderCall)call).Tell(RequestResult.NotDone, CommandFailure.StaleRing);
        OnBatchEnded(commandBatch, isDone: false, confirmedAt: null);
    }

    /// <summary>
    /// Returns a batch's quorum. In a term, R is raised to a majority: only a majority is sure to include a primary that has
    /// promised any newer term.
    /// </summary>
    private Quorum QuorumOf(CommandBatch batch, PreferenceList list)
    {
        if (batch.Part is not null) return batch.Bucket.Quorum.ForPreparedPart(list.Primaries.Count(_isReachable));
        var quorum = TermlessBatchScheduler.QuorumOf(batch.Bucket, Now - _context.StartedAt);
        if (batch.Mandate is null) return quorum;
        return batch.NeedsMajority ? MajorityRule.ForWrite(quorum.ReadingMajority) : quorum.ReadingMajority;
    }

    private void Perform()
    {
        for (var i = 0; i < _effects.Count; i++) Perform(_effects[i]);
        _effects.Clear();
    }

    private void Perform(LeaderEffect effect)
    {
        switch (effect)
        {
            case LeaderEffect.Begin begin:
                Begin(begin.Batch, begin.Reads);
                break;
            case LeaderEffect.StartWrite write:
                ReleaseSlots(1);
                ((QueuedWrite)write.Call).Start(_output, Now);
                break;
            case LeaderEffect.Refuse refuse:
                ReleaseSlots(1);
                ((LeaderCall)refuse.Call).Tell(RequestResult.NotDone, refuse.Failure);
                break;
            case LeaderEffect.RequestYield ask:
                _context.Peers.Link(ask.Node).Tell(
                    new ReplicaProtocol.LeadershipRequest(
                        _preferenceList.Epoch, _partition, _context.Self, ask.For, ask.Number, ask.Unreachable),
                    Self);
                break;
            case LeaderEffect.Yield yield:
                if (_requesters.Remove((yield.Node, yield.For), out var requester))
                    requester.Tell(new ReplicaProtocol.LeadershipYielded(_context.Self, _partition, yield.For, yield.Number));
                break;
            case LeaderEffect.StartTimer timer:
                if (timer.KeepsRunningTimer && _timers.HasAlarm) break;
                _timers.SetAlarm(_context.Alarms, timer.After);
                break;
            case LeaderEffect.Closed:
                _closed++;
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Makes the leader refuse its waiting commands, and finish the batches in flight.</summary>
    public sealed class Close
    {
        public static readonly Close Instance = new();
    }
}
