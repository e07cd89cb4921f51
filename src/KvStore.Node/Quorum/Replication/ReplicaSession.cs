using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Transport.Loop;
using static KvStore.Node.Replication.ReplicaMessages;

namespace KvStore.Node.Replication;

/// <summary>
/// Takes a replica through the states of its <see cref="ReplicaLifecycle"/>: it opens the replica, applies each ring, deletes
/// dropped buckets, and closes it. Owned by one replica; not thread-safe.
/// <para>A restart of the replica or of the storage actor ends the calls in flight with an unknown outcome, and reloads the
/// metadata after all earlier storage requests.</para>
/// </summary>
internal sealed class ReplicaSession(ReplicaContext context, ReplicaComponents parts)
{
    private static readonly TimeSpan ExpireEvery = TimeSpan.FromSeconds(1);

    private PreferenceList? _primaries;
    private bool _isExpiryScheduled;

    /// <summary>During a deletion of most keys: the number of those that remain, from which a new tree is built.</summary>
    private long? _remainingKeys;

    /// <summary>The ring that <see cref="ApplyRing"/> has last seen.</summary>
    public Ring Applied { get; private set; } = null!;

    private Replica Replica => parts.Driver.Replica;

    private List<ReplicaEffect> Effects => parts.Driver.Effects;

    private ReplicaTime Now => parts.Driver.Now;

    public void Open()
    {
        parts.Lifecycle.BeginOpening();
        parts.Host.OnOpening();
        parts.Exchanges.EndAll();
        parts.Fetches.Forget();
        parts.Sources.ReleaseAll();
        parts.Reaping.Abort();
        parts.Counts.OnOpening();
        parts.Repair.OnOpening();
        parts.Fill.OnOpening();
        parts.Images.OnOpening();
        parts.Vacancy.OnOpening();
        parts.Scrub.End();
        parts.Disk.Open();
    }

    public void OnOpened(StorageProtocol.ReplicaOpened opened)
    {
        // A restart of storage has lost the adoption of an image, and all later writes. Only a new replica can adopt it again.
        if (opened.Image is not null && parts.Driver.IsStarted)
        {
            parts.Slot.Restart();
            return;
        }
        parts.Disk.Generation = opened.Generation;
        var meta = parts.Repair.OnOpened(opened);
        if (meta is not null && opened.Image is { } mark) meta = OpenImage(mark, meta, hasLostRecords: opened.Lost is not null);
        if (meta is null)
        {
            parts.Reporter.ReportReady();
            parts.Reporter.RepeatIncomplete();
            parts.Lifecycle.ReleaseQueued();
            return;
        }
        parts.Lifecycle.EndOpening();

        // The keys count as a fallback's from now on. If the mark became readable again, it would discard the new ones.
        if (opened.IsImageUnreadable) parts.Disk.Write(new StorageProtocol.DataWrite(DataKeys.Image(parts.Partition), null));
        foreach (var write in opened.StagedPageDeletes) parts.Disk.Write(write);
        parts.Counts.OnOpened(opened.Counts, opened.Totals);
        parts.Indexes.OnOpened(opened.Indexes);
        parts.Reaping.OnOpened(opened.IsDueIndexComplete);
        if (parts.Driver.IsStarted) Reopen(meta, opened);
        else Begin(meta, opened);
        Replica.CachedReplies.OnOpened(meta.IsUnused, Now.Now);
        Replica.Reserved.Load(opened.Reservations);
        parts.Driver.ReportDamage([], hasHoles: opened.Reservations.Any(static record => record.State.IsEmpty));
        _primaries = PreferenceListIn(context.Ring);
        Perform();
        // Apply a ring from a disaster recovery (a new generation) that arrived while the replica was not open, because no second
        // notification is sent.
        if (context.Ring.Epoch.Generation > Replica.Fence.Generation && parts.Lifecycle.IsOpen) ApplyRing();
        parts.Lifecycle.ReleaseQueued();
    }

    /// <summary>Ends the calls in flight, as a restart of storage does.</summary>
    public void Suspend(IActorRef healer)
    {
        var mustReopen = parts.Repair.OnSuspend(healer);
        if (!mustReopen) return;
        parts.Exchanges.EndAll();
        parts.Reaping.Abort();
        if (!parts.Lifecycle.IsOpening) parts.Driver.Reopen(Replica.Meta);
        parts.Driver.Perform();
        Open();
    }

    public void OnClose()
    {
        parts.Lifecycle.BeginClosing();
        if (parts.Lifecycle.IsOpening)
        {
            // Nothing has changed since the replica began to open, so there is nothing to save.
            parts.Slot.Stop(isSaved: parts.Images.IsKept);
            return;
        }
        parts.Reaping.Abort();
        EndFetches();
        Perform();
    }

    /// <summary>Ends the background work of a replica that stops or has failed.</summary>
    public void Stop()
    {
        parts.Exchanges.OnStopped();
        parts.Reaping.Abort();
        parts.Sources.ReleaseAll();
    }

    /// <summary>Like <see cref="IfOpen"/>, for messages that may be ignored while the replica is not open.</summary>
    public void WhenOpen(Action action) => IfOpen(action);

    /// <summary>
    /// Runs an action if the replica is open, and returns false otherwise. It first applies the current ring, because a replica
    /// without client requests learns of a new ring only here. It would otherwise reject exchanges, and keep data that it does
    /// not own, forever.
    /// </summary>
    public bool IfOpen(Action action)
    {
        if (!parts.Lifecycle.IsOpen) return false;
        ApplyRing(always: true);
        if (!parts.Lifecycle.IsOpen) return false;
        action();
        Perform();
        return true;
    }

    /// <summary>
    /// Raises the fence to the current ring: for a request, which costs a comparison, only if the ring affects the partition.
    /// If the ring has dropped or emptied buckets, new requests wait, requests in flight finish, and the keys are deleted on
    /// disk. The fence is raised last, so the deletion is repeated after a crash.
    /// </summary>
    public void ApplyRing(bool always = false)
    {
        var ring = context.Ring;
        Applied = ring;
        if (parts.Lifecycle.IsDeleting || (always ? ring.Epoch : ring.EpochOf(parts.Partition)) <= Replica.Fence) return;
        if (ring.Buckets.GoneSince(Replica.Fence) is { } gone)
        {
            parts.Lifecycle.BeginDeletion(ring, gone);
            parts.Exchanges.EndAll();
            parts.Reaping.Abort();
            EndFetches();
        }
        else RaiseFence(ring);
        Perform();
    }

    public void OnBucketsDeleted()
    {
        var ring = parts.Lifecycle.EndDeletion();
        Replica.OnBucketsGone(Now.Now);
        if (_remainingKeys is { } keys) Replica.RebuildTree(keys, Effects);
        RaiseFence(ring);
        Perform();
        parts.Lifecycle.ReleaseQueued();
    }

    public void BeginFetch(CellFetch fetch)
    {
        if (parts.Lifecycle.IsOpen) parts.Fetches.Begin(fetch);
        else Replica.OnFetchFailed(fetch, Now, Effects);
    }

    public void OnExpireOverdue()
    {
        _isExpiryScheduled = false;
        if (parts.Lifecycle.IsOpening) return;
        Replica.ExpireProposals(Now, Effects);
        if (!Replica.Reserved.IsEmpty) WhenOpen(parts.Reservations.Check);
        Perform();
    }

    /// <summary>
    /// Performs the pending effects. Once no call is in flight, starts a pending deletion of buckets or a pending shutdown.
    /// </summary>
    public void Perform()
    {
        parts.Driver.Perform();
        if (!_isExpiryScheduled) ScheduleExpiry();
        parts.Reservations.ResumeListings();
        parts.Repair.OnPerformed();
        parts.Reporter.Report(Replica, isReady: !parts.Disk.HasUnsyncedMeta);
        if (parts.Lifecycle.IsOpen) MaintainDerivedRecords();
        if (parts.Lifecycle.IsOpen || Replica.PendingCalls > 0) return;
        var deletion = parts.Lifecycle.TakeDeletion();
        if (deletion is { } gone) DeleteBuckets(gone);
        else if (parts.Lifecycle.IsClosing && !parts.Lifecycle.IsDeleting && parts.Disk.ClosingTag == 0)
        {
            parts.Counts.Save();
            parts.Disk.Close(Replica);
        }
    }

    /// <summary>Returns the metadata with which the replica adopts its image, or null if it stays closed for now.</summary>
    private ReplicaMeta? OpenImage(ImageMark mark, ReplicaMeta stored, bool hasLostRecords)
    {
        if (!parts.Images.Adopts(mark, hasLostRecords)) return null;
        var meta = mark.MetaAfterAdoption(stored);
        parts.Disk.SyncWithMeta([new(DataKeys.Image(parts.Partition), Value: null)], meta);
        return meta;
    }

    /// <summary>An incomplete replica builds no indexes, because a single pass after its fill is cheaper.</summary>
    private void MaintainDerivedRecords()
    {
        var replica = Replica;
        var meta = replica.Meta;
        var isLarge = meta is { Role: ReplicaRole.Primary, MustCompare: false } && parts.Driver.Size.IsLarge;
        if (isLarge && meta.IsWhole) parts.Indexes.Build();

        // The first checkpoints of all partitions could use up the reserve of a full disk.
        var mayBeginSaving = isLarge && !context.Disk.IsFull;
        parts.TreeSaver.Save(replica.Tree, mayBeginSaving);
    }

    /// <summary>The tree is corrected by reading either the deleted keys or the remaining ones, whichever are fewer.</summary>
    private void DeleteBuckets(GoneBuckets gone)
    {
        var tree = Replica.Tree;
        var deleted = parts.Counts.KeysOf(gone.Includes);
        var remaining = Math.Max(tree.Keys - deleted, parts.Counts.KeysOf(bucket => !gone.Includes(bucket)));
        _remainingKeys = deleted > remaining ? remaining : null;
        parts.TreeSaver.Suspend();
        if (_remainingKeys is null && !tree.IsRetired)
        {
            tree.BeginScan();
            parts.Disk.ScanDeleted(tree, gone);
        }
        parts.Counts.Invalidate(gone);
        parts.Indexes.OnBucketsDeleted(gone);
        parts.Disk.DeleteBuckets(gone, parts.Indexes.IsMaintained);
    }

    /// <summary>The outcome of the last writes is unknown, so the replica rebuilds its tree.</summary>
    private void Reopen(ReplicaMeta meta, StorageProtocol.ReplicaOpened opened)
    {
        parts.TreeSaver.Reset(opened.HasSavedTreeRecords);
        parts.Driver.Reopen(meta);
    }

    /// <summary>Returns the tree of the stored states if there is one, and otherwise an empty one for a scan to fill.</summary>
    private HashTree FirstTree(StorageProtocol.ReplicaOpened opened, bool stoppedCleanly, int maxDepth)
    {
        if (opened.Image?.Summary is { } image) return image.Tree.LimitedTo(maxDepth);
        if (opened.SavedTree is { } saved) return saved.Tree.LimitedTo(maxDepth);

        // Beside other records of a saved tree, this one is a checkpoint that lacks their changes.
        var isReadable = HashTree.TryRead(opened.Tree, out var stored);
        if (isReadable && stoppedCleanly && !opened.HasSavedTreeRecords) return stored!.LimitedTo(maxDepth);
        var keys = Math.Max(stored?.Keys ?? 0, parts.Counts.KeysOf(static _ => true));
        return new HashTree(Math.Min(HashTree.DepthFor(keys), maxDepth), isComplete: false);
    }

    private void Begin(ReplicaMeta meta, StorageProtocol.ReplicaOpened opened)
    {
        var stoppedCleanly = opened.Meta is not null && context.Disk.TakesOver(parts.Partition);
        var options = context.OptionsOfNewReplica();
        var tree = FirstTree(opened, stoppedCleanly, options.MaxTreeDepth);
        var pages = new StoredPages(context.Disk.Store, context.Self, parts.Partition)
        {
            BeforeDiskRead = EventLoop.BeforeBlocking,
            Level = () => context.Ring.Level,
        };
        var retries = context.RetriesOf(parts.Partition);
        var replica = new Replica(parts.Partition, meta, stoppedCleanly, tree, options, retries)
        {
            Pages = pages,
            ReadCached = parts.Disk.TryReadSmall,
            IsUndecodable = parts.Disk.IsUndecodable,
            IsDiskFull = () => context.Disk.IsFull,
        };
        if (opened.SavedTree is { } saved) parts.TreeSaver.Resume(saved, tree);
        else parts.TreeSaver.Reset(opened.HasSavedTreeRecords);

        // A resumed incarnation skips the rest of its lease, and its origins cover those counters.
        if (stoppedCleanly && meta.Tenure is { } resumed) parts.TreeSaver.LastDot = new Dot(resumed, meta.LeaseEnd);
        parts.Driver.Start(replica, stoppedCleanly ? null : meta.Tenure, opened.SavedTree?.LastDot);
    }

    private void RaiseFence(Ring ring)
    {
        parts.Slot.Pass.DiscardTime(); // the ring may have arrived during the pass
        // A departed primary may be the only one that has accepted a command.
        if (_primaries?.HasSamePrimaries(PreferenceListIn(ring)) != true) Replica.CachedReplies.MarkIncomplete(Now.Now);
        _primaries = PreferenceListIn(ring);
        Replica.OnFence(
            CallId.None, ring.Epoch, ring.RoleOf(parts.Partition, context.Self), Effects,
            ring.IsOnlyPrimary(parts.Partition, context.Self));
    }

    private PreferenceList PreferenceListIn(Ring ring) => ring.PreferenceList(parts.Partition, ring.Replicas);

    /// <summary>Ends all fetches and releases all snapshots. Neither may outlive a bucket's keys or the replica.</summary>
    private void EndFetches()
    {
        parts.Fetches.EndAll();
        parts.Sources.ReleaseAll();
    }

    private void ScheduleExpiry()
    {
        var holdsReservations = !Replica.Reserved.IsEmpty && Replica.Role == ReplicaRole.Primary;
        if (!Replica.HasProposals && !holdsReservations) return;
        _isExpiryScheduled = true;
        parts.Slot.Timers.Start(ExpireOverdue.Instance, ExpireOverdue.Instance, ExpireEvery);
    }
}
