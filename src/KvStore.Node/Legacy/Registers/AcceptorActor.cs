using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Core.StrongCalls;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Migration;
using KvStore.Node.Replication;
using KvStore.Wire;

namespace KvStore.Node.Registers;

/// <summary>
/// /user/kv/replicas/a-N: this node's acceptors for the registers of one partition, which an earlier release wrote. They vote so
/// that a partition move can end, and then export the registers to the log. Every vote is synced, regardless of the sync setting.
/// A child of <see cref="ReplicasActor"/>.
/// <para>A restart of this actor or of the storage actor drops the requests in flight without a reply; their proposers start
/// another round.</para>
/// Invariants:
/// (1) Each key handles one message at a time.
/// (2) No reply is sent before the state that it reports is on disk.
/// (3) A fence (a request to reject older ring epochs) is forwarded to the replica only when no request of an older epoch is in
/// flight here. After a restart, the acceptor rejects every epoch before that of the current ring.
/// (4) The acceptor does not vote on a key that it cannot read.
/// (5) Votes from before the key's bucket was created or emptied are ignored. No vote is cast for an epoch before that, or for
/// one newer than this node's ring.
/// (6) At most <see cref="MaxPendingRequests"/> messages are held, and at most <see cref="MaxPendingPerKey"/> for one key.
/// Further messages, and all messages while storage is stalled, are rejected as busy. A vote request that has waited for a round
/// timeout is rejected if one with a higher ballot is queued behind it.
/// (7) From cluster version 4 on, the registers are frozen: the acceptor casts no vote, and only exports them to the log.
/// </summary>
internal sealed class AcceptorActor : ReceiveActor
{
    /// <summary>
    /// The maximum number of pending requests for one key. At one disk sync each, about this many complete within a round
    /// timeout.
    /// </summary>
    public const int MaxPendingPerKey = 256;

    public const int MaxPendingRequests = 4096;

    /// <summary>The wait after which a queued prepare or accept is rejected if one with a higher ballot is behind it.</summary>
    private static readonly TimeSpan RoundTimeout = new RegisterOptions().RoundTimeout;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ReplicaContext _context;
    private readonly PartitionId _partition;
    private readonly IActorRef _replica;
    private readonly Dictionary<BucketKey, Queue<Request>> _inFlight = [];
    private readonly Dictionary<long, (BucketKey Key, IWireMessage Answer)> _storing = [];
    private readonly List<(ReplicaProtocol.FenceReplica Fence, IActorRef Requester)> _fences = [];
    private int _pendingRequests;
    private RingEpoch _servedAt;
    private RegisterReplica? _registers;
    private (long Tag, IActorRef Requester)? _floorWrite;
    private bool _isFloorLost;
    private long _writerId;
    private long _generation;
    private long _lastTag;

    public AcceptorActor(ReplicaContext context, PartitionId partition, IActorRef replica)
    {
        (_context, _partition, _replica, _servedAt) = (context, partition, replica, context.Ring.Epoch);
        Receive<ReplicaProtocol.PrepareRegister>(m => OnRequest(m.Key, new Request(m, m.Epoch, Sender, Now)));
        Receive<ReplicaProtocol.AcceptRegister>(m => OnRequest(m.Key, new Request(m, m.Epoch, Sender, Now)));
        Receive<ReplicaProtocol.ReadRegister>(m => OnRequest(m.Key, new Request(m, m.Epoch, Sender, Now)));
        Receive<LogProtocol.ExportRegisters>(OnExport);
        Receive<ReplicaProtocol.RaiseFloor>(OnRaiseFloor);
        // An earlier release's sweep only frees space, and tolerates a refusal.
        Receive<ReplicaProtocol.ForgetRegister>(_ => RefuseSender(Refusal.NotReady));
        Receive<ReplicaProtocol.DropRegisters>(_ => RefuseSender(Refusal.NotReady));
        Receive<ReplicaProtocol.FenceReplica>(OnFence);
        Receive<StorageProtocol.ReplicaOpened>(OnOpened, m => m.WriterId == _writerId);
        Receive<StorageProtocol.RecordRead>(OnRead, m => m.WriterId == _writerId);
        Receive<StorageProtocol.Committed>(m => OnCommitted(m.Tag), m => m.WriterId == _writerId);
        Receive<StorageProtocol.StorageRestarted>(_ => Open());
        Receive<ReplicaMessages.FollowRing>(_ => DeleteGone());
        Receive<ReplicaMessages.CloseReplica>(_ => OnClose());
    }

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(ReplicaContext context, PartitionId partition, IActorRef replica) =>
        LocalProps.Of(() => new AcceptorActor(context, partition, replica));

    protected override void PreStart() => Open();

    /// <summary>
    /// Resets the acceptor and reloads its metadata under a new writer id, which identifies the storage replies that are still
    /// valid. Pending requests get no reply. The storage actor completes earlier writes before it reloads.
    /// </summary>
    private void Open()
    {
        _writerId = _context.Disk.NextLife();
        _registers = null;
        _inFlight.Clear();
        _pendingRequests = 0;
        _storing.Clear();
        _floorWrite = null;
        _context.Storage.Tell(new StorageProtocol.OpenReplica(Self, _writerId, _partition));
    }

    private void OnOpened(StorageProtocol.ReplicaOpened opened)
    {
        _generation = opened.Generation;
        // A fence that was acknowledged before this actor started is either on disk or implied by the current ring.
        var (stored, inForce) = (opened.Meta?.Fence ?? RingEpoch.None, _context.Ring.Epoch);
        _registers = new RegisterReplica(stored > inForce ? stored : inForce, opened.Floor ?? RegisterFloor.None);
        _isFloorLost = opened.Floor is null;
        PassFencesOn();
    }

    private void OnRequest(BucketKey key, Request request)
    {
        if (_registers is null || request.Epoch > _context.Ring.Epoch)
        {
            Refuse(request, Refusal.NotReady);
            return;
        }
        if (RefuseIfObsolete(key, request, _context.Ring)) return;
        var waiting = _inFlight.GetValueOrDefault(key);
        if (_context.Disk.IsBehind || _pendingRequests >= MaxPendingRequests || waiting?.Count >= MaxPendingPerKey)
        {
            StorageMetrics.CountBusy();
            Refuse(request, Refusal.Busy);
            return;
        }
        if (!_registers.TryEnter(request.Epoch))
        {
            Refuse(request, Refusal.StaleEpoch);
            return;
        }
        _pendingRequests++;
        if (waiting is not null)
        {
            waiting.Enqueue(request);
            return;
        }
        _inFlight.Add(key, new Queue<Request>([request]));
        Read(key);
    }

    private void Read(BucketKey key)
    {
        var record = DataKeys.Register(_partition, key);
        var lookup = _context.Disk.TryReadRecord(record, mayWait: false, out var bytes);
        if (lookup == RecordLookup.NeedsDisk)
            _context.Storage.Tell(new StorageProtocol.ReadRecord(Self, _writerId, _partition, key, record));
        else Handle(key, bytes, lookup == RecordLookup.Done);
    }

    private void OnRead(StorageProtocol.RecordRead read) => Handle(read.Name, read.Bytes, read.IsReadable);

    /// <summary>Handles the oldest request for a key, given the key's stored record.</summary>
    private void Handle(BucketKey key, byte[]? bytes, bool isReadable)
    {
        var request = _inFlight[key].Peek();
        // Check the bucket again. If it was emptied while the request waited, its stored promises are ignored, so an outdated
        // ballot could be accepted.
        var ring = _context.Ring;
        if (RefuseIfObsolete(key, request, ring))
        {
            Next(key);
            return;
        }
        if (!isReadable || RegisterRecords.StateOf(bytes) is not { } stored || NeedsLostFloor(stored))
        {
            _log.Error("In {Partition}, the strong key {Key} cannot be read. This node does not vote on it", _partition, key);
            Refuse(request, Refusal.Unreadable);
            Next(key);
            return;
        }
        stored = stored.Since(ring.Buckets.Find(key.Bucket)!.CreatedAt);
        var reply = request.Ask(_registers!, stored, out var next);
        if (reply is null)
        {
            Refuse(request, Refusal.StaleEpoch);
            Next(key);
            return;
        }
        var answer = new ReplicaProtocol.RegisterAnswered(_context.Self, key, reply);
        if (ReferenceEquals(next, stored))
        {
            request.Requester.Tell(answer);
            Next(key);
            return;
        }
        _storing.Add(++_lastTag, (key, answer));
        // After a rollback, the earlier release would trust the counts that it saved before this vote.
        Store(
        [
            new(DataKeys.Register(_partition, key), WireCodec.EncodeRegister(next)),
            new(DataKeys.RegisterCounts(_partition), Value: null),
        ]);
    }

    /// <summary>A key without a value may have been removed, and then only the floor records its promise.</summary>
    private bool NeedsLostFloor(AcceptorState<RegisterValue> stored) => _isFloorLost && stored.Value is null or { IsBlank: true };

    private void OnRaiseFloor(ReplicaProtocol.RaiseFloor raise)
    {
        if (_registers is null || raise.Epoch > _context.Ring.Epoch) RefuseSender(Refusal.NotReady);
        else if (_isFloorLost) RefuseSender(Refusal.Unreadable);
        else if (_floorWrite is not null || _context.Disk.IsBehind) RefuseSender(Refusal.Busy);
        else
        {
            _registers.OnFloor(raise.Floor);
            _floorWrite = (++_lastTag, Sender);
            Store([new(DataKeys.Floor(_partition), WireCodec.EncodeFloor(_registers.Floor))]);
        }
    }

    private void Store(StorageProtocol.DataWrite[] writes) => _context.Storage.Tell(
        new StorageProtocol.Commit(
            new StorageProtocol.WriteTicket(Self, _writerId, _generation, _lastTag), writes, Synced: true)
        {
            UsesReserve = true,
        });

    /// <summary>
    /// Reads frozen registers. A vote that was cast before they were frozen may still be on its way to the disk, and the
    /// requester then asks again.
    /// </summary>
    private void OnExport(LogProtocol.ExportRegisters export)
    {
        var ring = _context.Ring;
        if (_registers is null || !ring.IsMigrating || _inFlight.Count > 0 || _floorWrite is not null)
            RefuseSender(Refusal.NotReady);
        else if (_isFloorLost) RefuseSender(Refusal.Unreadable);
        else if (!ring.Buckets.Admits(export.Bucket, export.Epoch)) RefuseSender(Refusal.StaleEpoch);
        else _context.Storage.Tell(
            new RegisterExportJob(Sender, _context.Self, export, ring.Buckets.Find(export.Bucket)!, _registers.Floor));
    }

    /// <summary>
    /// Rejects the request and returns true if it predates the creation or emptying of the current bucket, or if it could vote on
    /// a frozen register.
    /// </summary>
    private bool RefuseIfObsolete(BucketKey key, Request request, Ring ring)
    {
        var isInspection = request.Message is ReplicaProtocol.ReadRegister && request.Epoch >= ring.StrongEpochs.Migration
            && ring.IsMigrating;
        if (ring.Buckets.Admits(key.Bucket, request.Epoch) && (ring.Level < ClusterVersion.V4 || isInspection)) return false;
        request.Requester.Tell(new ReplicaProtocol.ReplicaRefused(_context.Self, Refusal.StaleEpoch, ring.Epoch));
        return true;
    }

    private void OnCommitted(long tag)
    {
        if (_floorWrite is { } floor && floor.Tag == tag)
        {
            _floorWrite = null;
            floor.Requester.Tell(new ReplicaProtocol.AcceptorsDone(_context.Self, _partition));
        }
        if (!_storing.Remove(tag, out var stored)) return;
        _inFlight[stored.Key].Peek().Requester.Tell(stored.Answer);
        Next(stored.Key);
    }

    private void Next(BucketKey key)
    {
        var waiting = _inFlight[key];
        Leave(waiting);
        while (IsSuperseded(waiting)) Refuse(Leave(waiting), Refusal.Expired);
        if (waiting.Count == 0) _inFlight.Remove(key);
        PassFencesOn();
        if (waiting.Count > 0) Read(key);
    }

    /// <summary>
    /// Whether the oldest request has waited for a round timeout and a higher ballot is queued. Age alone is not enough: on a
    /// slow disk, the proposer may still be waiting.
    /// </summary>
    private static bool IsSuperseded(Queue<Request> waiting) =>
        waiting.TryPeek(out var oldest) && Now - oldest.At >= RoundTimeout && waiting.Any(later => later.Ballot > oldest.Ballot);

    private Request Leave(Queue<Request> waiting)
    {
        _pendingRequests--;
        var request = waiting.Dequeue();
        _registers!.Leave(request.Epoch);
        return request;
    }

    /// <summary>
    /// Queues a fence. One that is repeated while it is pending gets only one reply.
    /// </summary>
    private void OnFence(ReplicaProtocol.FenceReplica fence)
    {
        if (!_fences.Contains((fence, Sender))) _fences.Add((fence, Sender));
        PassFencesOn();
    }

    private void PassFencesOn()
    {
        if (_registers is null || _fences.Count == 0) return;
        foreach (var (fence, _) in _fences) _registers.OnFence(fence.Epoch);
        foreach (var (fence, requester) in _fences.Where(waiting => _registers.IsDrainedBelow(waiting.Fence.Epoch)))
            _replica.Tell(fence, requester);
        _fences.RemoveAll(waiting => _registers.IsDrainedBelow(waiting.Fence.Epoch));
    }

    private void OnClose()
    {
        Context.Parent.Tell(new ReplicaMessages.ReplicaClosed(_partition));
        Context.Stop(Self);
    }

    /// <summary>
    /// Reclaims the space of dropped buckets. Correctness does not depend on it, because leftover registers are ignored. In a
    /// bucket that was emptied or created again, each register is replaced when it is next written.
    /// </summary>
    private void DeleteGone()
    {
        var ring = _context.Ring;
        var gone = ring.Buckets.GoneSince(_servedAt);
        _servedAt = ring.Epoch;
        if (_registers is null || gone is null || gone.AllButThese) return;
        var dropped = gone.Names.Except(ring.Buckets.Definitions.Select(kept => kept.Name));
        foreach (var bucket in dropped.Where(name => _inFlight.Keys.All(key => key.Bucket != name)))
        {
            var (begin, end) = DataKeys.RegistersOf(_partition, bucket);
            _context.Storage.Tell(new StorageProtocol.Commit(
                new StorageProtocol.WriteTicket(Self, _writerId, _generation, 0),
                [new StorageProtocol.DataWrite(begin, Value: null, end)], Synced: false));
        }
    }

    private void Refuse(Request request, Refusal refusal) => request.Requester.Tell(
        new ReplicaProtocol.ReplicaRefused(_context.Self, refusal, _registers?.Fence ?? RingEpoch.None));

    private void RefuseSender(Refusal refusal) =>
        Sender.Tell(new ReplicaProtocol.ReplicaRefused(_context.Self, refusal, _context.Ring.Epoch));

    /// <summary>A request to an acceptor, with its sender and arrival time.</summary>
    private sealed record Request(IWireMessage Message, RingEpoch Epoch, IActorRef Requester, TimeSpan At)
    {
        /// <summary>Null unless it requests a vote.</summary>
        public Ballot? Ballot =>
            (Message as ReplicaProtocol.PrepareRegister)?.Ballot ?? (Message as ReplicaProtocol.AcceptRegister)?.Ballot;

        public AcceptorReply<RegisterValue>? Ask(
            RegisterReplica registers, AcceptorState<RegisterValue> stored, out AcceptorState<RegisterValue> next)
        {
            next = stored;
            return Message switch
            {
                ReplicaProtocol.PrepareRegister prepare => registers.OnPrepare(Epoch, prepare.Ballot, stored, out next),
                ReplicaProtocol.AcceptRegister accept =>
                    registers.OnAccept(Epoch, accept.Ballot, accept.Value, stored, out next, accept.Next),
                ReplicaProtocol.ReadRegister read => registers.OnRead(Epoch, read.Known, stored),
                _ => throw new UnreachableException(),
            };
        }
    }
}
