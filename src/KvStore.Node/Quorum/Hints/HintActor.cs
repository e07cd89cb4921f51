using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Clocks;
using KvStore.Node.Disk;
using KvStore.Node.Replication;
using KvStore.Wire;

namespace KvStore.Node.Hints;

/// <summary>
/// /user/kv/hints: tracks the writes that this node stores for unreachable primaries. Every fallback copy passes through this
/// actor on its way to the replica, so that it is registered before it is stored. The <see cref="HintTable"/> decides what to
/// deliver, and one <see cref="HintDelivery"/> for each target node delivers it. The actor also grants quotas to nodes that hold
/// hints for this node.
/// <para>A child of the node supervisor. After a restart it reloads the hints from disk, and rejects new copies as "not ready"
/// until then.</para>
/// </summary>
internal sealed class HintActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan TickEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HintContext _context;
    private readonly HintTable _table;
    private readonly HintAdmission _admission;
    private readonly long _writerId;
    private readonly List<HintEffect> _effects = [];
    private readonly Dictionary<NodeId, IActorRef> _deliveries = [];
    private readonly Dictionary<NodeId, TimeSpan> _quotaRequestedAt = [];
    private ulong _deliveredHash;
    private long _generation = -1;
    private bool _isLoaded;
    private long _delivered;
    private long _dirtied;

    public HintActor(HintContext context)
    {
        _context = context;
        _admission = new HintAdmission(context.Settings.Taking);
        _writerId = context.Disk.NextLife();
        // Messages from deliveries that began before a restart may still be in the mailbox.
        _table = new HintTable(context.Settings.Keeping, (ulong)_writerId << 40);
        Receive<ReplicaProtocol.StoreReplica>(m => Admit(
            m, m.FallbackFor, m.Partition,
            [(m.Key, m.Set.ValueBytes()), .. m.Others.Select(other => (other.Key, other.Set.ValueBytes()))]));
        Receive<ReplicaMessages.MintReplica>(m => Admit(m, m.FallbackFor, m.Partition, [(m.Key, m.Write.Value.Length)]));
        Receive<KeepHint>(OnKeep);
        Receive<CopyStored>(OnStored);
        Receive<HintDelivery.Delivered>(OnDelivered);
        Receive<HintDelivery.Undelivered>(m => _table.OnUndelivered(m.Hint));
        Receive<NodeProtocol.HintQuotaRequest>(OnQuotaRequest);
        Receive<NodeProtocol.HintQuota>(OnGranted);
        Receive<NodeProtocol.RangeDirty>(OnRangeDirty);
        Receive<NodeProtocol.FindHints>(OnFindHints);
        Receive<Tick>(_ => OnTick());
        Receive<HintLoader.Loaded>(OnLoaded);
        Receive<StorageProtocol.Settled>(m => _generation = m.Generation, m => m.WriterId == _writerId);
        Receive<StorageProtocol.StorageRestarted>(m => _generation = m.Generation);
        Receive<StorageProtocol.Committed>(_ => { });
        Receive<StorageProtocol.Logged>(_ => { });
        Receive<CopyRetired>(m =>
        {
            if (IsReady && !_table.IsKept(m.Drop.Key)) _context.Replicas.Tell(m.Drop);
        });
        Receive<CountHints>(OnCountHints);
        Receive<GetStatus>(_ => Sender.Tell(Status()));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private bool IsReady => _isLoaded && _generation >= 0;

    private bool IsAboutToLeave =>
        _context.Ring.Member(_context.Self) is { Status: RingMemberStatus.Leaving } && RingSteps.CanSettle(_context.Ring);

    public static Props Props(HintContext context) => LocalProps.Of(() => new HintActor(context));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(StorageProtocol.StorageRestarted));
        _context.Storage.Tell(new StorageProtocol.Settle(Self, _writerId));
        Context.ActorOf(HintLoader.Props(_context.Disk).WithDispatcher(Node.Settings.StorageSettings.ScanDispatcher), "loader");
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickEvery);
    }

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    /// <summary>Registers fallback copies, and forwards the request to the replica, which replies to the sender.</summary>
    private void Admit(object request, NodeId? fallbackFor, PartitionId partition, (BucketKey Key, long ValueBytes)[] copies)
    {
        if (fallbackFor is not { } primary)
        {
            _context.Replicas.Forward(request);
            return;
        }
        var kept = Array.ConvertAll(
            copies, copy => new CopyStored(new HintId(primary, partition, CopyOf(copy.Key)), SizeOf(copy.ValueBytes)));
        // A node that has reported itself as drained can be removed at any moment, and the copy with it.
        if (!IsReady || IsAboutToLeave || _table.IsVacating(partition)) Refuse(Core.Calls.Refusal.NotReady);
        else if (kept.All(copy => _table.TryKeep(copy.Hint, copy.Bytes, counts: true, Now, _effects)))
            _context.Replicas.Tell(request, new ReplyAddress(new CopyReply(kept, Sender, Self)));
        else Refuse(Core.Calls.Refusal.Busy);
        Perform();
    }

    /// <summary>Records that a copy is stored. A delivery that read the previous state does not cover this copy.</summary>
    private void OnStored(CopyStored stored)
    {
        if (_table.OnStored(stored.Hint, stored.Bytes, Now))
            Write(stored.Hint, new HintRecord(WallNow(), stored.Bytes, Counts: true).ToBytes());
    }

    private void Refuse(Core.Calls.Refusal refusal) =>
        Sender.Tell(new ReplicaProtocol.ReplicaRefused(_context.Self, refusal, RingEpoch.None));

    /// <summary>Records that a primary lacks a key that the coordinator holds itself. Only the hint record is written.</summary>
    private void OnKeep(KeepHint keep)
    {
        var id = new HintId(keep.Primary, keep.Partition, CopyOf(keep.Key));
        var before = _table.Count;
        if (!IsReady) _effects.Add(new HintEffect.MarkDirty(keep.Primary, keep.Partition));
        else if (_table.TryKeep(id, SizeOf(keep.ValueBytes), counts: false, Now, _effects) && _table.Count > before)
            Write(id, new HintRecord(WallNow(), SizeOf(keep.ValueBytes), Counts: false).ToBytes());
        Perform();
    }

    private void OnDelivered(HintDelivery.Delivered delivered)
    {
        _delivered++;
        HealingCounters.OnDelivered();
        _deliveredHash = delivered.Hash;
        _table.OnDelivered(delivered.Hint, delivered.Generation, _effects);
        Perform();
        if (delivered.IsLast) RequestQuota();
    }

    private void OnQuotaRequest(NodeProtocol.HintQuotaRequest asked)
    {
        var (hints, bytes) = _admission.OnAsk(asked.From, asked.Hints, asked.Bytes, asked.First, Now);
        Sender.Tell(new NodeProtocol.HintQuota(_context.Self, hints, bytes));
    }

    private void OnRangeDirty(NodeProtocol.RangeDirty dirty)
    {
        _context.Dirty.Tell(new AntiEntropyActor.MarkDirty(dirty.Partition, dirty.Primary, LacksWrites: true));
        Sender.Tell(new NodeProtocol.RangeMarked(_context.Self));
    }

    private void OnFindHints(NodeProtocol.FindHints find)
    {
        // Until the hints are loaded, any bucket may have some.
        if (!_isLoaded)
        {
            Sender.Tell(new NodeProtocol.HintsFound(_context.Self, find.Buckets));
            return;
        }
        Context.ActorOf(HintSearch.Props(_context, [.. _table.CountedCopiesIn(find.Buckets)], Sender));
    }

    private void OnCountHints(CountHints request)
    {
        // Until the hints are loaded, any partition may have some.
        if (!IsReady) return;
        var count = _table.CountIn(request.Partition);
        var beginsToVacate = request.Vacates && !_table.IsVacating(request.Partition);
        if (request.Vacates) _table.Vacate(request.Partition, Now);
        if (beginsToVacate && count > 0) RequestQuota();
        Sender.Tell(new HintsCounted(request, count));
    }

    private void OnGranted(NodeProtocol.HintQuota quota)
    {
        _quotaRequestedAt.Remove(quota.From);
        _table.OnGranted(quota.From, quota.Hints, quota.Bytes, _context.Ring, _context.Reachability.IsUnsuspected, _effects);
        Perform();
    }

    private void OnTick()
    {
        _admission.OnHealth(isHealthy: !_context.Disk.IsBehind);
        _context.Counters.SetHints(_table.Count, _table.Bytes);
        DescribeBacklog();
        foreach (var (node, _) in _quotaRequestedAt.Where(asked => Now - asked.Value > AnswerTimeout).ToList())
        {
            _quotaRequestedAt.Remove(node);
            _table.OnUnanswered(node);
        }
        RequestQuota();
    }

    private void DescribeBacklog()
    {
        var ring = _context.Ring;
        // Until the hints are loaded, any member may have a backlog here.
        var backlogged = _isLoaded ? _table.Backlogged(Now) : ring.Members.Select(member => member.Id);
        _context.Descriptions.OwnHintsFor = [.. backlogged.Take(Ring.MaxMembers)];
        _context.Descriptions.IsDrained = _isLoaded && IsAboutToLeave && _table.ByPrimary.All(one => ring.IsLost(one.Primary));
    }

    private void RequestQuota()
    {
        if (!IsReady) return;
        _table.Distances = _context.Peers.Distances;
        _table.OnTick(Now, _context.Ring, _context.Reachability.IsUnsuspected, _effects);
        Perform();
    }

    /// <summary>Restores the hints oldest first, which is the order that the table relies on.</summary>
    private void OnLoaded(HintLoader.Loaded loaded)
    {
        var now = Now;
        var wall = WallNow();
        foreach (var (id, record) in loaded.Hints)
            _table.Recover(id, record.Bytes, record.Counts, now - TimeSpan.FromMilliseconds(Math.Max(0, wall - record.Since)));
        _isLoaded = true;
        DescribeBacklog();
        if (loaded.Hints.Count > 0) _log.Info("{Count} hints for other nodes are on disk", loaded.Hints.Count);
    }

    private void Perform()
    {
        foreach (var effect in _effects) Perform(effect);
        _effects.Clear();
    }

    private void Perform(HintEffect effect)
    {
        switch (effect)
        {
            case HintEffect.RequestQuota ask:
                _quotaRequestedAt[ask.To] = Now;
                _context.HintsOf(ask.To, Self)
                    .Tell(new NodeProtocol.HintQuotaRequest(_context.Self, ask.Hints, ask.Bytes, ask.First), Self);
                break;
            case HintEffect.Deliver deliver:
                DeliveryTo(deliver.To).Tell(new HintDelivery.Deliver(deliver.Hint, deliver.Generation, deliver.IsOnBehalf));
                break;
            case HintEffect.Remove remove:
                Write(remove.Hint, null);
                if (remove.DropsCopy && _deliveredHash != 0)
                    _context.Replicas.Tell(
                        new ReplicaMessages.DropCopy(remove.Hint.Partition, remove.Hint.Key, _deliveredHash), Self);
                break;
            case HintEffect.MarkDirty dirty:
                _dirtied++;
                HealingCounters.OnGivenUp();
                _context.Dirty.Tell(new AntiEntropyActor.MarkDirty(dirty.Partition, dirty.Primary, LacksWrites: true));
                break;
            default:
                throw new UnreachableException();
        }
    }

    private IActorRef DeliveryTo(NodeId node)
    {
        if (!_deliveries.TryGetValue(node, out var delivery))
            _deliveries.Add(node, delivery = Context.ActorOf(HintDelivery.Props(_context, node), $"to-{node}"));
        return delivery;
    }

    private void Write(HintId id, ReadOnlyMemory<byte>? record) => _context.Storage.Tell(new StorageProtocol.Commit(
        new StorageProtocol.WriteTicket(ActorRefs.Nobody, _writerId, _generation, 0),
        [new StorageProtocol.DataWrite(DataKeys.Hint(id), record)], Synced: false) { UsesReserve = true });

    private static long WallNow() => NodeClock.Get(Context.System).Now;

    private static int SizeOf(long valueBytes) => (int)Math.Min(int.MaxValue, valueBytes + 64);

    /// <summary>Copies a key's bytes, because a hint outlives the message that carried it.</summary>
    private static BucketKey CopyOf(BucketKey key) => new(key.Bucket, Key.Create(key.Key.Span.ToArray()));

    private HintStatus Status() => new(
        _table.Count, _table.Bytes, [.. _table.ByPrimary.Select(primary => new PendingHints(primary.Primary, primary.Hints))],
        _delivered, _dirtied, _admission.Rate);

    /// <summary>Records that a primary lacks a write that this node, also a primary, has stored.</summary>
    public sealed record KeepHint(NodeId Primary, PartitionId Partition, BucketKey Key, long ValueBytes) : ILocalMessage;

    /// <summary>The replica has stored a registered copy.</summary>
    internal sealed record CopyStored(HintId Hint, int Bytes) : ILocalMessage;

    /// <summary>
    /// A primary has adopted all dots that this node minted as a fallback in the partition. The copy may be dropped unless a hint
    /// refers to it by now.
    /// </summary>
    public sealed record CopyRetired(ReplicaMessages.DropCopy Drop) : ILocalMessage;

    /// <summary>Requests <see cref="HintsCounted"/>, and optionally calls <see cref="HintTable.Vacate"/>.</summary>
    public sealed record CountHints(PartitionId Partition, bool Vacates) : ILocalMessage;

    public sealed record HintsCounted(CountHints Request, int Count) : ILocalMessage;

    /// <summary>Requests a <see cref="HintStatus"/>.</summary>
    public sealed class GetStatus : ILocalMessage
    {
        public static readonly GetStatus Instance = new();
    }

    /// <summary>This actor hears of a stored copy first, so that no consequence of the acknowledgment overtakes that.</summary>
    private sealed class CopyReply(CopyStored[] copies, IActorRef requester, IActorRef hints) : IReplyHandler
    {
        public void OnReply(object reply)
        {
            if (reply is ReplicaProtocol.ReplicaStored)
            {
                foreach (var stored in copies) hints.Tell(stored, ActorRefs.NoSender);
            }
            requester.Tell(reply, ActorRefs.NoSender);
        }
    }

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}

/// <summary>The status of the hints that one node stores, for operators.</summary>
/// <param name="Hints">The number of hints.</param>
/// <param name="Bytes">The total size of the states that they refer to.</param>
/// <param name="ByPrimary">The number of hints for each primary.</param>
/// <param name="Delivered">Deliveries confirmed since the start.</param>
/// <param name="GivenUp">Partitions left to anti-entropy since the start, because the hint window passed or a limit was
/// reached.</param>
/// <param name="TakingRate">The rate at which this node would accept hints from other nodes, in bytes per second.</param>
internal sealed record HintStatus(
    long Hints, long Bytes, IReadOnlyList<PendingHints> ByPrimary, long Delivered, long GivenUp, long TakingRate);

/// <summary>The number of pending hints for one primary.</summary>
internal sealed record PendingHints(NodeId Primary, int Hints);
