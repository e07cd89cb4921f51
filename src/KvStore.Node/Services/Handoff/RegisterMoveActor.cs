using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Registers;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Disk;
using KvStore.Node.Registers;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>
/// Rewrites, unchanged, every strong key that this old primary holds of a moving partition, so that a majority of the new
/// primaries has it before they vote alone. It runs one operation for each key, with limited concurrency, and retries those that
/// reach no majority. It then announces completion to all members, and repeats that on request until the partition's next phase.
/// A child of the handoff actor. A restart repeats all the work, which is harmless.
/// <para>Invariants: (1) the keys are listed after this node's acceptors have fenced the epoch and drained older requests; later
/// writes reach the old and new primaries anyway; (2) each operation uses a ring of that epoch or later; (3) if a key is
/// unreadable, this node announces nothing, and the move depends on the other primaries; (4) a majority of the new primaries also
/// receives this node's floor.</para>
/// </summary>
internal sealed class RegisterMoveActor : ReceiveActor, IWithTimers
{
    private const int MaxInFlight = 16;
    private const int MaxListed = 512;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HandoffContext _context;
    private readonly PartitionId _partition;
    private readonly RingEpoch _epoch;
    private readonly Queue<BucketKey> _waiting = new();
    private readonly Dictionary<RequestId, BucketKey> _inFlight = [];
    private readonly HashSet<NodeId> _haveFloor = [];
    private RegisterFloor _floor;
    private bool _isFloorStored;
    private BucketKey? _after;
    private bool _isFenced;
    private bool _isListed;
    private ulong _requests;

    public RegisterMoveActor(HandoffContext context, ReplicaProtocol.MoveStrongData ask)
    {
        (_context, _partition, _epoch) = (context, ask.Partition, ask.Epoch);
        Receive<ReplicaProtocol.MoveStrongData>(_ => OnAsked());
        Receive<ReplicaProtocol.ReplicaFenced>(_ => OnFenced());
        Receive<ReplicaProtocol.ReplicaRefused>(_ => { }); // retried on the move coordinator's next request
        Receive<RegisterRewriteActor.RewriteDone>(OnDone);
        Receive<ReplicaProtocol.AcceptorsDone>(done => OnFloorStored(done.Node));
        Receive<FloorAgain>(_ => SendFloor());
        Receive<Again>(again => OnAgain(again.Request));
        Receive<RequestEnded>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private ImmutableArray<NodeId> NewPrimaries =>
        _context.Ring.Value!.PreferenceList(_partition, _context.Ring.Value.Replicas).NewPrimaries;

    private bool IsDone => _isFloorStored && _isListed && _waiting.Count == 0 && _inFlight.Count == 0;

    public static Props Props(HandoffContext context, ReplicaProtocol.MoveStrongData ask) =>
        LocalProps.Of(() => new RegisterMoveActor(context, ask)).WithDispatcher(StorageSettings.ScanDispatcher);

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;

    private void OnAsked()
    {
        if (!_isFenced) _context.Replicas.Tell(new ReplicaProtocol.FenceReplica(_epoch, _partition));
        else if (IsDone) Announce();
    }

    private void OnFenced()
    {
        if (_isFenced) return;
        _isFenced = true;
        if (RegisterRecords.FloorOf(_context.Disk, _partition) is not { } floor)
        {
            _log.Error(
                "The record of removed strong keys in partition {Partition} cannot be read. "
                + "The move depends on the other primaries",
                _partition);
            Context.Stop(Self);
            return;
        }
        (_floor, _isFloorStored) = (floor, floor == RegisterFloor.None);
        SendFloor();
        Continue();
    }

    private void SendFloor()
    {
        if (_isFloorStored) return;
        foreach (var primary in NewPrimaries.Except(_haveFloor))
            (primary == _context.Self ? _context.Replicas : _context.NodeOf(primary))
                .Tell(new ReplicaProtocol.RaiseFloor(_epoch, _partition, _floor));
        Timers.StartSingleTimer(FloorAgain.Instance, FloorAgain.Instance, Pause);
    }

    private void OnFloorStored(NodeId primary)
    {
        if (_isFloorStored || !_haveFloor.Add(primary)) return;
        _isFloorStored = Electorate.Of(NewPrimaries).IsMajority(_haveFloor);
        if (IsDone) Announce();
    }

    private void Continue()
    {
        while (_inFlight.Count < MaxInFlight && (_waiting.Count > 0 || !_isListed))
        {
            if (_waiting.Count == 0 && !TryList()) return;
            if (_waiting.TryDequeue(out var key)) Begin(key);
        }
        if (IsDone) Announce();
    }

    private void Begin(BucketKey key)
    {
        var ring = _context.Ring.Value!;
        // The leftovers of a dropped bucket are not moved.
        if (ring.Buckets.Find(key.Bucket) is not { IsStrong: true } bucket) return;
        var request = new RequestId(0, ++_requests);
        _inFlight.Add(request, key);
        var operation = new RegisterRewriteActor.Rewrite(request, key, Budget);
        Context.ActorOf(_context.OperationOn(ring.PreferenceList(_partition, bucket.Quorum.N), operation, Self));
    }

    private void OnDone(RegisterRewriteActor.RewriteDone done)
    {
        if (done.Result != RequestResult.Done)
        {
            // The key keeps its slot until the retry.
            Timers.StartSingleTimer(done.Request, new Again(done.Request), Pause);
            return;
        }
        _inFlight.Remove(done.Request);
        Continue();
    }

    private void OnAgain(RequestId request)
    {
        if (_inFlight.Remove(request, out var key)) _waiting.Enqueue(key);
        Continue();
    }

    /// <summary>Queues the next keys, in order. Returns false if they cannot be read.</summary>
    private bool TryList()
    {
        try
        {
            using var registers = _context.Disk.Store.NewIterator(
                new IterateOptions { Prefix = DataKeys.Registers(_partition), FillCache = false });
            if (_after is { } after) registers.Seek([.. DataKeys.Register(_partition, after), 0]);
            else registers.SeekToFirst();
            for (; registers.Valid && _waiting.Count < MaxListed; registers.Next())
            {
                if (!DataKeys.TryReadRegister(registers.Key, out var name))
                    throw new StorageException($"a record among the strong keys of {_partition} has an invalid key");
                _waiting.Enqueue(name);
                _after = name;
            }
            _isListed = !registers.Valid;
            return true;
        }
        catch (StorageException e)
        {
            _log.Error(
                e, "The strong keys of partition {Partition} cannot be read. The move depends on the other primaries",
                _partition);
            Context.Stop(Self);
            return false;
        }
    }

    private void Announce() => _context.Announce(new ReplicaProtocol.StrongDataMoved(_context.Self, _partition, _epoch));

    private sealed record Again(RequestId Request) : ILocalMessage;

    private sealed class FloorAgain : ILocalMessage
    {
        public static readonly FloorAgain Instance = new();
    }
}
