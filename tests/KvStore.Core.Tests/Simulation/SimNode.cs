using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Deletes;
using KvStore.Core.Elections;
using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// One simulated node: a replica on a disk, and the operations that it coordinates. Like the actors, it passes events to Core's
/// objects and performs their effects. Only the disk and the known ring survive a stop.
/// </summary>
internal sealed class SimNode(SimWorld world, NodeId id)
{
    /// <summary>What a link reports for a request whose connection broke.</summary>
    public static readonly ReplicaEffect.Refused Lost = new(CallId.None, Refusal.Unreachable, RingEpoch.None);

    private readonly Queue<Action> _mailbox = new();
    private readonly Dictionary<CallId, Action<ReplicaEffect>> _calls = [];
    private readonly List<StoreTicket> _unsynced = [];
    private readonly List<ReplicaEffect> _effects = [];
    private SimAntiEntropy _antiEntropy = null!;
    private SimHandoff _handoff = null!;
    private SimHints _hints = null!;
    private readonly long _skew = world.Options.ClockSkew == 0 ? 0 : world.Random.Next(world.Options.ClockSkew);
    private long _lastCall;
    private int _performing;
    private uint _serial;
    private bool _stoppedClean;
    private bool _syncing;

    public NodeId Id { get; } = id;

    public SimWorld World { get; } = world;

    public SimDisk Disk { get; } = new();

    public Replica? Replica { get; private set; }

    public SimRetirement Retirement { get; private set; } = null!;

    public SimHealth Health { get; private set; } = null!;

    public SimRouter Router { get; private set; } = null!;

    public SimCandidacy Candidacy { get; private set; } = null!;

    public PartitionView View => new(List, Health.IsReachable, Health.IsSlow, World.Now);

    public TimeSpan StalledUntil { get; set; }

    /// <summary>The time for which the disk still hangs.</summary>
    public TimeSpan Stall => StalledUntil > World.Now ? StalledUntil - World.Now : TimeSpan.Zero;

    public bool IsUp { get; private set; }

    /// <summary>Identifies the current process by counting starts and stops.</summary>
    public int Life { get; private set; }

    /// <summary>The ring as this node knows it.</summary>
    public Ring Ring { get; private set; } = world.Ring.Current;

    public PreferenceList List => Ring.PreferenceList(new PartitionId(0), 3);

    public bool HasHints => Disk.Hints.Count > 0;

    public ReplicaTime Time => new(World.Now, (long)World.Now.TotalMilliseconds + _skew);

    public void Start(bool isNew)
    {
        World.Trace(Id, () => "starts");
        IsUp = true;
        _serial = 0;
        Life++;
        Disk.CountStart();
        Disk.Sync();
        var role = List.IsPrimary(Id) ? ReplicaRole.Primary : ReplicaRole.Fallback;
        var meta = Disk.Meta ?? (role == ReplicaRole.Primary ? ReplicaMeta.New : ReplicaMeta.StandIn) with { Fence = List.Epoch };
        var options = new ReplicaOptions { LeaseBlock = 8 };
        Replica = new Replica(List.Partition, meta, !isNew && _stoppedClean, new HashTree(1, isComplete: false), options)
        {
            ReadCached = ReadCached,
        };
        _antiEntropy = new SimAntiEntropy(this);
        _handoff = new SimHandoff(this, _antiEntropy);
        _hints = new SimHints(this);
        Health = new SimHealth(this);
        Router = new SimRouter(this);
        Candidacy = new SimCandidacy(this);
        World.NoticeFaults();
        Retirement = new SimRetirement(this);
        if (!isNew && !_stoppedClean && meta.Tenure is { } earlier)
        {
            var counter = Disk.HighestOf(earlier);
            if (counter > 0) Replica.OnRecovered(earlier, counter, _effects);
        }
        Replica.CachedReplies.OnOpened(meta.IsUnused, World.Now);
        Replica.Start(_effects);
        Perform();
        LearnRing();
    }

    /// <summary>Ends the process: cleanly, or as a power cut does.</summary>
    public void Stop(bool clean)
    {
        // A shutdown waits for the replica's proposals, and is not clean if it gives up.
        clean &= !Replica!.HasProposals;
        World.Trace(Id, () => clean ? "stops" : "crashes");
        IsUp = false;
        _stoppedClean = clean;
        Life++;
        if (clean)
            Disk.Sync();
        else
            Disk.Crash(World.Random.Next());
        World.NoticeFaults();
        _mailbox.Clear();
        _calls.Clear();
        _unsynced.Clear();
        _effects.Clear();
        _syncing = false;
    }

    public void LearnRing()
    {
        if (!IsUp)
            return;
        var before = List;
        if (World.Ring.Current.Epoch > Ring.Epoch)
            Ring = World.Ring.Current;
        if (!List.HasSamePrimaries(before))
            Replica!.CachedReplies.MarkIncomplete(World.Now);
        var epoch = List.Epoch;
        var role = List.IsPrimary(Id) ? ReplicaRole.Primary : ReplicaRole.Fallback;
        Replica!.OnFence(Call(_ => _handoff.OnFenced(epoch)), epoch, role, _effects);
        Perform();
    }

    public void Exchange() => IfUp(() => _antiEntropy.ExchangeWithAnyPeer());

    public void Reap() => IfUp(() => _antiEntropy.Reap());

    public void DeliverHints() => IfUp(() => _hints.Tick());

    public (int Hints, long Bytes) GrantHints(NodeId from, HintEffect.RequestQuota ask) => _hints.Grant(from, ask);

    public void ExchangeWith(NodeId peer, Action completed) => _antiEntropy.ExchangeWith(peer, completed);

    /// <summary>Reports the corrupt keys, as a scan or scrub would.</summary>
    public void ReportDamage()
    {
        foreach (var key in Disk.Damaged.ToArray())
            Tell((replica, effects) => replica.OnDamageFound(key, effects));
    }

    public void HealingRound() => IfUp(() =>
    {
        LearnRing();
        ReportDamage();
        _handoff.DropWhatIsNotOurs();
        for (var second = 0; second < 12; second += 3)
            Later(TimeSpan.FromSeconds(second), DeliverHints);
        _antiEntropy.ExchangeWithAll();
        World.After(TimeSpan.FromSeconds(10), Reap);
    });

    public void OnExchange(NodeId from, int session, ExchangeMessage message, Action<ExchangeMessage> back) =>
        _antiEntropy.OnMessage(from, session, message, back);

    /// <summary>Fills the partition from other nodes. The move coordinator repeats the request until it is done.</summary>
    public void Fill(IEnumerable<NodeId> sources, RingEpoch epoch) => IfUp(() =>
    {
        CatchUp(epoch);
        _handoff.Fill(sources, epoch);
    });

    /// <summary>The simulated partition has no log, so there is nothing to move.</summary>
    public void MoveLog(RingEpoch epoch) => IfUp(() =>
    {
        CatchUp(epoch);
        World.Ring.OnStrongDataMoved(Id, epoch);
    });

    /// <summary>Replies, if possible, to a fallback that wants to hand over the dots that it minted.</summary>
    public void AskSeen(RingEpoch epoch, Action<(Incarnation PrimaryIncarnation, VersionVector Seen)> answer)
    {
        if (Replica!.OnSeenRequest(epoch, _effects) is { } seen)
            answer(seen);
        Perform();
    }

    /// <summary>Adopts the dots that a fallback minted. Returns true when that is durable.</summary>
    public bool TryAdopt(RetireEffect.Adopt adopt)
    {
        var adopted = Replica!.TryAdopt(adopt.Epoch, adopt.PrimaryIncarnation, adopt.Origins, _effects);
        Perform();
        SyncNow();
        return adopted;
    }

    public void MarkDirty(NodeId primary) => _hints.MarkDirty(primary);

    public void LeaveNote(NodeId primary, BucketKey key) => _hints.LeaveNote(primary, key);

    /// <summary>The copy of the partition is lost, and the next start notices.</summary>
    public void Wipe()
    {
        World.Trace(Id, () => "is wiped");
        Stop(clean: false);
        Disk.Wipe(ReplicaMeta.ToBeFilled with { Fence = Replica!.ConfirmedFence, Term = Replica.Promised });
        Start(isNew: false);
    }

    /// <summary>Schedules an action, which is skipped if this process has ended by then.</summary>
    public void Later(TimeSpan delay, Action action)
    {
        var life = Life;
        World.After(delay, () =>
        {
            if (life == Life)
                action();
        });
    }

    /// <summary>Sends a request to a node's current process. The reply is delivered only to the process that sent it.</summary>
    public void Ask<T>(NodeId to, Action<SimNode, Action<T>> question, Action<T> answer)
    {
        var life = Life;
        World.Send(Id, to, node => question(node, result => World.Send(to, Id, _ =>
        {
            if (life == Life)
                answer(result);
        })));
    }

    /// <summary>Sends a request as a link does: it arrives at most once, and a broken connection may be reported.</summary>
    public void AskOnce<T>(NodeId to, Action<SimNode, Action<T>> question, Action<T> answer, T ifLost)
    {
        var deliveries = 0;
        var answers = 0;
        Ask<T>(to, (node, reply) =>
        {
            if (deliveries++ == 0)
                question(node, reply);
        }, AnswerOnce);
        if (to != Id && !World.Healed && World.Random.Next(4) > 0)
            Later(World.Milliseconds(150, 2_000), () => AnswerOnce(ifLost));

        void AnswerOnce(T result)
        {
            if (answers++ == 0)
                answer(result);
        }
    }

    /// <summary>Runs an action soon, after those that were posted before it, like a message to another actor.</summary>
    public void Post(Action action)
    {
        _mailbox.Enqueue(action);
        Later(World.Milliseconds(0, 3), () => _mailbox.Dequeue()());
    }

    /// <summary>Promises a term. Replies with the replica's promise, which may be higher.</summary>
    public void Promise(Term term, Action<Term> done)
    {
        var call = Call(effect =>
        {
            var promised = ((ReplicaEffect.Promised)effect).Term;
            if (promised == term)
                World.Terms.OnPromised(Id, term);
            Post(() => done(promised));
        });
        Tell((replica, effects) => replica.OnPromise(call, term, effects));
    }

    /// <summary>A node that encounters a newer epoch first learns that ring.</summary>
    public void CatchUp(RingEpoch epoch)
    {
        if (epoch > List.Epoch)
            LearnRing();
    }

    /// <summary>Merges a state from another node. Replies with the resulting state or the reason for rejection.</summary>
    public void Merge(
        RingEpoch epoch, BucketKey key, SiblingSet set, NodeId? fallbackFor, Action<ReplicaEffect, SiblingSet?> done,
        Term term = default)
    {
        CatchUp(epoch);
        World.History.OnReached(Id, key, set);
        if (fallbackFor is { } primary)
            _hints.OnFallbackFor(primary, key);
        var call = Call(effect =>
        {
            if (effect is ReplicaEffect.Stored)
                World.Closings.Check(key, set);
            if (effect is ReplicaEffect.Stored && !term.IsNone)
                World.Terms.OnAcknowledged(this, term, set);
            done(effect, effect is ReplicaEffect.Stored stored ? stored.Held ?? set : null);
        });
        Replica!.OnMerge(call, epoch, key, set, fallbackFor, Time, _effects, new Replicated(term, []));
        Perform();
    }

    /// <summary>Merges a state from the source of a fill. Replies with the resulting state, or null if it is rejected.</summary>
    public void MergeFromSource(BucketKey key, SiblingSet set, VersionVector seen, Action<SiblingSet?> done)
    {
        World.History.OnReached(Id, key, set);
        var call = Call(effect => done(effect is ReplicaEffect.Stored stored ? stored.Held ?? set : null));
        Replica!.OnMergeFromSource(call, Replica.Fence, key, set, seen, Time, _effects);
        Perform();
    }

    public void Read(RingEpoch epoch, BucketKey key, Action<ReplicaEffect> done)
    {
        CatchUp(epoch);
        Replica!.OnRead(Call(done), epoch, key, Time, _effects);
        Perform();
    }

    public void Coordinate(RingEpoch epoch, BucketKey key, WriteRequest write, NodeId? fallbackFor, Action<ReplicaEffect> done)
    {
        if (fallbackFor is { } primary)
            _hints.OnFallbackFor(primary, key);
        Replica!.OnCoordinate(Call(done), epoch, key, write, fallbackFor, Time, _effects);
        Perform();
    }

    /// <summary>Calls back when the fence is durable and drained.</summary>
    public void WhenFenced(Action done) =>
        Tell((replica, effects) => replica.OnFence(Call(_ => done()), replica.Fence, replica.Role, effects));

    /// <summary>Hands one event to the replica.</summary>
    public void Tell(Action<Replica, List<ReplicaEffect>> told)
    {
        told(Replica!, _effects);
        Perform();
    }

    /// <summary>Makes everything logged durable now.</summary>
    public void SyncNow()
    {
        Disk.Sync();
        var tickets = _unsynced.ToArray();
        _unsynced.Clear();
        foreach (var ticket in tickets)
            Replica!.OnStored(ticket, Time, _effects);
        Perform();
    }

    public void ClientPut(BucketKey key, WriteRequest write, Quorum quorum, Action<PutOutcome> reply) =>
        new SimPut(this, key, write, quorum, reply).Start();

    public void ClientGet(BucketKey key, Quorum quorum, bool monotonic, Action<GetOutcome> reply) =>
        new SimGet(this, key, quorum, monotonic, reply).Start();

    private void IfUp(Action action)
    {
        if (IsUp)
            action();
    }

    private CallId Call(Action<ReplicaEffect> done)
    {
        var call = new CallId(++_lastCall);
        _calls.Add(call, done);
        return call;
    }

    /// <summary>
    /// With a fast disk, every second call finds its key in the cache. A call from a callback does not, because its store would
    /// overtake the effects that are being performed.
    /// </summary>
    private SiblingSet? ReadCached(BucketKey key) =>
        World.LoadMilliseconds <= 3 && _lastCall % 2 == 0 && _performing == 0 ? Disk.Load(key).Set : null;

    private void Perform()
    {
        _performing++;
        while (_effects.Count > 0)
        {
            var effects = _effects.ToArray();
            _effects.Clear();
            foreach (var effect in effects)
                Perform(effect);
        }
        _performing--;
    }

    private void Perform(ReplicaEffect effect)
    {
        if (effect is not ReplicaEffect.Load)
            World.Trace(Id, () => SimText.Of(effect));
        switch (effect)
        {
            case ReplicaEffect.Load load:
                Later(World.Milliseconds(0, World.LoadMilliseconds), () => Tell((replica, effects) =>
                    replica.OnLoaded(load.Key, Disk.Load(load.Key), Time, effects)));
                break;
            case ReplicaEffect.Store store:
                Store(store);
                break;
            case ReplicaEffect.SaveMeta save:
                Disk.SaveMeta(save.Meta);
                break;
            case ReplicaEffect.BeginIncarnation begin:
                var incarnation = Incarnation.Of(Id, Disk.Starts, ++_serial);
                SaveSynced(meta => meta with { Tenure = incarnation, LeaseEnd = begin.LeaseBlock }, (replica, effects) =>
                    replica.OnIncarnationBegun(incarnation, begin.LeaseBlock, Time, effects));
                break;
            case ReplicaEffect.ExtendLease extend:
                SaveSynced(meta => meta with { LeaseEnd = extend.End }, (replica, _) =>
                    replica.OnLeaseExtended(extend.Incarnation, extend.End));
                break;
            case ReplicaEffect.SaveFence fence:
                SaveSynced(meta => meta, (replica, effects) => replica.OnFenceSaved(fence.Epoch, effects));
                break;
            case ReplicaEffect.SaveTerm save:
                SaveSynced(meta => meta, (replica, effects) => replica.OnTermSaved(save.Term, effects));
                break;
            case ReplicaEffect.RebuildTree rebuild:
                var keys = Disk.TreeEntries();
                Later(World.Milliseconds(1, 30), () =>
                {
                    foreach (var (token, hash) in keys)
                        rebuild.Tree.AddScanned(token, hash);
                    ReportDamage();
                    rebuild.Tree.CompleteScan();
                });
                break;
            case ReplicaEffect.Minted minted:
                Answer(minted.Call, minted, isLast: false);
                break;
            case ReplicaEffect.Stored stored:
                Answer(stored.Call, stored, isLast: true);
                break;
            case ReplicaEffect.Answered answered:
                Answer(answered.Call, answered, isLast: true);
                break;
            case ReplicaEffect.Refused refused:
                Answer(refused.Call, refused, isLast: true);
                break;
            case ReplicaEffect.Promised promised:
                Answer(promised.Call, promised, isLast: true);
                break;
            case ReplicaEffect.Fenced fenced:
                Answer(fenced.Call, fenced, isLast: true);
                break;
        }
    }

    private void Store(ReplicaEffect.Store store)
    {
        World.History.OnStored(store.Key, store.Set);
        World.Terms.OnStored(store.Set);
        if (Replica!.Role == ReplicaRole.Primary)
            World.Closings.OnPrimary(store.Key, store.Set);
        Disk.Store(store.Key, store.Set, store.FallbackFor, World.Now);
        foreach (var primary in store.FallbackFor)
            _hints.OnStored(primary, store.Key);
        _unsynced.Add(store.Ticket);
        Later(World.Milliseconds(0, 2), () => Tell((replica, effects) => replica.OnLogged(store.Ticket, effects)));
        if (_syncing)
            return;
        _syncing = true;
        Later(Stall + World.Milliseconds(1, World.Options.SyncMilliseconds), () =>
        {
            _syncing = false;
            SyncNow();
        });
    }

    private void SaveSynced(Func<ReplicaMeta, ReplicaMeta> change, Action<Replica, List<ReplicaEffect>> told) =>
        Later(Stall + World.Milliseconds(1, 10), () =>
        {
            Disk.SaveMeta(change(Replica!.Meta));
            SyncNow();
            Tell(told);
        });

    private void Answer(CallId call, ReplicaEffect effect, bool isLast)
    {
        if (_calls.TryGetValue(call, out var done))
        {
            if (isLast)
                _calls.Remove(call);
            done(effect);
        }
    }
}
