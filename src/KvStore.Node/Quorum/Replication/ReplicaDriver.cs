using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.Announcements;
using KvStore.Node.Clocks;
using KvStore.Node.Disk;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// Holds a partition's <see cref="Core.Replication.Replica"/>, performs its effects, and passes the replies of storage back to
/// it. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) effects are performed in the order in which they were produced; (2) key counts change before a write is
/// sent to storage; (3) after a crash, the previous incarnation's last dot counter is recovered only from the saved tree, or
/// from the first scan of the partition if everything was readable.</para>
/// </summary>
/// <param name="context">The node's replica context.</param>
/// <param name="slot">The replica's slot.</param>
/// <param name="disk">Receives the loads and writes.</param>
/// <param name="counts">The partition's key counts, which each change updates.</param>
/// <param name="indexes">The partition's indexes.</param>
/// <param name="treeSaver">Saves the partition's hash tree.</param>
/// <param name="calls">Receives the results of calls.</param>
/// <param name="clock">The partition's clock.</param>
/// <param name="beginFetch">Starts the fetch of a large object.</param>
/// <param name="log">The shard's log.</param>
internal sealed class ReplicaDriver(
    ReplicaContext context, ReplicaShardView slot, ReplicaDisk disk, PartitionCounts counts, KeyIndexes indexes,
    TreeSaver treeSaver, ReplicaCalls calls, PartitionClock clock, Action<CellFetch> beginFetch, ILoggingAdapter log)
{
    private readonly StoreReports _reports = new(context.Announcements);

    /// <summary>The large objects that have calls, and some whose calls have ended.</summary>
    private readonly HashSet<BucketKey> _large = [];
    private readonly List<StorageProtocol.DataWrite> _derived = [];
    private Replica? _replica;
    private Incarnation? _lastIncarnation;
    private long _recoveryScan;

    public bool IsStarted => _replica is not null;

    /// <summary>The replica. Valid after <see cref="Start"/>.</summary>
    public Replica Replica => _replica!;

    /// <summary>The effects that await <see cref="Perform()"/>.</summary>
    public List<ReplicaEffect> Effects { get; } = [];

    public ReplicaTime Now => clock.At(in slot.Pass.Time);

    /// <summary>The time at which the last store has completed, or null if there was none.</summary>
    public TimeSpan? LastStoredAt { get; private set; }

    public PartitionSize Size => new(Replica.Tree.Keys, counts.Bytes, context.Options.IsLarge(Replica.Tree.Keys, counts.Bytes));

    private PartitionId Partition => slot.Address.Partition;

    /// <param name="replica">The new replica.</param>
    /// <param name="interrupted">The incarnation whose counter must be recovered, if it did not end in a clean shutdown.</param>
    /// <param name="lastDot">The last dot according to the saved tree; null without one.</param>
    public void Start(Replica replica, Incarnation? interrupted, Dot? lastDot)
    {
        _replica = replica;
        if (lastDot is not { } saved) _lastIncarnation = interrupted;
        else if (saved.Incarnation == interrupted) replica.OnRecovered(saved.Incarnation, saved.Counter, Effects);
        replica.Start(Effects);
    }

    /// <summary>Resumes after a restart of storage, and repeats the synced metadata writes that were not confirmed.</summary>
    public void Reopen(ReplicaMeta meta)
    {
        _lastIncarnation = null;
        _reports.OnCommitted(long.MaxValue, Now.WallMilliseconds);
        Replica.OnStorageLost(meta, Effects);
        Effects.AddRange(disk.TakeUnsynced());
    }

    /// <summary>Performs the effects, including those that they cause, until none remain.</summary>
    public void Perform()
    {
        for (var i = 0; i < Effects.Count; i++) Perform(Effects[i]);
        Effects.Clear();
    }

    /// <summary>Whether a large object has calls, which may read its pages from disk.</summary>
    public bool HasLargeObjects()
    {
        if (_large.Count > 0) _large.RemoveWhere(key => !Replica.HasCalls(key));
        return _large.Count > 0;
    }

    /// <summary>Runs the calls of a loaded key. On a shard, a large object becomes a message, which goes to a worker.</summary>
    public void OnLoaded(BucketKey key, LoadResult result)
    {
        var isLarge = result.Set is { Cells.IsLarge: true };
        if (isLarge) _large.Add(key);
        if (!isLarge || slot.Pass.MayBlock) Replica.OnLoaded(key, result, Now, Effects);
        else slot.Address.Tell(new StorageProtocol.Loaded(disk.WriterId, key, result), ActorRefs.NoSender);
    }

    public void OnStored(StoreTicket ticket)
    {
        var now = Now;
        LastStoredAt = now.Now;
        _reports.OnCommitted(ticket.Value, now.WallMilliseconds);
        Replica.OnStored(ticket, now, Effects);
    }

    /// <summary>Notifies the replica if the commit made an incarnation, a lease, a fence or a promise durable.</summary>
    public void OnMetaSynced(long tag)
    {
        switch (disk.TakeSynced(tag))
        {
            case ReplicaEffect.BeginIncarnation begin:
                Replica.OnIncarnationBegun(disk.BegunIncarnation, begin.LeaseBlock, Now, Effects);
                break;
            case ReplicaEffect.ExtendLease extend:
                Replica.OnLeaseExtended(extend.Incarnation, extend.End);
                break;
            case ReplicaEffect.SaveFence fence:
                Replica.OnFenceSaved(fence.Epoch, Effects);
                break;
            case ReplicaEffect.SaveTerm promise:
                Replica.OnTermSaved(promise.Term, Effects);
                break;
        }
    }

    /// <summary>
    /// Adds a part of a scan to its tree, or subtracts it. Unreadable keys are reported before the scan is marked complete.
    /// Returns false for an unknown scan.
    /// </summary>
    public bool OnScanned(StorageProtocol.Scanned piece)
    {
        if (disk.FindScan(piece.Tag) is not var (scan, tree)) return false;
        if (scan.Deleted is null)
        {
            foreach (var (token, hash) in piece.Entries) tree.AddScanned(new Token(token), hash);
        }
        else
        {
            foreach (var (token, hash) in piece.Entries) tree.Update(new Token(token), before: hash, after: 0);
            treeSaver.OnSubtracted(tree, piece.Entries);
        }
        if (piece.HasHoles || piece.Unreadable.Count > 0) _lastIncarnation = null;
        ReportDamage(piece.Unreadable, piece.HasHoles);
        if (!piece.IsLast) return true;
        disk.EndScan(piece.Tag);
        tree.CompleteScan();
        RecoverCounter(piece);
        return true;
    }

    public void ReportDamage(IReadOnlyList<BucketKey> unreadable, bool hasHoles)
    {
        foreach (var key in unreadable) Replica.OnDamageFound(key, Effects);
        if (hasHoles) Replica.OnDamageFound(ReplicaDisk.Hole, Effects);
    }

    /// <summary>
    /// Recovers the previous incarnation's counter from the first scan, which precedes all writes of this start. Unless something
    /// was unreadable, the replica has all writes of that incarnation up to the highest counter found.
    /// </summary>
    private void RecoverCounter(StorageProtocol.Scanned last)
    {
        if (last.Tag != _recoveryScan || _lastIncarnation is not { } earlier) return;
        if (last.Highest > 0) Replica.OnRecovered(earlier, last.Highest, Effects);
        _lastIncarnation = null;
    }

    private void Perform(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Store store:
                // A replica that is being filled gets nothing that the complete ones lack.
                if (Replica.Meta.IsWhole) _reports.OnStore(store);
                if (store.Pages is not null) _large.Add(store.Key);
                disk.Store(store, DerivedFrom(store));
                break;
            case ReplicaEffect.Stored stored:
                if (!calls.TryCallBack(stored.Call, stored)) calls.Reply(stored.Call, context.Stored);
                break;
            case ReplicaEffect.Minted minted:
                calls.Notify(
                    minted.Call,
                    new ReplicaMessages.ReplicaMinted(disk.Owner, minted.Dot, minted.Set) { Proposal = minted.Proposal });
                break;
            default:
                PerformRare(effect);
                break;
        }
    }

    private void PerformRare(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Load load:
                if (disk.TryLoad(load.Key, out var held)) OnLoaded(load.Key, held);
                break;
            case ReplicaEffect.Fetch fetch:
                beginFetch(fetch.Cells);
                break;
            case ReplicaEffect.WritePages write:
                disk.Write(write.Key, write.Pages);
                break;
            case ReplicaEffect.PageLost lost:
                OnPageLost(lost.Key);
                break;
            case ReplicaEffect.SaveMeta save:
                disk.SaveMeta(save.Meta);
                break;
            case ReplicaEffect.BeginIncarnation or ReplicaEffect.ExtendLease or ReplicaEffect.SaveFence or ReplicaEffect.SaveTerm:
                disk.SyncMeta(effect, Replica.Meta);
                break;
            case ReplicaEffect.RebuildTree rebuild:
                var scan = disk.Scan(rebuild.Tree, _lastIncarnation);
                if (_recoveryScan == 0) _recoveryScan = scan;
                break;
            case ReplicaEffect.Damaged damaged:
                counts.Invalidate();
                StorageMetrics.CountDamage();
                log.Error(
                    "The key {Key} in {Partition} cannot be read. The copies on other nodes replace it", damaged.Key, Partition);
                break;
            default:
                Complete(effect);
                break;
        }
    }

    /// <summary>Updates the counts, and returns the records that change with a state.</summary>
    private StorageProtocol.DataWrite[] DerivedFrom(ReplicaEffect.Store store)
    {
        _derived.Clear();
        if (counts.OnChange(store.Key, store.Before, store.Set) is { } count) _derived.Add(count);
        indexes.OnStore(store, _derived);
        treeSaver.OnStore(store, Replica.CurrentIncarnation, _derived);
        return [.. _derived];
    }

    /// <summary>Adds what the replica knows of repeated requests, which must match the state that the read returns.</summary>
    private IWireMessage ReplyTo(ReplicaEffect.Answered read)
    {
        var reply = new ReplicaProtocol.ReplicaRead(context.Self, read.Answer);
        if (calls.ReadOf(read.Call) is not { } request) return reply;
        if (request.OmitsValues) return reply with { Answer = read.Answer with { Set = read.Answer.Set.WithoutValues() } };
        if (!request.RepeatedWrite.IsNone) return ReplyToSearch(request.RepeatedWrite, reply);
        var cache = Replica.CachedReplies;
        var now = Now.Now;
        var answers = cache.FindAll(request.Repeats);
        var conflictAge = answers.IsEmpty ? null : cache.RecentConflicts.AgeOf(request.Key, now);
        return reply with
        {
            Answers = answers,
            ConflictAge = conflictAge,
            IntactFor = request.Repeats.IsEmpty || Replica.Promised.IsNone ? TimeSpan.Zero : cache.IntactFor(now),
        };
    }

    /// <summary>Adds what the replica knows of a repeated plain write.</summary>
    private IWireMessage ReplyToSearch(RequestId write, ReplicaProtocol.ReplicaRead reply)
    {
        // The reply would count as proof that no attempt has arrived.
        if (Replica.IsInDoubt(write, reply.Answer.Set))
            return new ReplicaProtocol.ReplicaRefused(context.Self, Refusal.NotReady, Replica.Fence);
        var found = reply with
        {
            EarlierDot = Replica.DotOf(write, reply.Answer.Set),
            IntactFor = Replica.RequestsIntactFor(Now.Now),
        };
        return found;
    }

    /// <summary>Delivers the result of a call.</summary>
    private void Complete(ReplicaEffect result)
    {
        switch (result)
        {
            case ReplicaEffect.Answered read:
                if (calls.TryCallBack(read.Call, result)) break;
                calls.Reply(read.Call, ReplyTo(read));
                break;
            case ReplicaEffect.Refused refused:
                if (refused.Refusal == Refusal.Busy && context.Disk.IsFull) StorageMetrics.CountBusy();
                if (calls.TryCallBack(refused.Call, result)) break;
                calls.Reply(refused.Call, new ReplicaProtocol.ReplicaRefused(context.Self, refused.Refusal, refused.Fence));
                break;
            case ReplicaEffect.Fenced fenced:
                if (calls.TryCallBack(fenced.Call, result)) break;
                calls.Reply(fenced.Call, new ReplicaProtocol.ReplicaFenced(context.Self, Partition, fenced.Epoch));
                break;
            case ReplicaEffect.Promised promised:
                if (calls.TryCallBack(promised.Call, result)) break;
                calls.Reply(promised.Call, new LeaderProtocol.TermPromised(context.Self, Partition, promised.Term)
                {
                    Latest = Replica.LatestTimestamp(Now),
                });
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void OnPageLost(BucketKey key)
    {
        if (!context.Ring.IsOnlyPrimary(Partition, context.Self)) Replica.OnPageLost(key, Now, Effects);
        else
            log.Error(
                "A part of the key {Key} cannot be read, and there is no other copy. Delete the key, or restore it from a backup",
                key);
    }
}
