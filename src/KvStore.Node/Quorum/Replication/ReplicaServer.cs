using Akka.Actor;
using Akka.Event;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Clocks;
using KvStore.Node.Counting;
using KvStore.Node.Disk;
using KvStore.Node.Listing;
using KvStore.Node.Transactions;
using KvStore.Transport.Loop;
using KvStore.Wire;
using static KvStore.Node.Replication.ReplicaMessages;

namespace KvStore.Node.Replication;

/// <summary>
/// This node's replica of one partition. It admits each message and passes it to its <see cref="Core.Replication.Replica"/>,
/// whose effects <see cref="ReplicaDriver"/> performs. Reads that need no disk access run inline, and other I/O goes to the
/// storage actor. Owned by a <see cref="PartitionSlot{TPart}"/>; not thread-safe.
/// <para>A bounded number of requests wait while the metadata is loaded or the keys of a dropped bucket are deleted. Further
/// requests, and all requests once the replica is closing, are rejected as "not ready".</para>
/// <para>A restart of the replica or of the storage actor ends the calls in flight with an unknown outcome, and reloads the
/// metadata after all earlier storage requests. Storage replies to requests from before the restart are ignored.</para>
/// </summary>
internal sealed class ReplicaServer : IHostedPart
{
    private static readonly TimeSpan ExpireEvery = TimeSpan.FromSeconds(1);

    private readonly ReplicaContext _context;
    private readonly PartitionId _partition;
    private readonly ReplicaSlot _slot;
    private readonly PartitionTimers _timers;
    private readonly ReplicaCalls _calls;
    private readonly ReplicaLifecycle _lifecycle;
    private readonly ReplicaDisk _disk;
    private readonly PartitionCounts _counts;
    private readonly NameIndex _names;
    private readonly ReplicaDriver _driver;
    private readonly ReplicaReporter _reporter;
    private readonly ReplicaHost _host;
    private readonly ReplicaExchanges _exchanges;
    private readonly ReplicaReaping _reaping;
    private readonly ReplicaRetirement _retirement;
    private readonly ReplicaClosing _closing;
    private readonly ReplicaFetches _fetches;
    private readonly ReplicaFill _fill;
    private readonly CellSources _sources;
    private readonly ReplicaRepair _repair;
    private readonly ReplicaReservations _reservations;
    private readonly ReplicaVoting _voting;
    private PreferenceList? _primaries;
    private Ring _applied = null!;
    private Requester _from;
    private bool _isExpiryScheduled;

    public ReplicaServer(ReplicaContext context, ReplicaSlot slot, ActorSystem system, IActorRef parent, ILoggingAdapter log)
    {
        var (partition, nodeClock, events) = (slot.Address.Partition, NodeClock.Get(system), system.EventStream);
        (_context, _partition, _slot, _calls) = (context, partition, slot, new ReplicaCalls(slot));
        var clock = new PartitionClock(nodeClock, context.Current, context.Peers, partition);
        _timers = slot.Timers;
        _lifecycle = new ReplicaLifecycle(Self, slot.Postponed);
        _disk = new ReplicaDisk(context, partition, slot);
        _counts = new PartitionCounts(context, partition, slot, DataKeys.StateCounts(partition), _disk.Write);
        _names = new NameIndex(context, partition, _disk.Send, _disk.ReadNames, (records, done) => _host!.Write(records, done));
        _driver = new ReplicaDriver(context, slot, _disk, _counts, _names, _calls, clock, BeginFetch, log);
        _reporter = new ReplicaReporter(partition, context.Disk, parent, events);
        _host = new ReplicaHost(
            context, partition, _driver, _disk, _calls, new ReplicaHost.Owner(Self, _timers, events, Perform, WhenOpen));
        _fill = new ReplicaFill(context, partition, _driver, _calls, _counts, _names);
        _closing = new ReplicaClosing(_host, context.Settings.AntiEntropy, context.Current);
        _exchanges =
            new ReplicaExchanges(_host, context.Settings.AntiEntropy, context.Peers) { Fill = _fill, Closing = _closing };
        _reaping = new ReplicaReaping(_host, context.Settings.AntiEntropy) { Closing = _closing };
        _retirement = new ReplicaRetirement(_host, context.Settings.AntiEntropy);
        _fetches = new ReplicaFetches(_host, context, Self, _host.WritePages);
        _repair = new ReplicaRepair(context, partition, _disk, _driver, _timers);
        _sources = new CellSources(_host, context.Disk.Store);
        _reservations = new ReplicaReservations(_host, context, Self);
        _voting = new ReplicaVoting(context, Self, _driver, _calls);
    }

    public ReplicaSlot Slot => _slot;

    private HostedAddress Self => _slot.Address;

    private IActorRef Sender => _from.ReplyTo;

    private Replica Replica => _driver.Replica;

    private List<ReplicaEffect> Effects => _driver.Effects;

    private ReplicaTime Now => _driver.Now;

    public void Open()
    {
        _lifecycle.BeginOpening();
        _host.OnOpening();
        _fetches.Forget();
        _sources.ReleaseAll();
        _reaping.Abort();
        _counts.OnOpening();
        _repair.OnOpening();
        _disk.Open();
    }

    /// <summary>Ends the background work of a replica that stops or has failed.</summary>
    public void Stop()
    {
        _exchanges.OnStopped();
        _reaping.Abort();
        _sources.ReleaseAll();
    }

    /// <summary>Whether handling a message may run a script or read pages. Any message can resume a waiting call.</summary>
    public bool MayBlock(object message)
    {
        var hasBlockingCalls = _driver.HasLargeObjects() || _calls.HasLongCalls || _fetches.IsRunning;
        if (hasBlockingCalls) return true;
        return message switch
        {
            StorageProtocol.Committed or ReplicaProtocol.StoreReplica => false, // the most frequent messages
            RunBatch run => run.Peek().MayRunLong,
            ReplicaProtocol.AskCells or ServeCells or HandoffMessages.IngestTable => true,
            StorageProtocol.Loaded { Result.Set.Cells.IsLarge: true } => true,
            _ => false,
        };
    }

    /// <summary>Replies to an entry of <see cref="BatchProtocol.ReadKeys"/> with stored bytes, or returns false.</summary>
    public bool TryReplyWithBytes(RingEpoch epoch, BucketKey key, Requester from)
    {
        if (!TryReadBytes(epoch, key, out var stored, out var isChanging)) return false;
        _slot.Pass.ReplyWithBytes(from, stored, isChanging);
        return true;
    }

    private bool TryReadBytes(RingEpoch epoch, BucketKey key, out ReadOnlyMemory<byte> stored, out bool isChanging)
    {
        (stored, isChanging) = (default, false);
        _context.Sizes.RecentIn(key.Bucket)?.Touch(key.Key);
        if (!_lifecycle.IsOpen || (_applied = _context.Ring).EpochOf(_partition) > Replica.Fence) return false;
        epoch = Renewed(epoch);
        if (!Replica.CanReplyWithBytes(epoch, key)) return isChanging = Replica.TryReadChanging(epoch, key, out stored);
        var isRead = _disk.TryReadBytes(key, out var record);
        stored = record;
        return isRead;
    }

    public void Handle(object message, Requester from)
    {
        _from = from;
        switch (message)
        {
            case ReplicaProtocol.StoreReplica m: OnStore(m); break;
            case StorageProtocol.Committed m when m.WriterId == _disk.WriterId: OnCommitted(m.Tag); break;
            case MintReplica m: OnMint(m); break;
            case Verdict m: OnVerdict(m); break;
            case RunBatch m: OnBatch(m); break;
            case StorageProtocol.Logged m when m.WriterId == _disk.WriterId: OnLogged(m.Tag); break;
            case ReplicaProtocol.ReadReplica m: OnRead(m); break;
            case StorageProtocol.Loaded m when m.WriterId == _disk.WriterId: OnLoaded(m); break;
            default: OnRareMessage(message); break;
        }
        _from = default; // the requester may refer to large values
    }

    /// <summary>Separate from the messages of reads and writes, because its closures are allocated on entry.</summary>
    private void OnRareMessage(object message)
    {
        switch (message)
        {
            case ReplicaProtocol.ListReplica m: OnList(m); break;
            case StorageProtocol.Scanned m when m.WriterId == _disk.WriterId: OnScanned(m); break;
            case StorageProtocol.ReplicaOpened m when m.WriterId == _disk.WriterId: OnOpened(m); break;
            case NamesRead m when m.WriterId == _disk.WriterId && !_lifecycle.IsClosing: _names.OnRead(m); break;
            case StorageProtocol.StorageRestarted: Open(); break;
            case ReplicaRepair.Suspend when !_lifecycle.IsClosing && _repair.OnSuspend(Sender): Suspend(); break;
            case ReplicaRepair.Resume when _repair.IsHeld: Open(); break;
            case CloseReplica: OnClose(); break;
            case FollowRing when _lifecycle.IsOpen: ApplyRing(); break;
            case ReplicaProtocol.CountReplica m: OnCount(m); break;
            case CountMessage m: _counts.Handle(m); break;
            case ReplicaProtocol.AskCells m: OnCellsRequest(m); break;
            case ServeCells m: WhenOpen(() => Reply(_sources.Answer(m.Ask))); break;
            case ReplicaProtocol.FenceReplica m: OnFence(m); break;
            case LeaderProtocol.RequestPreVote m: OnPreVote(m); break;
            case LeaderProtocol.PromiseTerm m: OnPromise(m); break;
            case ExpireOverdue: OnExpireOverdue(); break;
            case HandoffMessages.PrepareSource m when _lifecycle.IsOpen: _reservations.PrepareSource(m, Sender); break;
            case PartDecided m: WhenOpen(() => _reservations.OnDecided(m)); break;
            case HandoffMessages.StoreStreamed m: OnStreamed(m, () => _fill.Store(m, Sender)); break;
            case HandoffMessages.IngestTable m: OnStreamed(m, () => _fill.Ingest(m.Table, Sender)); break;
            case HandoffMessages.BatchArrived: _fill.OnBatchArrived(); break;
            case HandoffMessages.MarkFilled m: OnMarkFilled(m); break;
            case ReplicaExchanges.Start m: OnStartExchange(m); break;
            case ReplicaProtocol.ExchangeStep step: WhenOpen(() => _exchanges.OnStep(step)); break;
            case ReplicaReaping.Start m: OnStartReaping(m); break;
            case ReplicaProtocol.AskReap ask: WhenOpen(() => _reaping.OnProposed(ask, Sender)); break;
            case ReplicaProtocol.CommitReap commit: WhenOpen(() => _reaping.OnCommitted(commit)); break;
            case ReplicaProtocol.AskClose m when Admits(m, isWrite: false): WhenOpen(() => _closing.OnAsked(m, Sender)); break;
            case DropCopy drop: WhenOpen(() => _retirement.Drop(drop, Sender)); break;
            case ReplicaProtocol.AskSeen ask: WhenOpen(() => _retirement.OnSeenRequest(ask, Sender)); break;
            case ReplicaProtocol.AdoptOrigins adopt: WhenOpen(() => _retirement.OnAdopt(adopt, Sender)); break;
            case Tagged { Tag: < 0 } reply: WhenOpen(() => _fetches.OnAnswer(reply)); break;
            case Tagged reply: _host.OnReply(reply); break;
            case StorageProtocol.Listed m when m.WriterId == _disk.WriterId: _host.OnListed(m); break;
            case StorageProtocol.DueListed m when m.WriterId == _disk.WriterId: _host.OnDueListed(m); break;
            case ReplicaHost.Due due: WhenOpen(due.Action); break;
            case AntiEntropyActor.ReportIfIncomplete: WhenOpen(_reporter.RepeatIncomplete); break;
        }
    }

    private void OnOpened(StorageProtocol.ReplicaOpened opened)
    {
        if (_repair.OnOpened(opened) is not { } meta)
        {
            _reporter.ReportReady();
            _reporter.RepeatIncomplete();
            _reaping.DistrustIndex();
            _lifecycle.ReleaseQueued();
            return;
        }
        _lifecycle.EndOpening();
        _disk.Generation = opened.Generation;
        foreach (var write in opened.StagedPageDeletes) _disk.Write(write);
        _counts.OnOpened(opened.Counts, opened.Totals);
        _names.OnOpened(opened.HasNameIndex);
        if (_driver.IsStarted) _driver.Reopen(meta);
        else Begin(meta, opened);
        Replica.CachedReplies.OnOpened(meta.IsUnused, Now.Now);
        Replica.Reserved.Load(opened.Reservations);
        _driver.ReportDamage([], hasHoles: opened.Reservations.Any(static record => record.State.IsEmpty));
        _primaries = PreferenceListIn(_context.Ring);
        Perform();
        // Apply a ring from a disaster recovery (a new generation) that arrived while the replica was not open, because no second
        // notification is sent.
        if (_context.Ring.Epoch.Generation > Replica.Fence.Generation && _lifecycle.IsOpen) ApplyRing();
        _lifecycle.ReleaseQueued();
    }

    /// <summary>Ends the calls in flight, as a restart of storage does.</summary>
    private void Suspend()
    {
        _exchanges.EndAll();
        _reaping.Abort();
        if (!_lifecycle.IsOpening) _driver.Reopen(Replica.Meta);
        _driver.Perform();
        Open();
    }

    private void Begin(ReplicaMeta meta, StorageProtocol.ReplicaOpened opened)
    {
        var stoppedCleanly = opened.Meta is not null && _context.Disk.TakesOver(_partition);
        var tree = ReplicaDisk.TreeOf(opened.Tree, stoppedCleanly);
        var pages = new StoredPages(_context.Disk.Store, _context.Self, _partition)
        {
            BeforeDiskRead = EventLoop.BeforeBlocking,
        };
        var replica = new Replica(_partition, meta, stoppedCleanly, tree, _context.Options, _context.RetriesOf(_partition))
        {
            Pages = pages,
            ReadCached = _disk.TryReadSmall,
        };
        _driver.Start(replica, stoppedCleanly ? null : meta.Tenure);
    }

    private void OnMint(MintReplica m)
    {
        if (!Admits(m, isWrite: true, m.Write.IsDelete) || (_repair.IsLost(m.Key) && !Refuse(Refusal.NotReady))) return;
        Replica.OnCoordinate(_calls.Add(_from), Renewed(m.Epoch), m.Key, m.Write, m.FallbackFor, Now, Effects);
        Perform();
    }

    private void OnBatch(RunBatch m)
    {
        if (!Admits(m, isWrite: true, isDelete: _context.Disk.IsFull && !m.Peek().MayStoreValue)) return;
        var batch = m.Take();
        if (_repair.IsLost(batch) && !Refuse(Refusal.NotReady)) return;
        Replica.OnBatch(_calls.Add(_from, batch.MayRunLong), Renewed(m.Epoch), batch, Now, Effects);
        Perform();
    }

    private void OnStore(ReplicaProtocol.StoreReplica m)
    {
        if (!Admits(m, isWrite: true, isDelete: _context.Disk.IsFull && m.OnlyDeletes())) return;
        var (call, from) = (_calls.Add(_from), new Replicated(m.Term, m.Answers) { ReadClocks = m.ReadClocks });
        if (m.Others.IsEmpty) Replica.OnMerge(call, Renewed(m.Epoch), m.Key, m.Set, m.FallbackFor, Now, Effects, from);
        else
            Replica.OnMergeMultiKey(
                call, Renewed(m.Epoch), [new KeyState(m.Key, m.Set), .. m.Others], m.FallbackFor, from, Now, Effects);
        Perform();
    }

    private void OnRead(ReplicaProtocol.ReadReplica m)
    {
        if (!Admits(m, isWrite: false) || !AdmitsTerm(m) || (_repair.IsLost(m.Key) && !Refuse(Refusal.Unreadable))) return;
        if (m.Term.IsNone && !m.IsInspection) _context.Sizes.RecentIn(m.Key.Bucket)?.Touch(m.Key.Key);
        if (m.IsPlain && Replica.CanReadDirectly(Renewed(m.Epoch), m.Key) && _disk.TryRead(m.Key) is { } held)
        {
            Reply(new ReplicaProtocol.ReplicaRead(_context.Self, Replica.ReadReplyOf(m.Key, held)));
            return;
        }
        var call = _calls.Add(_from);
        if (!m.IsPlain) _calls.AddRead(call, m);
        Replica.OnRead(call, Renewed(m.Epoch), m.Key, Now, Effects);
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
        _voting.ReadAfterPromise(read, Sender);
        Perform();
        return false;
    }

    private void OnPreVote(LeaderProtocol.RequestPreVote m)
    {
        if (Admits(m, isWrite: false)) Reply(_voting.PreVoteOn(m));
    }

    private void OnPromise(LeaderProtocol.PromiseTerm m)
    {
        if (!Admits(m, isWrite: false)) return;
        Replica.OnPromise(_calls.Add(_from), m.Term, Effects);
        Perform();
    }

    /// <summary>Also runs while the replica closes or deletes buckets, because both wait for the proposals to end.</summary>
    private void OnVerdict(Verdict m)
    {
        if (_lifecycle.IsOpening) return;
        Replica.OnVerdict(m.Proposal, m.Value, Now, Effects);
        Perform();
    }

    private void OnExpireOverdue()
    {
        _isExpiryScheduled = false;
        if (_lifecycle.IsOpening) return;
        Replica.ExpireProposals(Now, Effects);
        if (!Replica.Reserved.IsEmpty) WhenOpen(_reservations.Check);
        Perform();
    }

    /// <summary>Lists keys if this replica is a complete primary. A reader does the scan and replies.</summary>
    private void OnList(ReplicaProtocol.ListReplica m)
    {
        if (!Admits(m, isWrite: false)) return;
        if (Replica.RefusesListing(Renewed(m.Epoch)) is var refusal and not Refusal.None) Refuse(refusal);
        else if (_context.Ring.Buckets.Find(m.Bucket) is not { } bucket) Refuse(Refusal.StaleEpoch);
        else if (bucket.IsStrong) Refuse(Refusal.NotReady);
        else _names.List(m, bucket, Replica.Tree.Keys, Now.WallMilliseconds, Sender);
    }

    /// <summary>
    /// Counts keys if this replica is a complete primary. Only a node that serves from registers asks for strong keys.
    /// </summary>
    private void OnCount(ReplicaProtocol.CountReplica m)
    {
        if (!Admits(m, isWrite: false)) return;
        if (Replica.RefusesListing(Renewed(m.Epoch)) is var refusal and not Refusal.None) Refuse(refusal);
        else if (_context.Ring.Buckets.Find(m.Bucket) is { IsStrong: true }) Refuse(Refusal.NotReady);
        // A node that does not know of the pause can still acknowledge a write that this replica is storing.
        else if (!_applied.Paused.IsEmpty && Replica.ConfirmedFence < Replica.Fence) RepeatAfterFence(m, Sender);
        // The transaction may have been acknowledged, and its keys would be missed.
        else if (_reservations.HasAnyInPausedBucket) Refuse(Refusal.Reserved);
        else _counts.Handle(new CountMessage.Asked(m, Sender));
    }

    /// <summary>Handles a request again once all calls of earlier epochs have ended.</summary>
    private void RepeatAfterFence(object request, IActorRef requester)
    {
        Replica.OnFence(_calls.Add(_ => Self.Tell(request, requester)), Replica.Fence, Replica.Role, Effects);
        Perform();
    }

    private void OnCellsRequest(ReplicaProtocol.AskCells ask)
    {
        var requester = Sender;
        if (!_lifecycle.IsOpen) Refuse(Refusal.NotReady);
        // A change may be replicated before it is stored, but a snapshot contains it only afterwards.
        else if (ask.Hash == 0 && Replica.IsStoring(ask.Key))
            _host.WritePages(ask.Key, new PageBatch(), () => Self.Tell(new ServeCells(ask), requester));
        else OnRareMessage(new ServeCells(ask));
    }

    private void OnFence(ReplicaProtocol.FenceReplica m)
    {
        if (_lifecycle.IsClosing || _context.Ring.Epoch < m.Epoch) return; // this node's role in that epoch is not known yet
        if (!_lifecycle.IsOpening) ApplyRing(always: true);
        if (!_lifecycle.IsOpen)
        {
            // A joining node's replica is created by its first fence. The move coordinator would retry only at its next tick.
            _lifecycle.TryQueue(m, _from);
            return;
        }
        Replica.OnFence(_calls.Add(_from), m.Epoch, _context.Ring.RoleOf(_partition, _context.Self), Effects);
        Perform();
    }

    private void OnStreamed(object request, Action store)
    {
        if (_lifecycle.IsOpen) ApplyRing(always: true);
        if (!Admits(request, isWrite: true)) return;
        store();
        Perform();
    }

    private void OnMarkFilled(HandoffMessages.MarkFilled m)
    {
        if (!_lifecycle.IsOpen || Replica.Fence < m.Epoch || Replica.Role != ReplicaRole.Primary) return;
        var isFilled = Replica.OnFilled(m.Seen, _context.Ring.StreamsSuffice(_partition, _context.Self), Effects);
        Perform();
        if (isFilled) Reply(new HandoffMessages.MarkedFilled(m.Epoch));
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
            if (_repair.IsHeld || !_lifecycle.TryQueue(request, _from)) Refuse(Refusal.NotReady);
            return false;
        }
        if (!isWrite || !_context.Disk.IsBehind || (isDelete && _context.Disk.IsFull)) return true;
        StorageMetrics.CountBusy();
        return Refuse(Refusal.Busy);
    }

    private RingEpoch Renewed(RingEpoch epoch) => _applied.AtFence(_partition, epoch, Replica.Fence);

    private void Reply(object reply) => _slot.Pass.Reply(_from, reply);

    private bool Refuse(Refusal refusal)
    {
        var fence = _driver.IsStarted ? Replica.Fence : RingEpoch.None;
        Reply(new ReplicaProtocol.ReplicaRefused(_context.Self, refusal, fence));
        return false;
    }

    /// <summary>Like <see cref="IfOpen"/>, for messages that may be ignored while the replica is not open.</summary>
    private void WhenOpen(Action action) => IfOpen(action);

    /// <summary>
    /// Runs an action if the replica is open, and returns false otherwise. It first applies the current ring, because a replica
    /// without client requests learns of a new ring only here. It would otherwise reject exchanges, and keep data that it does
    /// not own, forever.
    /// </summary>
    private bool IfOpen(Action action)
    {
        if (!_lifecycle.IsOpen) return false;
        ApplyRing(always: true);
        if (!_lifecycle.IsOpen) return false;
        action();
        Perform();
        return true;
    }

    /// <summary>
    /// Raises the fence to the current ring: for a request, which costs a comparison, only if the ring affects the partition.
    /// If the ring has dropped or emptied buckets, new requests wait, requests in flight finish, and the keys are deleted on
    /// disk. The fence is raised last, so the deletion is repeated after a crash.
    /// </summary>
    private void ApplyRing(bool always = false)
    {
        var ring = _applied = _context.Ring;
        if (_lifecycle.IsDeleting || (always ? ring.Epoch : ring.EpochOf(_partition)) <= Replica.Fence) return;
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
        _slot.Pass.DiscardTime(); // the ring may have arrived during the pass
        // A departed primary may be the only one that has accepted a command.
        if (_primaries?.HasSamePrimaries(PreferenceListIn(ring)) != true) Replica.CachedReplies.MarkIncomplete(Now.Now);
        _primaries = PreferenceListIn(ring);
        Replica.OnFence(
            CallId.None, ring.Epoch, ring.RoleOf(_partition, _context.Self), Effects,
            ring.IsOnlyPrimary(_partition, _context.Self));
    }

    private PreferenceList PreferenceListIn(Ring ring) => ring.PreferenceList(_partition, ring.Replicas);

    private void OnBucketsDeleted()
    {
        var ring = _lifecycle.EndDeletion();
        Replica.OnBucketsGone(Now.Now, Effects);
        RaiseFence(ring);
        Perform();
        _lifecycle.ReleaseQueued();
    }

    private void BeginFetch(CellFetch fetch)
    {
        if (_lifecycle.IsOpen) _fetches.Begin(fetch);
        else Replica.OnFetchFailed(fetch, Now, Effects);
    }

    /// <summary>Ends all fetches and releases all snapshots. Neither may outlive a bucket's keys or the replica.</summary>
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
        if (ReplicaDisk.IsStore(tag)) _driver.OnStored(new StoreTicket(tag));
        else if (tag == _disk.ClosingTag) _slot.Stop(isSaved: true);
        else if (tag == _disk.DeletingTag) OnBucketsDeleted();
        else if (!_host.OnCommitted(tag)) _driver.OnMetaSynced(tag);
        Perform();
    }

    private void OnLoaded(StorageProtocol.Loaded m)
    {
        _driver.OnLoaded(m.Name, m.Result);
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
            _slot.Stop(isSaved: false);
            return;
        }
        _reaping.Abort();
        EndFetches();
        Perform();
    }

    /// <summary>
    /// Performs the pending effects. Once no call is in flight, starts a pending deletion of buckets or a pending shutdown.
    /// </summary>
    private void Perform()
    {
        _driver.Perform();
        if (!_isExpiryScheduled && (Replica.HasProposals || (!Replica.Reserved.IsEmpty && Replica.Role == ReplicaRole.Primary)))
        {
            _isExpiryScheduled = true;
            _timers.Start(ExpireOverdue.Instance, ExpireOverdue.Instance, ExpireEvery);
        }
        _repair.OnPerformed();
        _reporter.Report(Replica, isReady: !_disk.HasUnsyncedMeta);
        if (_lifecycle.IsOpen && Replica.Meta.IsWhole) _names.BuildIfLarge(Replica.Tree.Keys);
        if (_lifecycle.IsOpen || Replica.PendingCalls > 0) return;
        if (_lifecycle.TakeDeletion() is { } gone)
        {
            _counts.Invalidate(gone);
            _names.OnBucketsDeleted(gone);
            _disk.DeleteBuckets(gone, _names.IsMaintained);
        }
        else if (_lifecycle.IsClosing && !_lifecycle.IsDeleting && _disk.ClosingTag == 0)
        {
            _counts.Save();
            _disk.Close(Replica);
        }
    }
}
