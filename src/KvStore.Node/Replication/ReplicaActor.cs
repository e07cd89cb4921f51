using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Clocks;
using KvStore.Node.Counting;
using KvStore.Node.Disk;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// /user/kv/replicas/p-N: this node's replica of one partition. It passes each message to its <see cref="Replica"/> and performs
/// the effects. Reads that need no disk access run inline, and all other I/O goes to the storage actor. A child of
/// <see cref="ReplicasActor"/>.
/// <para>A bounded number of requests wait while the metadata is loaded or the keys of a dropped bucket are deleted. Further
/// requests, and all requests once the actor is closing, are rejected as "not ready".</para>
/// <para>A restart of this actor or of the storage actor ends the calls in flight with an unknown outcome, and reloads the
/// metadata after all earlier storage requests. Storage replies to requests from before the restart are ignored.</para>
/// </summary>
public sealed partial class ReplicaActor : ReceiveActor, IWithTimers
{
    /// <summary>
    /// The maximum number of requests that wait for the replica to open, or for a deletion. Each takes one read and at most one
    /// sync.
    /// </summary>
    private const int MaxWaiting = 256;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ReplicaContext _context;
    private readonly PartitionId _partition;
    private readonly Dictionary<CallId, IActorRef> _callers = [];
    private readonly Dictionary<CallId, ImmutableArray<RequestId>> _repeats = [];
    private readonly ReplicaExchanges _exchanges;
    private readonly ReplicaReaping _reaping;
    private readonly ReplicaRetirement _retirement;
    private readonly List<ReplicaEffect> _effects = [];
    private readonly List<(IActorRef Sender, object Request)> _waiting = [];
    private readonly ReplicaDisk _disk;
    private readonly PartitionClock _clock;
    private readonly PartitionCounts _counts;
    private Replica? _replica;
    private Incarnation? _lastIncarnation;
    private long _recoveryScan;
    private long _lastCall;
    private bool _saidReady;
    private bool _isOpening;
    private bool _isClosing;

    public ReplicaActor(ReplicaContext context, PartitionId partition)
    {
        (_context, _partition) = (context, partition);
        _clock = new PartitionClock(NodeClock.Get(Context.System), context.Current, context.Peers, partition);
        _disk = new ReplicaDisk(context, partition, Self);
        _counts = new PartitionCounts(
            context, partition, Self, NodeClock.Get(Context.System), DataKeys.StateCounts(partition), _disk.Write);
        _exchanges = new ReplicaExchanges(new Host(this), context.Settings.AntiEntropy);
        _reaping = new ReplicaReaping(new Host(this), context.Settings.AntiEntropy);
        _retirement = new ReplicaRetirement(new Host(this), context.Settings.AntiEntropy);
        _fetches = new ReplicaFetches(new Host(this), context, Self, WritePages);
        _sources = new CellSources(new Host(this), context.Disk.Store);
        Receive<MintReplica>(OnMint);
        Receive<RunBatch>(OnBatch);
        Receive<ReplicaProtocol.StoreReplica>(OnStore);
        Receive<ReplicaProtocol.ReadReplica>(OnRead);
        Receive<ReplicaProtocol.ListReplica>(OnList);
        Receive<StorageProtocol.Logged>(m => OnLogged(m.Tag), m => m.Life == _disk.Life);
        Receive<StorageProtocol.Committed>(m => OnCommitted(m.Tag), m => m.Life == _disk.Life);
        Receive<StorageProtocol.Loaded>(OnLoaded, m => m.Life == _disk.Life);
        Receive<StorageProtocol.Scanned>(OnScanned, m => m.Life == _disk.Life);
        Receive<StorageProtocol.ReplicaOpened>(OnOpened, m => m.Life == _disk.Life);
        Receive<StorageProtocol.StorageRestarted>(_ => Open());
        Receive<CloseReplica>(_ => OnClose());
        Receive<FollowRing>(_ => WhenOpen(Follow));
        Receive<ReplicaProtocol.CountReplica>(OnCount);
        Receive<CountMessage>(_counts.Handle);
        Receive<ReplicaProtocol.AskCells>(OnAskedCells);
        TakePartInMoves();
        ReceiveHealing();
    }

    private ReplicaTime Now => _clock.Now;

    public static Props Props(ReplicaContext context, PartitionId partition) =>
        LocalProps.Of(() => new ReplicaActor(context, partition));

    protected override void PreStart() => Open();

    protected override void PostStop()
    {
        _exchanges.OnStopped();
        _reaping.Abort();
        _sources.ReleaseAll();
        base.PostStop();
    }

    private void Open()
    {
        _isOpening = true;
        _deletion = null;
        _whenStored.Clear();
        _listings.Clear();
        _dueListings.Clear();
        _fetches.Forget();
        _sources.ReleaseAll();
        _reaping.Abort();
        _counts.OnOpening();
        _disk.Open();
    }

    private void OnOpened(StorageProtocol.ReplicaOpened opened)
    {
        _isOpening = false;
        var meta = opened.Meta ?? Absent();
        _disk.Generation = opened.Generation;
        foreach (var write in opened.Tidying) _disk.Write(write);
        _counts.OnOpened(opened.Counts);
        if (_replica is null) Begin(meta, opened);
        else
        {
            _lastIncarnation = null;
            _replica.OnStorageLost(meta, _effects);
            foreach (var promised in _disk.TakePromised()) _effects.Add(promised);
        }
        Perform();
        // Apply a ring from a disaster recovery (a new generation) that arrived while the replica was not open, because no second
        // notification is sent.
        if (_context.Ring.Epoch.Generation > _replica!.Fence.Generation) IfOpen(Follow);
        ReleaseWaiting();
    }

    private void Begin(ReplicaMeta meta, StorageProtocol.ReplicaOpened opened)
    {
        var unbroken = opened.Meta is not null && _context.Disk.TakesOver(_partition);
        var tree = ReplicaDisk.TreeOf(opened.Tree, unbroken);
        var pages = new StoredPages(_context.Disk.Store, _context.Self, _partition);
        _replica = new Replica(_partition, meta, unbroken, tree, _context.Options) { Pages = pages };
        if (!unbroken) _lastIncarnation = meta.Tenure;
        _replica.Start(_effects);
    }

    /// <summary>
    /// Returns the metadata of a partition that has no record. Any data that this node has of it predates its assignment to this
    /// node. The only survivor of a disaster recovery has no peer to fill it, so its partition starts empty.
    /// </summary>
    private ReplicaMeta Absent()
    {
        var ring = _context.Ring;
        var meta = !_context.IsPrimary(_partition) ? ReplicaMeta.StandIn
            : ring.Epoch.Generation > RingEpoch.First.Generation && IsOnlyPrimary(ring) ? ReplicaMeta.New
            : ReplicaMeta.ToBeFilled;
        return meta with { Fence = ring.Epoch };
    }

    private void OnMint(MintReplica m)
    {
        if (!Admits(m, isWrite: true, m.Write.IsDelete)) return;
        _replica!.OnCoordinate(NewCall(), m.Epoch, m.Key, m.Write, m.FallbackFor, Now, _effects);
        Perform();
    }

    private void OnBatch(RunBatch m)
    {
        if (!Admits(m, isWrite: true, isDelete: _context.Disk.IsFull && !m.Batch.MayStoreValue)) return;
        _replica!.OnBatch(NewCall(), m.Epoch, m.Batch, Now, _effects);
        Perform();
    }

    private void OnStore(ReplicaProtocol.StoreReplica m)
    {
        if (!Admits(m, isWrite: true, m.OnlyRemoves || (IsDeleted(m.Set) && m.Others.All(static other => IsDeleted(other.Set)))))
            return;
        if (m.Others.IsEmpty) _replica!.OnMerge(NewCall(), m.Epoch, m.Key, m.Set, m.FallbackFor, Now, _effects, m.Answers);
        else
            _replica!.OnMergeTogether(
                NewCall(), m.Epoch, [new KeyState(m.Key, m.Set), .. m.Others], m.FallbackFor, m.Answers, Now, _effects);
        Perform();
    }

    private void OnRead(ReplicaProtocol.ReadReplica m)
    {
        if (!Admits(m, isWrite: false)) return;
        if (m.Repeats.IsEmpty && _replica!.IsReadAlone(m.Epoch, m.Key) && _disk.TryRead(m.Key) is { } held)
        {
            Sender.Tell(new ReplicaProtocol.ReplicaRead(_context.Self, _replica.AnswerOf(held)));
            return;
        }
        var call = NewCall();
        if (!m.Repeats.IsEmpty && !_replica!.Answers.Doubted.Contains(m.Key, Now.Now)) _repeats.Add(call, m.Repeats);
        _replica!.OnRead(call, m.Epoch, m.Key, Now, _effects);
        Perform();
    }

    /// <summary>
    /// Returns true if a request may run now. Otherwise it is queued until the replica is open, or rejected without any change.
    /// </summary>
    private bool Admits(object request, bool isWrite, bool isDelete = false)
    {
        if (_isClosing) return Refuse(Refusal.NotReady);
        if (!_isOpening) Follow();
        if (_isOpening || _deletion is not null)
        {
            if (_waiting.Count >= MaxWaiting) return Refuse(Refusal.NotReady);
            _waiting.Add((Sender, request));
            return false;
        }
        if (!isWrite || !_context.Disk.IsBehind || (isDelete && _context.Disk.IsFull)) return true;
        StorageMetrics.CountBusy();
        return Refuse(Refusal.Busy);
    }

    /// <summary>
    /// Returns true if a state has no live value. Such a state is small, and frees the space of the value that it replaces.
    /// </summary>
    private static bool IsDeleted(SiblingSet set)
    {
        foreach (var sibling in set.Siblings)
        {
            if (!sibling.IsTombstone && !sibling.IsTotal) return false;
        }
        return true;
    }

    private bool Refuse(Refusal refusal)
    {
        Sender.Tell(new ReplicaProtocol.ReplicaRefused(_context.Self, refusal, _replica?.Fence ?? RingEpoch.None));
        return false;
    }

    private void OnLogged(long tag)
    {
        if (!ReplicaDisk.IsStore(tag)) return;
        _replica!.OnLogged(new StoreTicket(tag), _effects);
        Perform();
    }

    private void OnCommitted(long tag)
    {
        if (ReplicaDisk.IsStore(tag)) _replica!.OnStored(new StoreTicket(tag), Now, _effects);
        else if (tag == _disk.ClosingTag) Closed();
        else if (tag == _disk.DeletingTag) OnBucketsDeleted();
        else if (_whenStored.Remove(tag, out var done)) done();
        else OnPromised(_disk.Kept(tag));
        Perform();
    }

    private void OnPromised(ReplicaEffect? promised)
    {
        switch (promised)
        {
            case ReplicaEffect.BeginIncarnation begin:
                _replica!.OnIncarnationBegun(_disk.BegunIncarnation, begin.LeaseBlock, Now, _effects);
                break;
            case ReplicaEffect.ExtendLease extend:
                _replica!.OnLeaseExtended(extend.Incarnation, extend.End);
                break;
            case ReplicaEffect.SaveFence fence:
                _replica!.OnFenceSaved(fence.Epoch, _effects);
                break;
        }
    }

    private void Closed()
    {
        Context.Parent.Tell(new ReplicaClosed(_partition));
        Context.Stop(Self);
    }

    private void OnLoaded(StorageProtocol.Loaded m)
    {
        _replica!.OnLoaded(m.Name, m.Result, Now, _effects);
        Perform();
    }

    /// <summary>Adds a part of a scan to its tree. Unreadable keys are reported before the scan is marked complete.</summary>
    private void OnScanned(StorageProtocol.Scanned piece)
    {
        if (_disk.TreeOfScan(piece.Tag) is not { } tree) return;
        foreach (var (token, hash) in piece.Entries) tree.AddScanned(new Token(token), hash);
        if (piece.HasHoles || piece.Unreadable.Count > 0) _lastIncarnation = null;
        foreach (var key in piece.Unreadable) _replica!.OnDamageFound(key, _effects);
        if (piece.HasHoles) _replica!.OnDamageFound(ReplicaDisk.Hole, _effects);
        if (piece.IsLast)
        {
            _disk.EndScan(piece.Tag);
            tree.CompleteScan();
            OnRecovered(piece);
        }
        Perform();
    }

    /// <summary>
    /// Recovers the previous incarnation's counter from the first scan, which precedes all writes of this start. Unless something
    /// was unreadable, the replica has all writes of that incarnation up to the highest counter found.
    /// </summary>
    private void OnRecovered(StorageProtocol.Scanned last)
    {
        if (last.Tag != _recoveryScan || _lastIncarnation is not { } earlier) return;
        if (last.Highest > 0) _replica!.OnRecovered(earlier, last.Highest, _effects);
        _lastIncarnation = null;
    }

    private void OnClose()
    {
        _isClosing = true;
        if (_replica is null || _isOpening)
        {
            // Nothing has changed since the replica began to open, so there is nothing to save.
            Context.Stop(Self);
            return;
        }
        _reaping.Abort();
        EndFetches();
        Perform();
    }

    private void CloseWhenIdle()
    {
        if (!_isClosing || _deletion is not null || _disk.ClosingTag != 0 || _replica!.PendingCalls > 0) return;
        _counts.Save();
        _disk.Close(_replica);
    }

    /// <summary>Performs the effects, including those that they cause, until none remain.</summary>
    private void Perform()
    {
        for (var i = 0; i < _effects.Count; i++) Perform(_effects[i]);
        _effects.Clear();
        ReportIfIncomplete();
        _context.Disk.Keys[_partition.Value] = _replica!.Tree.Keys;
        if (!_saidReady && !_disk.HasPromises) SayReady();
        DeleteWhenIdle();
        CloseWhenIdle();
    }

    /// <summary>
    /// Notifies the parent that the replica can assign write IDs (dots): its incarnation and a reserved range of counters (the
    /// lease) are on disk.
    /// </summary>
    private void SayReady()
    {
        _saidReady = true;
        Context.Parent.Tell(new ReplicaReady(_partition));
    }

    private void Perform(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Load load:
                if (_disk.TryLoad(load.Key, out var held)) _replica!.OnLoaded(load.Key, held, Now, _effects);
                break;
            case ReplicaEffect.Store store:
                _counts.OnChange(store.Key, store.Before, store.Set);
                _disk.Store(store, _replica!.AwaitsLogged(store.Ticket), Now.WallMilliseconds);
                break;
            case ReplicaEffect.Fetch fetch:
                OnFetch(fetch.Cells);
                break;
            case ReplicaEffect.WritePages write:
                _disk.Write(write.Key, write.Pages);
                break;
            case ReplicaEffect.PageLost lost:
                OnPageLost(lost.Key);
                break;
            case ReplicaEffect.SaveMeta save:
                _disk.SaveMeta(save.Meta);
                break;
            case ReplicaEffect.BeginIncarnation or ReplicaEffect.ExtendLease or ReplicaEffect.SaveFence:
                _disk.Promise(effect, _replica!.Meta);
                break;
            case ReplicaEffect.RebuildTree rebuild:
                var scan = _disk.Scan(rebuild.Tree, _lastIncarnation);
                if (_recoveryScan == 0) _recoveryScan = scan;
                break;
            case ReplicaEffect.Minted minted:
                _callers[minted.Call].Tell(new ReplicaMinted(minted.Dot, minted.Set));
                break;
            case ReplicaEffect.Stored stored:
                if (EndOwnCall(stored.Call, effect)) break;
                Answer(stored.Call, new ReplicaProtocol.ReplicaStored(_context.Self, _context.Disk.AcknowledgesDurable));
                break;
            case ReplicaEffect.Answered answered:
                if (EndOwnCall(answered.Call, effect)) break;
                Answer(
                    answered.Call,
                    new ReplicaProtocol.ReplicaRead(_context.Self, answered.Answer) { Answers = AnswersFor(answered.Call) });
                break;
            case ReplicaEffect.Refused refused:
                if (EndOwnCall(refused.Call, effect)) break;
                _repeats.Remove(refused.Call);
                Answer(refused.Call, new ReplicaProtocol.ReplicaRefused(_context.Self, refused.Refusal, refused.Fence));
                break;
            case ReplicaEffect.Damaged damaged:
                _counts.Forget();
                StorageMetrics.CountDamage();
                _log.Error(
                    "The key {Key} in {Partition} cannot be read. The copies on other nodes replace it", damaged.Key, _partition);
                break;
            case ReplicaEffect.Fenced fenced:
                Answer(fenced.Call, new ReplicaProtocol.ReplicaFenced(_context.Self, _partition, fenced.Epoch));
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>
    /// Returns the cached replies to the repeated commands that a read names, as of the state that the read returns.
    /// </summary>
    private ImmutableArray<CachedReply> AnswersFor(CallId read)
    {
        if (_repeats.Count == 0 || !_repeats.Remove(read, out var repeats)) return [];
        var answers = ImmutableArray.CreateBuilder<CachedReply>();
        foreach (var request in repeats)
        {
            if (_replica!.Answers.TryFind(request, out var answer)) answers.Add(new CachedReply(request, answer));
        }
        return answers.DrainToImmutable();
    }

    private CallId NewCall()
    {
        var call = new CallId(++_lastCall);
        _callers.Add(call, Sender);
        return call;
    }

    private void Answer(CallId call, object answer)
    {
        if (_callers.Remove(call, out var caller)) caller.Tell(answer);
    }

    /// <summary>
    /// Mints the dot of a write that this node coordinates, and stores the write. The replies are <see cref="ReplicaMinted"/> and
    /// then <see cref="ReplicaProtocol.ReplicaStored"/>, or <see cref="ReplicaProtocol.ReplicaRefused"/>. Local only.
    /// </summary>
    public sealed record MintReplica(
        RingEpoch Epoch, PartitionId Partition, BucketKey Key, WriteRequest Write, NodeId? FallbackFor) : ILocalMessage;

    /// <summary>Runs a batch and stores its change. The replies are those of <see cref="MintReplica"/>. Local only.</summary>
    public sealed record RunBatch(RingEpoch Epoch, PartitionId Partition, CommandBatch Batch) : ILocalMessage;

    /// <summary>The dot of a write and the key's resulting state, which is to be sent to the other replicas.</summary>
    public sealed record ReplicaMinted(Dot Dot, SiblingSet Set) : ILocalMessage;

    /// <summary>To the parent, once: the replica now accepts all kinds of requests.</summary>
    public sealed record ReplicaReady(PartitionId Partition) : ILocalMessage;

    /// <summary>
    /// Makes the replica reject new requests, finish those in flight, save its state for the next start, and stop.
    /// </summary>
    public sealed class CloseReplica : ILocalMessage
    {
        public static readonly CloseReplica Instance = new();
    }

    /// <summary>To the parent: the replica has saved its state.</summary>
    public sealed record ReplicaClosed(PartitionId Partition) : ILocalMessage;
}
