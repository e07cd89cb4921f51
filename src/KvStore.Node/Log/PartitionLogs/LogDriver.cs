using Akka.Actor;
using Akka.Event;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Clocks;
using KvStore.Node.Decisions;
using KvStore.Node.Disk;
using KvStore.Node.Health;
using KvStore.Node.Images;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Wire;
using LogMessage = KvStore.Core.PartitionLogs.LogMessage;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// This node's member of one partition's log. It passes the messages of a pass to a <see cref="PartitionLog"/>, and then performs
/// the effects. It runs a batch itself only if it has no script and all its rows are cached. Owned by a
/// <see cref="LogShardActor"/>; not thread-safe.
/// <para>Invariants: (1) the log sees no message from a newer ring than this node's, and no event once it is obsolete; (2) a log
/// whose state is unreadable does not vote.</para>
/// </summary>
internal sealed class LogDriver : IHostedPart
{
    /// <summary>
    /// The maximum number of peers' messages that wait for the disk or a newer ring. Their senders repeat them.
    /// </summary>
    private const int MaxHeld = 32;

    /// <summary>The large batches that all logs of a node may hold when one accepts another during a stall.</summary>
    private const int MaxStalledBytes = 20 << 20;

    private static readonly TimeSpan ReopenAfter = TimeSpan.FromSeconds(10);

    private readonly LogShard _shard;
    private readonly HostedAddress _self;
    private readonly PartitionTimers _timers;
    private readonly LogCounter _counter;
    private readonly ReservationWatch _reservations;
    private readonly LogContext _context;
    private readonly PartitionId _partition;
    private readonly PartitionClock _clock;
    private readonly ClientCalls _clients;
    private readonly RelayedCalls _relayed = new();
    private readonly Func<NodeId, bool> _isUnsuspected;
    private readonly Func<NodeId, bool> _isFull;
    private readonly LogRepairs _repairs;
    private readonly Backlog _held;
    private LogDisk _disk = null!;
    private PostponedCalls _postponed = null!;
    private OutboxCourier _courier = null!;
    private LogImages _images = null!;
    private PartitionLog? _log;
    private bool _isInPass;
    private bool _isOpening;
    private bool _isUnreadable;

    /// <summary>The store with which the previous session has replaced the log, until this one has opened.</summary>
    private LogEffect.Store? _replacement;
    private LogView _view;
    private RingEpoch? _sealRequest;
    private ulong _random;
    private long _backlog;

    public LogDriver(LogShard shard, PartitionSlot<LogDriver> slot)
    {
        var context = shard.Context;
        var partition = slot.Partition;
        var requests = context.Requests;
        var scheduler = shard.Scheduler;
        _shard = shard;
        _context = context;
        _partition = partition;
        _self = slot.Address;
        _timers = slot.Timers;
        _held = slot.Postponed;
        _counter = new LogCounter(context, partition, _self, _timers);
        _reservations = new ReservationWatch(_timers, shard.Events.Publish);
        _clock = new PartitionClock(requests.Clock, requests.Current, requests.Peers, partition);
        _clients = new ClientCalls(requests, context.Options.Extension, () => scheduler.MonotonicClock)
        {
            Messages = shard.Messages,
        };
        // Reachability comes from gossip, not from link state, so that a reconnecting link does not fail requests.
        _isUnsuspected = node => node == requests.Self || requests.Reachability.IsUnsuspected(node);
        _isFull = node => requests.Peers.Health.Slow.GetValueOrDefault(node) == SlowReason.DiskFull;
        _repairs = new LogRepairs(shard, partition);
        _random = requests.Self.Low ^ (ulong)scheduler.Now.UtcTicks ^ ((ulong)partition.Value << 48);
        Open();
    }

    public PartitionId Partition => _partition;

    /// <summary>The time at which it needs a <see cref="Tick"/>, or null.</summary>
    public TimeSpan? NextTick => _log?.NextTick;

    /// <summary>Whether it may be waiting for a ring that does not affect its partition.</summary>
    public bool AwaitsRing => _held.Count > 0 || _log is { HasWaitingCalls: true } or { Health: not LogHealth.Intact };

    private NodeId Me => _context.Requests.Self;

    private bool HasReservations => _log is { State.Agenda.HasReservations: true };

    private bool IsMember => _view.List.IsPrimary(Me);

    /// <summary>Discards the log without performing its effects. The clients of its calls time out.</summary>
    public void Stop()
    {
        _log?.Abandon();
        _log = null;
        ReportBacklog();
        _clients.Abandon();
        _images.Drop();
        _courier.ReportSize(0);
        _counter.Reset();
        _context.Requests.LeaderGate.Slots.Release(_held.CountOf<LogRequest>());
    }

    public void Handle(object message, Requester from)
    {
        if (!_isInPass) BeginPass();
        switch (message)
        {
            case PassEnded:
                EndPass();
                break;
            case LogProtocol.LogEnvelope or LogRequest or LogProtocol.InspectKey or ReplicaProtocol.MoveStrongData or ILogCommand:
                OnRequest(message, from.ReplyTo);
                break;
            case StorageProtocol.Committed committed when committed.WriterId == _disk.WriterId:
                for (var count = _disk.OnCommitted(committed.Tag); count > 0; count--) _log?.OnStored(_view);
                break;
            case Tick:
                _log?.OnTick(_view);
                break;
            case LogJob.Done done when done.Job.Disk == _disk:
                OnJobDone(done.Job, done.Failure);
                break;
            case Tagged reply:
                if (_courier.OnReply(reply) is var (delivery, isDone)) _log?.OnDelivered(delivery, isDone, _view);
                else _counter.OnReply(reply);
                break;
            case ExportImage export:
                _images.OnExport(export, _log, _view);
                break;
            case ImageFetchActor.Fetched or ImageFetchActor.Failed when _log is not null:
                Perform();
                _images.OnFetched(from.ReplyTo, (message as ImageFetchActor.Fetched)?.Image, _log, _view);
                break;
            case LogCounter.Due:
                _counter.OnDue();
                break;
            case ReservationWatch.Due:
                _reservations.OnDue(_disk, HasReservations);
                if (!HasReservations) _clients.Parts.Clear();
                break;
            case PostponedCalls.Retry:
                _postponed.OnRetry();
                break;
            case AvailabilityChanged:
                foreach (var call in _relayed.TakeBack(_view).Where(_clients.TryResume)) OnCall(call);
                _log?.OnAvailabilityChanged(_view);
                break;
            case CurrentRing.RingChanged:
                _counter.Update();
                _log?.OnTick(_view);
                ReleaseHeld();
                break;
            case StorageProtocol.Settled settled when settled.WriterId == _disk.WriterId:
                _disk.OnSettled(settled);
                break;
            case StorageProtocol.StorageRestarted or Reopen:
                Close(CommandFailure.Unreachable, erase: false);
                break;
        }
    }

    private void BeginPass()
    {
        _isInPass = true;
        _shard.InPass.Add(this);
        var disk = _context.Disk;
        _view = new LogView(_context.Requests.Ring, _partition, _clock.At(_shard.Time), Mix64.Finish(++_random), _isUnsuspected)
        {
            IsDiskStalled = disk.IsBehind && !disk.IsFull,
            SpareBytes = MaxStalledBytes - _context.Requests.Memory.LogBacklog,
            RowBytes = _counter.RowBytes,
            IsDiskFull = disk.IsFull,
            IsSlow = _context.Requests.IsSlow,
            IsCutOff = _context.Requests.Peers.Health.IsCutOff,
            Distances = _context.Requests.Peers.Distances,
            IsFull = _context.Requests.Peers.Health.Slow.IsEmpty ? null : _isFull,
        };
        if (_log?.IsObsolete(_view) != true) return;
        _log.HandOver(_view);
        Close(CommandFailure.StaleRing, erase: true);
    }

    private void EndPass()
    {
        _isInPass = false;
        // After a rewind, a log has work to do even if it has never had a request.
        if (_log is null && !_isOpening && _view.Ring.Rewinds.Count > 0) CreateIfMissing()?.OnTick(_view);
        Perform();
        ReportBacklog();
        if (HasReservations) _reservations.Schedule();
        if (!_isOpening) _repairs.Report(_log?.Health ?? (_isUnreadable && IsMember ? LogHealth.Abstaining : LogHealth.Intact));
    }

    private void ReportBacklog()
    {
        var held = _log?.HeldBytes ?? 0;
        var backlog = held >= LogBatch.LargeBytes ? held : 0;
        if (backlog != _backlog) _context.Requests.Memory.ChangeLogBacklog(backlog - _backlog);
        _backlog = backlog;
    }

    /// <summary>Begins a session. Its state is read once the writes of earlier sessions have completed.</summary>
    private void Open()
    {
        _disk = new LogDisk(_context, _shard.Storage, _partition, _self);
        _postponed = new PostponedCalls(_timers, call => _log!.OnCall(call, _view));
        _courier = new OutboxCourier(_context, _self, _shard.Messages);
        _images = new LogImages(_shard, _disk, _counter);
        _log = null;
        _isOpening = true;
        _sealRequest = null;
        _disk.Begin();
    }

    private void OnOpened(LogJob.Open opened, RowsUnavailableException? failure)
    {
        _isOpening = false;
        var tally = opened.TakeBack();
        _counter.Reset(tally);
        if (failure is not null && !_isUnreadable && IsMember)
            _shard.Logger.Error(
                failure, "The log of {Partition} cannot be read. This node does not vote on its strong data until it has "
                + "recovered from the other primaries. See kv status", _partition);
        var replacement = _replacement;
        _isUnreadable = failure is not null;
        _replacement = null;
        if (replacement is { State: null } && !_isUnreadable) _repairs.Perform(new LogEffect.DamageContained(), _disk);
        if (replacement is null && failure?.Problem == RowsProblem.Damaged)
        {
            GiveUp(opened.State);
            return;
        }
        if (_isUnreadable) _timers.Start(nameof(Reopen), new Reopen(), ReopenAfter);
        else if (opened.State is { } state)
        {
            _log = NewLog(state, opened.OpenBatch);
            if (_log.IsObsolete(_view)) Close(CommandFailure.StaleRing, erase: true);
            else if (tally.Failure is { } unread) OnUnreadable(evaluation: null, unread);
            else _log.OnTick(_view);
        }
        ReleaseHeld();
    }

    /// <summary>Opens the log again without its vote, or deletes it if the node is no member.</summary>
    private void GiveUp(LogState? readable)
    {
        var replacement = IsMember ? VoteRecovery.Abstention(readable, _view.Ring) : LogEffect.Store.Erasure;
        Close(CommandFailure.Unreachable, erase: false, replacement);
    }

    private void Close(CommandFailure reason, bool erase, LogEffect.Store? replacement = null)
    {
        _log?.Close(reason, erase);
        foreach (var call in _postponed.TakeAll()) _clients.Reply(call, call.Failure(reason));
        foreach (var effect in _log?.Effects ?? [])
        {
            if (effect is LogEffect.Store store) Store(store);
            else if (effect is LogEffect.Reply reply) _clients.Reply(reply.Call, reply.Result);
            else if (effect is LogEffect.Relay relay) Relay(relay);
        }
        if (replacement is not null) Store(replacement);
        _replacement = replacement;
        _courier.ReportSize(0);
        _images.Drop();
        Open();
    }

    private PartitionLog? CreateIfMissing() =>
        _log ??= !_isUnreadable && IsMember ? NewLog(new LogState(_view.Ring.LogsSince), open: null) : null;

    private PartitionLog NewLog(LogState state, LogBatch? open) =>
        new(state, open, _context.Requests.Ballots, _context.Fetches, _context.Options);

    private void OnRequest(object message, IActorRef sender)
    {
        if (_isOpening || (message as LogProtocol.IForLog)?.Epoch > _view.Ring.Epoch)
        {
            var isRepeatedBySender = message is LogProtocol.IForLog or ILogCommand;
            if (!isRepeatedBySender || _held.Count < MaxHeld) _held.Add(message, Requester.Of(sender));
            return;
        }
        // Most partitions of most clusters have no log. One that a move created would only have to be erased.
        if (message is ReplicaProtocol.MoveStrongData move && _log is null && !_isUnreadable && _view.Ring.Rewinds.Count == 0)
        {
            if (IsMember) _context.Announce(new ReplicaProtocol.StrongDataMoved(Me, _partition, move.Epoch));
            return;
        }
        CreateIfMissing();
        switch (message)
        {
            case LogRequest run when _clients.Begin(run) is { } call:
                OnCall(call);
                break;
            case LogProtocol.LogEnvelope envelope when envelope.Epoch >= _view.Ring.LogsSince:
                _log?.OnMessage(envelope.From, envelope.Message, _view);
                break;
            case ReplicaProtocol.MoveStrongData request:
                _sealRequest = request.Epoch;
                _log?.OnSealRequested(request.Epoch, _view);
                break;
            case LogProtocol.InspectKey inspect:
                OnInspect(inspect.Key, sender);
                break;
            case ILogCommand command:
                _repairs.OnCommand(command, sender);
                OnCommand(command);
                break;
        }
    }

    private void OnCommand(ILogCommand command)
    {
        switch (command)
        {
            case LogDamaged damaged when _log is not null: _log.OnDamaged(damaged.AcceptsRisk, _view); break;
            case LogDamaged: GiveUp(readable: null); break;
            case VerifyLog verify when _log is not null: _log.OnVerify(verify.AcceptsRisk, _view); break;
            case VerifyLog: _repairs.Perform(new LogEffect.Verified(IsSound: !IsMember), _disk); break;
        }
    }

    private void OnCall(LogCall call)
    {
        if ((_isUnreadable || _view.IsDiskFull) && call.Origin == CallOrigin.Client && Substitute() is { } other)
            Relay(new LogEffect.Relay(call, other));
        else if (_log is null)
            _clients.Reply(call, call.Failure(_isUnreadable ? CommandFailure.TooFewPrimaries : CommandFailure.StaleRing));
        else if (call.Function.MayStoreValue && _view.LacksSpace())
            _clients.Reply(call, call.Failure(CommandFailure.TooFewPrimaries));
        else _log.OnCall(call, _view);
    }

    private void Relay(LogEffect.Relay relay) => _clients.Relay(relay, _relayed.Add(relay, _view));

    /// <summary>Returns a primary that can lead without this node's vote, or null.</summary>
    private NodeId? Substitute()
    {
        var others = _view.List.ServingCandidates.Where(node => node != Me && _isUnsuspected(node)).ToList();
        var slow = _context.Requests.Peers.Health.Slow;
        if (!_isUnreadable) others.RemoveAll(_isFull.Invoke);
        return others.Count > _view.List.Primaries.Length / 2 ? others.MinBy(slow.ContainsKey) : null;
    }

    private void OnInspect(BucketKey key, IActorRef requester)
    {
        if (_log is null || _view.Ring.Buckets.Find(key.Bucket) is not { IsStrong: true } bucket)
        {
            var refusal = _isUnreadable ? Refusal.Unreadable : Refusal.StaleEpoch;
            requester.Tell(new ReplicaProtocol.ReplicaRefused(Me, refusal, _view.Ring.Epoch));
            return;
        }
        _log.Flush();
        Perform();
        _disk.Run(new LogJob.Inspect(_disk, new BucketRows(bucket), key.Key, requester));
    }

    private void ReleaseHeld() => _held.Release((message, from) => OnRequest(message, from.ReplyTo));

    private void OnJobDone(LogJob job, RowsUnavailableException? failure)
    {
        if (job is LogJob.Open opened) OnOpened(opened, failure);
        else if (job is LogJob.Inspect inspect)
            inspect.Requester.Tell(
                (IWireMessage?)inspect.Reply ?? new ReplicaProtocol.ReplicaRefused(Me, Refusal.Unreadable, _view.Ring.Epoch));
        else if (job is LogJob.Checkpoint checkpoint)
        {
            if (_repairs.OnCheckpoint(checkpoint, failure, _log)) GiveUp(readable: null);
        }
        else if (job is LogJob.Detached detached) OnRead(detached.TakeBack(), failure);
        else if (job is LogJob.Evaluate evaluate) OnEvaluated(evaluate, failure);
        else if (job is LogImages.Install install) _images.OnInstalled(install, failure, _log!, _view);
        else if (failure is not null) OnUnreadable(evaluation: null, failure);
        else if (job is ReservationWatch.Check check) _reservations.OnChecked(check, _view.Ring);
        else if (job is LogJob.Serve serve) Send(serve.To, serve.Reply!);
        else if (job is LogJob.Checksum checksum) _log?.OnChecksum(checksum.Slot, checksum.Result.Hash, _view);
    }

    private void OnEvaluated(LogJob.Evaluate job, RowsUnavailableException? failure)
    {
        var evaluation = job.TakeBack();
        if (failure is null) _log?.OnEvaluated(evaluation, _view);
        else if (job.MayBlock) OnUnreadable(evaluation, failure);
        else _disk.Run(new LogJob.Evaluate(_disk, evaluation));
    }

    private void OnRead(DetachedRead read, RowsUnavailableException? failure)
    {
        _log?.OnRead(read, isDone: failure is null);
        if (failure is not null) OnUnreadable(evaluation: null, failure);
    }

    private void OnUnreadable(BatchEvaluation? evaluation, RowsUnavailableException failure)
    {
        _shard.Logger.Warning(
            "Rows of {Partition} cannot be read: {Reason} Damaged rows are replaced by a copy from another primary", _partition,
            (failure.InnerException ?? failure).Message);
        _log?.OnUnreadable(evaluation, failure.Problem, _view);
    }

    /// <summary>Advances the log, and performs the effects, including those that they cause.</summary>
    private void Perform()
    {
        if (_log is not { } log) return;
        log.Advance(_view);
        for (var i = 0; i < log.Effects.Count; i++)
        {
            Perform(log.Effects[i]);
            // The reply to an import submits calls.
            log.Advance(_view);
        }
        log.Effects.Clear();
        _courier.ReportSize(log.OutboxBytes);
        if (_sealRequest is { } epoch && log.IsSealed(epoch, _view))
        {
            _sealRequest = null;
            _context.Announce(new ReplicaProtocol.StrongDataMoved(Me, _partition, epoch));
        }
    }

    private void Perform(LogEffect effect)
    {
        switch (effect)
        {
            case LogEffect.Send send: Send(send.To, send.Message); break;
            case LogEffect.Store store: Store(store); break;
            case LogEffect.Evaluate evaluate: Evaluate(evaluate.Evaluation); break;
            case LogEffect.Read read: Read(read.Detached); break;
            case LogEffect.Reply reply: OnReply(reply.Call, reply.Result); break;
            case LogEffect.Relay relay: Relay(relay); break;
            case LogEffect.Deliver deliver: _courier.Send(deliver.Delivery); break;
            case LogEffect.Serve serve:
                _disk.Run(new LogJob.Serve(_disk, serve, _context.Served.LimitsFor(serve.To, _context.Options, _view)));
                break;
            case LogEffect.ComputeChecksum checksum: _disk.Run(new LogJob.Checksum(_disk, checksum.Slot)); break;
            case LogEffect.FetchImage or LogEffect.InstallImage or LogEffect.DropImage: _images.Perform(effect, _view); break;
            case LogEffect.Warn warn:
                foreach (var message in warn.Messages) _shard.Logger.Warning("After the loss of nodes: {Finding}", message);
                break;
            case LogEffect.ReviewDecisions review:
                _context.Decisions.Tell(new DecisionsActor.Review(_partition, review.ClosedBefore, review.StoredBefore));
                break;
            case LogEffect.RefreshRing refresh:
                _context.Requests.RingOwner.Tell(new RingCommands.AwaitEpoch(refresh.From, refresh.AtLeast));
                break;
            default: _repairs.Perform(effect, _disk); break;
        }
    }

    /// <summary>Stored rows have been chosen, so every later read returns them.</summary>
    private void Store(LogEffect.Store store)
    {
        _disk.Store(store);
        _counter.OnStore(store);
        if (_context.Requests.Announcements is not { IsInUse: true } announcements) return;
        foreach (var write in store.Changes.OfType<LogChange.WriteRows>().SelectMany(rows => rows.Writes))
        {
            if (write.Kind == RowWriteKind.Put && RowVersion.Of(write.Key, write.Value) is { } state)
                announcements.OnStored(state, _context.Requests.Clock.Now);
        }
    }

    private void OnReply(LogCall call, LogResult result)
    {
        if (result.Answer is Postponed) _postponed.Add(call);
        else _clients.Reply(call, result);
    }

    private void Send(NodeId to, LogMessage message) => _shard.Messages.Tell(
        _context.Requests.Peers.Link(to), new LogProtocol.LogEnvelope(_view.Epoch, _partition, Me, message), sender: null);

    private void Evaluate(BatchEvaluation evaluation)
    {
        try
        {
            if (evaluation.Scans) _disk.Run(new LogJob.Evaluate(_disk, evaluation));
            else if (evaluation.MayRunLong)
                _shard.EvaluatorOf(_partition).Tell(new LogJob.Evaluate(_disk, evaluation) { MayBlock = false });
            else
            {
                evaluation.Run(_disk.Cached);
                _log!.OnEvaluated(evaluation, _view);
            }
        }
        catch (RowsUnavailableException)
        {
            _disk.Run(new LogJob.Evaluate(_disk, evaluation));
        }
    }

    private void Read(DetachedRead read)
    {
        if (!read.Call.Function.Scans && TryReadCached(read)) _log!.OnRead(read, isDone: true);
        else _disk.Run(new LogJob.Detached(_disk, read) { Snapshot = _context.Disk.Store.Snapshot() });
    }

    private bool TryReadCached(DetachedRead read)
    {
        try
        {
            read.Run(_disk.Cached);
            return true;
        }
        catch (RowsUnavailableException)
        {
            return false;
        }
    }

    /// <summary>Makes the log advance, and perform the effects of the pass.</summary>
    public sealed class PassEnded
    {
        public static readonly PassEnded Instance = new();
    }

    public sealed class Tick
    {
        public static readonly Tick Instance = new();
    }

    private sealed class Reopen : ILocalMessage;
}
