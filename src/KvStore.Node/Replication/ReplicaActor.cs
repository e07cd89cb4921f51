using Akka.Actor;
using Akka.Event;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Clocks;
using KvStore.Node.Counting;
using KvStore.Node.Disk;
using KvStore.Node.Handoff;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// /user/kv/replicas/p-N: this node's replica of one partition. It admits each message and passes it to its
/// <see cref="Core.Replication.Replica"/>, whose effects <see cref="ReplicaDriver"/> performs. Reads that need no disk access run
/// inline, and all other I/O goes to the storage actor. A child of <see cref="ReplicasActor"/>.
/// <para>A bounded number of requests wait while the metadata is loaded or the keys of a dropped bucket are deleted. Further
/// requests, and all requests once the actor is closing, are rejected as "not ready".</para>
/// <para>A restart of this actor or of the storage actor ends the calls in flight with an unknown outcome, and reloads the
/// metadata after all earlier storage requests. Storage replies to requests from before the restart are ignored.</para>
/// </summary>
internal sealed class ReplicaActor : ReceiveActor, IWithTimers
{
    /// <summary>The number of pages in which a large partition is listed.</summary>
    private const int PagesOfLarge = 16;

    private static readonly TimeSpan ExpireProposalsEvery = TimeSpan.FromSeconds(1);

    private readonly ReplicaContext _context;
    private readonly PartitionId _partition;
    private readonly ReplicaCalls _calls = new();
    private readonly ReplicaLifecycle _lifecycle;
    private readonly ReplicaDisk _disk;
    private readonly PartitionCounts _counts;
    private readonly ReplicaDriver _driver;
    private readonly ReplicaReporter _reporter;
    private readonly ReplicaHost _host;
    private readonly ReplicaExchanges _exchanges;
    private readonly ReplicaReaping _reaping;
    private readonly ReplicaRetirement _retirement;
    private readonly ReplicaFetches _fetches;
    private readonly CellSources _sources;
    private PreferenceList? _primaries;
    private bool _isExpiryScheduled;

    public ReplicaActor(ReplicaContext context, PartitionId partition)
    {
        (_context, _partition) = (context, partition);
        var (nodeClock, events) = (NodeClock.Get(Context.System), Context.System.EventStream);
        var clock = new PartitionClock(nodeClock, context.Current, context.Peers, partition);
        _lifecycle = new ReplicaLifecycle(Self);
        _disk = new ReplicaDisk(context, partition, Self);
        _counts = new PartitionCounts(context, partition, Self, nodeClock, DataKeys.StateCounts(partition), _disk.Write);
        _driver = new ReplicaDriver(context, partition, _disk, _counts, _calls, clock, BeginFetch, Context.GetLogger());
        _reporter = new ReplicaReporter(partition, context.Disk, Context.Parent, events);
        _host = new ReplicaHost(
            context, partition, _driver, _disk, _calls, new ReplicaHost.Owner(Self, Timers, events, Perform, WhenOpen));
        _exchanges = new ReplicaExchanges(_host, context.Settings.AntiEntropy);
        _reaping = new ReplicaReaping(_host, context.Settings.AntiEntropy);
        _retirement = new ReplicaRetirement(_host, context.Settings.AntiEntropy);
        _fetches = new ReplicaFetches(_host, context, Self, _host.WritePages);
        _sources = new CellSources(_host, context.Disk.Store);
        Receive<MintReplica>(OnMint);
        Receive<Verdict>(OnVerdict);
        Receive<RunBatch>(OnBatch);
        Receive<ReplicaProtocol.StoreReplica>(OnStore);
        Receive<ReplicaProtocol.ReadReplica>(OnRead);
        Receive<ReplicaProtocol.ListReplica>(OnList);
        Receive<StorageProtocol.Logged>(m => OnLogged(m.Tag), m => m.WriterId == _disk.WriterId);
        Receive<StorageProtocol.Committed>(m => OnCommitted(m.Tag), m => m.WriterId == _disk.WriterId);
        Receive<StorageProtocol.Loaded>(OnLoaded, m => m.WriterId == _disk.WriterId);
        Receive<StorageProtocol.Scanned>(OnScanned, m => m.WriterId == _disk.WriterId);
        Receive<StorageProtocol.ReplicaOpened>(OnOpened, m => m.WriterId == _disk.WriterId);
        Receive<StorageProtocol.StorageRestarted>(_ => Open());
        Receive<CloseReplica>(_ => OnClose());
        Receive<FollowRing>(_ => WhenOpen(ApplyRing));
        Receive<ReplicaProtocol.CountReplica>(OnCount);
        Receive<CountMessage>(_counts.Handle);
        Receive<ReplicaProtocol.AskCells>(OnCellsRequest);
        Receive<ReplicaProtocol.FenceReplica>(OnFence);
        Receive<LeaderProtocol.RequestPreVote>(OnPreVote);
        Receive<LeaderProtocol.PromiseTerm>(OnPromise);
        Receive<ExpireProposals>(_ => OnExpireProposals());
        Receive<HandoffMessages.PrepareSource>(OnPrepareSource);
        Receive<HandoffMessages.StoreStreamed>(OnStoreStreamed);
        Receive<HandoffMessages.MarkFilled>(OnMarkFilled);
        Receive<ReplicaExchanges.Start>(OnStartExchange);
        Receive<ReplicaProtocol.ExchangeStep>(step => WhenOpen(() => _exchanges.OnStep(step)));
        Receive<ReplicaReaping.Start>(OnStartReaping);
        Receive<ReplicaProtocol.AskReap>(ask => WhenOpen(() => _reaping.OnProposed(ask, Sender)));
        Receive<ReplicaProtocol.CommitReap>(commit => WhenOpen(() => _reaping.OnCommitted(commit)));
        Receive<DropCopy>(drop => WhenOpen(() => _retirement.Drop(drop, Sender)));
        Receive<ReplicaProtocol.AskSeen>(ask => WhenOpen(() => _retirement.OnSeenRequest(ask, Sender)));
        Receive<ReplicaProtocol.AdoptOrigins>(adopt => WhenOpen(() => _retirement.OnAdopt(adopt, Sender)));
        Receive<Tagged>(reply => WhenOpen(() => _fetches.OnAnswer(reply)), reply => reply.Tag < 0);
        Receive<Tagged>(_host.OnReply);
        Receive<StorageProtocol.Listed>(_host.OnListed, m => m.WriterId == _disk.WriterId);
        Receive<StorageProtocol.DueListed>(_host.OnDueListed, m => m.WriterId == _disk.WriterId);
        Receive<ReplicaHost.Due>(due => WhenOpen(due.Action));
        Receive<AntiEntropyActor.ReportIfIncomplete>(_ => WhenOpen(_reporter.RepeatIncomplete));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private Replica Replica => _driver.Replica;

    private List<ReplicaEffect> Effects => _driver.Effects;

    private ReplicaTime Now => _driver.Now;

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
        _lifecycle.BeginOpening();
        _host.OnOpening();
        _fetches.Forget();
        _sources.ReleaseAll();
        _reaping.Abort();
        _counts.OnOpening();
        _disk.Open();
    }

    private void OnOpened(StorageProtocol.ReplicaOpened opened)
    {
        _lifecycle.EndOpening();
        var meta = opened.Meta ?? _context.Ring.InitialMeta(_partition, _context.Self);
        _disk.Generation = opened.Generation;
        foreach (var write in opened.StagedPageDeletes) _disk.Write(write);
        _counts.OnOpened(opened.Counts);
        if (_driver.IsStarted) _driver.Reopen(meta);
        else Begin(meta, opened);
        Replica.CachedReplies.MarkIncomplete(Now.Now);
        _primaries = PlanIn(_context.Ring);
        Perform();
        // Apply a ring from a disaster recovery (a new generation) that arrived while the replica was not open, because no second
        // notification is sent.
        if (_context.Ring.Epoch.Generation > Replica.Fence.Generation) WhenOpen(ApplyRing);
        _lifecycle.ReleaseQueued();
    }

    private void Begin(ReplicaMeta meta, StorageProtocol.ReplicaOpened opened)
    {
        var stoppedCleanly = opened.Meta is not null && _context.Disk.TakesOver(_partition);
        var tree = ReplicaDisk.TreeOf(opened.Tree, stoppedCleanly);
        var pages = new StoredPages(_context.Disk.Store, _context.Self, _partition);
        var replica = new Replica(_partition, meta, stoppedCleanly, tree, _context.Options) { Pages = pages };
        _driver.Start(replica, stoppedCleanly ? null : meta.Tenure);
    }

    private void OnMint(MintReplica m)
    {
        if (!Admits(m, isWrite: true, m.Write.IsDelete)) return;
        Replica.OnCoordinate(_calls.Add(Sender), m.Epoch, m.Key, m.Write, m.FallbackFor, Now, Effects);
        Perform();
    }

    private void OnBatch(RunBatch m)
    {
        if (!Admits(m, isWrite: true, isDelete: _context.Disk.IsFull && !m.Batch.MayStoreValue)) return;
        Replica.OnBatch(_calls.Add(Sender), m.Epoch, m.Batch, Now, Effects);
        Perform();
    }

    private void OnStore(ReplicaProtocol.StoreReplica m)
    {
        if (!Admits(m, isWrite: true, m.OnlyRemoves || (IsDeleted(m.Set) && m.Others.All(static other => IsDeleted(other.Set)))))
            return;
        var (call, from) = (_calls.Add(Sender), new Replicated(m.Term, m.Answers));
        if (m.Others.IsEmpty) Replica.OnMerge(call, m.Epoch, m.Key, m.Set, m.FallbackFor, Now, Effects, from);
        else
            Replica.OnMergeMultiKey(
                call, m.Epoch, [new KeyState(m.Key, m.Set), .. m.Others], m.FallbackFor, from, Now, Effects);
        Perform();
    }

    private void OnRead(ReplicaProtocol.ReadReplica m)
    {
        if (!Admits(m, isWrite: false) || !AdmitsTerm(m)) return;
        if (m.Repeats.IsEmpty && Replica.CanReadDirectly(m.Epoch, m.Key) && _disk.TryRead(m.Key) is { } held)
        {
            Sender.Tell(new ReplicaProtocol.ReplicaRead(_context.Self, Replica.ReadReplyOf(held)));
            return;
        }
        var call = _calls.Add(Sender);
        if (!m.Repeats.IsEmpty && !Replica.CachedReplies.RecentConflicts.Contains(m.Key, Now.Now))
            _calls.AddRepeats(call, m.Repeats);
        Replica.OnRead(call, m.Epoch, m.Key, Now, Effects);
        Perform();
    }

    /// <summary>
    /// Returns true if a leader's read may run now. A read of a superseded term is refused. Otherwise the replica first promises
    /// the term durably and finishes the calls of lower terms, and then handles the read again.
    /// </summary>
    private bool AdmitsTerm(ReplicaProtocol.ReadReplica read)
    {
        if (read.Term.IsNone || Replica.IsConfirmed(read.Term)) return true;
        if (read.Term < Replica.Promised) return Refuse(Refusal.StaleTerm);
        ReadAfterPromise(read);
        return false;
    }

    private void ReadAfterPromise(ReplicaProtocol.ReadReplica read)
    {
        var (self, sender) = (Self, Sender);
        var call = _calls.Add(result =>
        {
            if (result is not ReplicaEffect.Refused refused) self.Tell(read, sender);
            else sender.Tell(new ReplicaProtocol.ReplicaRefused(_context.Self, refused.Refusal, refused.Fence));
        });
        Replica.OnPromise(call, read.Term, Effects);
        Perform();
    }

    private void OnPreVote(LeaderProtocol.RequestPreVote m)
    {
        if (!Admits(m, isWrite: false)) return;
        var view = new PartitionView(PlanIn(_context.Ring), _context.IsReachable, _context.Peers.Health.IsSlow, Now.Now);
        var vote = PreVote.Of(Replica.Promised, view) with
        {
            IsDiskStalled = _context.Disk.Health.Delay >= _context.Settings.Timeouts.SlowNode,
        };
        Sender.Tell(new LeaderProtocol.PreVoteCast(_context.Self, _partition, m.Round, vote));
    }

    private void OnPromise(LeaderProtocol.PromiseTerm m)
    {
        if (!Admits(m, isWrite: false)) return;
        Replica.OnPromise(_calls.Add(Sender), m.Term, Effects);
        Perform();
    }

    /// <summary>Also runs while the replica closes or deletes buckets, because both wait for the proposals to end.</summary>
    private void OnVerdict(Verdict m)
    {
        if (_lifecycle.IsOpening) return;
        Replica.OnVerdict(m.Proposal, m.Value, Now, Effects);
        Perform();
    }

    private void OnExpireProposals()
    {
        _isExpiryScheduled = false;
        if (_lifecycle.IsOpening) return;
        Replica.ExpireProposals(Now, Effects);
        Perform();
    }

    /// <summary>Lists keys if this replica is a complete primary. A reader does the scan and replies.</summary>
    private void OnList(ReplicaProtocol.ListReplica m)
    {
        if (!Admits(m, isWrite: false)) return;
        if (Replica.RefusesListing(m.Epoch) is var refusal and not Refusal.None) Refuse(refusal);
        else if (_context.Ring.Buckets.Find(m.Bucket) is not { } bucket) Refuse(Refusal.StaleEpoch);
        else
        {
            // Each page scans the partition, so a large partition is listed in few pages, however small the requested size.
            var max = (int)Math.Clamp(Replica.Tree.Keys / PagesOfLarge, m.Max, WireLimits.MaxPage);
            _context.Storage.Tell(new StorageProtocol.ListNames(Sender, _context.Self, m, bucket, max, Now.WallMilliseconds));
        }
    }

    /// <summary>
    /// Counts keys if this replica is a complete primary. For strong keys, the parent passes the request to the acceptors.
    /// </summary>
    private void OnCount(ReplicaProtocol.CountReplica m)
    {
        if (!Admits(m, isWrite: false)) return;
        if (Replica.RefusesListing(m.Epoch) is var refusal and not Refusal.None) Refuse(refusal);
        else if (_context.Ring.Buckets.Find(m.Bucket) is { IsStrong: true })
            Context.Parent.Tell(new CountMessage.Asked(m, Sender));
        else _counts.Handle(new CountMessage.Asked(m, Sender));
    }

    private void OnCellsRequest(ReplicaProtocol.AskCells ask)
    {
        var requester = Sender;
        if (!_lifecycle.IsOpen) Refuse(Refusal.NotReady);
        // A change may be replicated before it is stored, but a snapshot contains it only afterwards.
        else if (ask.Hash == 0 && Replica.IsStoring(ask.Key)) _host.WritePages(ask.Key, new PageBatch(), Reply);
        else WhenOpen(Reply);

        void Reply() => requester.Tell(_sources.Answer(ask));
    }

    private void OnFence(ReplicaProtocol.FenceReplica m)
    {
        if (_lifecycle.IsClosing || _context.Ring.Epoch < m.Epoch) return; // this node's role in that epoch is not known yet
        if (!_lifecycle.IsOpening) ApplyRing();
        if (!_lifecycle.IsOpen)
        {
            // A joining node's replica is created by its first fence. The move coordinator would retry only at its next tick.
            _lifecycle.TryQueue(m, Sender);
            return;
        }
        Replica.OnFence(_calls.Add(Sender), m.Epoch, _context.Ring.RoleOf(_partition, _context.Self), Effects);
        Perform();
    }

    private void OnPrepareSource(HandoffMessages.PrepareSource m)
    {
        if (_lifecycle.IsOpen && Replica.ConfirmedFence >= m.Epoch && Replica.Meta.IsWhole)
            Sender.Tell(new HandoffMessages.SourceReady(m.Generation, Replica.Meta.Watermarks.Join(Replica.Origins)));
    }

    private void OnStoreStreamed(HandoffMessages.StoreStreamed m)
    {
        if (!Admits(m, isWrite: true)) return;
        Replica.OnStreamed(_calls.Add(Sender), m.Epoch, m.Key, m.Set, m.SeenBySource, Now, Effects);
        Perform();
    }

    private void OnMarkFilled(HandoffMessages.MarkFilled m)
    {
        if (!_lifecycle.IsOpen || Replica.Fence < m.Epoch || Replica.Role != ReplicaRole.Primary) return;
        var isFilled = Replica.OnFilled(m.Seen, _context.Ring.StreamsSuffice(_partition, _context.Self), Effects);
        Perform();
        if (isFilled) Sender.Tell(new HandoffMessages.MarkedFilled(m.Epoch));
    }

    private void OnStartExchange(ReplicaExchanges.Start start)
    {
        if (!IfOpen(() => _exchanges.Begin(start)))
            _host.Publish(new ReplicaExchanges.Ended(new ExchangePair(_partition, start.Peer), true, ExchangeEnd.Failed, 0, 0));
    }

    private void OnStartReaping(ReplicaReaping.Start start)
    {
        if (!IfOpen(() => _reaping.Begin(start))) start.ReplyTo.Tell(new ReplicaReaping.Ended(_partition, 0, 0));
    }

    /// <summary>
    /// Returns true if a request may run now. Otherwise it is queued until the replica is open, or rejected without any change.
    /// </summary>
    private bool Admits(object request, bool isWrite, bool isDelete = false)
    {
        if (_lifecycle.IsClosing) return Refuse(Refusal.NotReady);
        if (!_lifecycle.IsOpening) ApplyRing();
        if (!_lifecycle.IsOpen)
        {
            if (!_lifecycle.TryQueue(request, Sender)) Refuse(Refusal.NotReady);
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
        var fence = _driver.IsStarted ? Replica.Fence : RingEpoch.None;
        Sender.Tell(new ReplicaProtocol.ReplicaRefused(_context.Self, refusal, fence));
        return false;
    }

    /// <summary>
    /// Like <see cref="IfOpen"/>, for messages that may be ignored while the replica is not open. A handler that returned false
    /// would mark the message as unhandled.
    /// </summary>
    private void WhenOpen(Action action) => IfOpen(action);

    /// <summary>
    /// Runs an action if the replica is open, and returns false otherwise. It first applies the current ring, because a replica
    /// without client requests learns of a new ring only here. It would otherwise reject exchanges, and keep data that it does
    /// not own, forever.
    /// </summary>
    private bool IfOpen(Action action)
    {
        if (!_lifecycle.IsOpen) return false;
        ApplyRing();
        if (!_lifecycle.IsOpen) return false;
        action();
        Perform();
        return true;
    }

    /// <summary>
    /// Applies the current ring; earlier epochs are rejected from then on. Called for each request, at the cost of a comparison.
    /// If the ring has dropped or emptied buckets, new requests wait, requests in flight finish, and the keys are deleted on
    /// disk. The fence is raised last, so the deletion is repeated after a crash.
    /// </summary>
    private void ApplyRing()
    {
        var ring = _context.Ring;
        if (_lifecycle.IsDeleting || ring.Epoch <= Replica.Fence) return;
        if (ring.Buckets.GoneSince(Replica.Fence) is { } gone)
        {
            _lifecycle.BeginDeletion(ring, gone);
            _exchanges.EndAll();
            _reaping.Abort();
            EndFetches();
        }
        else RaiseFence(ring);
        Perform();
    }

    private void RaiseFence(Ring ring)
    {
        // A departed primary may be the only one that has accepted a command.
        if (_primaries?.HasSamePrimaries(PlanIn(ring)) != true) Replica.CachedReplies.MarkIncomplete(Now.Now);
        _primaries = PlanIn(ring);
        Replica.OnFence(
            CallId.None, ring.Epoch, ring.RoleOf(_partition, _context.Self), Effects,
            ring.IsOnlyPrimary(_partition, _context.Self));
    }

    private PreferenceList PlanIn(Ring ring) => ring.PreferenceList(_partition, ring.Replicas);

    private void OnBucketsDeleted()
    {
        var ring = _lifecycle.EndDeletion();
        Replica.OnBucketsGone(Effects);
        RaiseFence(ring);
        Perform();
        _lifecycle.ReleaseQueued();
    }

    private void BeginFetch(CellFetch fetch)
    {
        if (_lifecycle.IsOpen) _fetches.Begin(fetch);
        else Replica.OnFetchFailed(fetch, Now, Effects);
    }

    /// <summary>Ends all fetches and releases all snapshots. Neither may outlive a bucket's keys or this actor.</summary>
    private void EndFetches()
    {
        _fetches.EndAll();
        _sources.ReleaseAll();
    }

    private void OnLogged(long tag)
    {
        if (!ReplicaDisk.IsStore(tag)) return;
        Replica.OnLogged(new StoreTicket(tag), Effects);
        Perform();
    }

    private void OnCommitted(long tag)
    {
        if (ReplicaDisk.IsStore(tag)) Replica.OnStored(new StoreTicket(tag), Now, Effects);
        else if (tag == _disk.ClosingTag) OnClosed();
        else if (tag == _disk.DeletingTag) OnBucketsDeleted();
        else if (!_host.OnCommitted(tag)) _driver.OnMetaSynced(tag);
        Perform();
    }

    private void OnLoaded(StorageProtocol.Loaded m)
    {
        Replica.OnLoaded(m.Name, m.Result, Now, Effects);
        Perform();
    }

    private void OnScanned(StorageProtocol.Scanned piece)
    {
        if (_driver.OnScanned(piece)) Perform();
    }

    private void OnClose()
    {
        _lifecycle.BeginClosing();
        if (_lifecycle.IsOpening)
        {
            // Nothing has changed since the replica began to open, so there is nothing to save.
            Context.Stop(Self);
            return;
        }
        _reaping.Abort();
        EndFetches();
        Perform();
    }

    private void OnClosed()
    {
        Context.Parent.Tell(new ReplicaClosed(_partition));
        Context.Stop(Self);
    }

    /// <summary>
    /// Performs the pending effects. Once no call is in flight, starts a pending deletion of buckets or a pending shutdown.
    /// </summary>
    private void Perform()
    {
        _driver.Perform();
        if (Replica.HasProposals && !_isExpiryScheduled)
        {
            _isExpiryScheduled = true;
            Timers.StartSingleTimer(ExpireProposals.Instance, ExpireProposals.Instance, ExpireProposalsEvery);
        }
        _reporter.Report(Replica, isReady: !_disk.HasUnsyncedMeta);
        if (_lifecycle.IsOpen || Replica.PendingCalls > 0) return;
        if (_lifecycle.TakeDeletion() is { } gone)
        {
            _counts.Invalidate(gone);
            _disk.DeleteBuckets(gone);
        }
        else if (_lifecycle.IsClosing && !_lifecycle.IsDeleting && _disk.ClosingTag == 0)
        {
            _counts.Save();
            _disk.Close(Replica);
        }
    }

    /// <summary>
    /// Assigns an ID (dot) to a write that this node coordinates, and stores it or, in a term, proposes it. The replies are
    /// <see cref="ReplicaMinted"/> and then <see cref="ReplicaProtocol.ReplicaStored"/>, or
    /// <see cref="ReplicaProtocol.ReplicaRefused"/>. Local only.
    /// </summary>
    public sealed record MintReplica(
        RingEpoch Epoch, PartitionId Partition, BucketKey Key, WriteRequest Write, NodeId? FallbackFor) : ILocalMessage;

    /// <summary>Runs a batch, and handles its change as <see cref="MintReplica"/> does a write. Local only.</summary>
    public sealed record RunBatch(RingEpoch Epoch, PartitionId Partition, CommandBatch Batch) : ILocalMessage;

    /// <summary>The dot of a write and the key's resulting state, which is to be sent to the other replicas.</summary>
    public sealed record ReplicaMinted(Dot Dot, SiblingSet Set) : ILocalMessage
    {
        /// <summary>The write, if the replica holds it back until it gets a <see cref="Verdict"/>.</summary>
        public Proposal? Proposal { get; init; }
    }

    /// <summary>From a write's coordinator: whether another primary has stored the proposed write.</summary>
    public sealed record Verdict(Proposal Proposal, ProposalVerdict Value) : ILocalMessage;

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

    /// <summary>
    /// Makes the replica apply the current ring now, so that the keys of dropped buckets are deleted without waiting for a
    /// request.
    /// </summary>
    public sealed class FollowRing : ILocalMessage
    {
        public static readonly FollowRing Instance = new();
    }

    /// <summary>Drops a copy that was stored for a primary, unless it has changed since it was delivered.</summary>
    public sealed record DropCopy(PartitionId Partition, BucketKey Key, ulong Hash) : ILocalMessage;

    private sealed class ExpireProposals : ILocalMessage
    {
        public static readonly ExpireProposals Instance = new();
    }
}
