using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Listing;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// A replica's part in healing a damaged block (docs/internals/healing.md). Owned by one replica; not thread-safe.
/// <para>Invariants: (1) the replica does not open while it is suspended, or with records that were read before it was resumed;
/// (2) a primary that has forgotten its promises does not open; (3) keys in a lost range are not served until the replica is
/// complete, even after a restart.</para>
/// </summary>
internal sealed class ReplicaRepair(
    ReplicaContext context, PartitionId partition, ReplicaDisk disk, ReplicaDriver driver, PartitionTimers timers)
{
    /// <summary>A read that has failed may succeed later, and then the healer finds nothing to do.</summary>
    private static readonly TimeSpan RetryEvery = TimeSpan.FromSeconds(5);

    private IActorRef? _healer;
    private LostRange? _lost;
    private int _suspension;

    /// <summary>Whether the replica waits for the healer, which takes too long for requests to be queued.</summary>
    public bool IsHeld { get; private set; }

    private DiskDamage Damage => context.Disk.Damage;

    private bool IsOnlyPrimary => context.Ring.IsOnlyPrimary(partition, context.Self);

    public bool IsLost(BucketKey key) => _lost is not null && _lost.Reaches(partition, key);

    public bool IsLost(CommandBatch batch) => _lost is not null && batch.Keys.Any(key => IsLost(key.Name));

    public void OnOpening()
    {
        _suspension = Damage.SuspensionOf(partition);
        _lost = null;
    }

    /// <summary>Returns true if the replica must end its calls and reopen, which leads to the reply.</summary>
    public bool OnSuspend(IActorRef healer)
    {
        if (!Damage.IsSuspended(partition)) return false;
        var isNew = _healer is null;
        _healer = healer;
        return isNew;
    }

    /// <summary>Returns the metadata with which the replica opens, or null if it stays closed for now.</summary>
    public ReplicaMeta? OnOpened(StorageProtocol.ReplicaOpened opened)
    {
        var remembered = driver.IsStarted ? driver.Replica.Meta : null;
        var initial = context.Ring.InitialMeta(partition, context.Self);
        var isForgotten = opened.IsMetaUnreadable && remembered is null && initial.Role == ReplicaRole.Primary && !IsOnlyPrimary;
        IsHeld = true;
        if (isForgotten) Damage.SetLoss(partition, ReplicaLoss.Metadata);
        // The flag is read first, so a resumption in between changes the number.
        var isSuspended = Damage.IsSuspended(partition);
        if (_suspension != Damage.SuspensionOf(partition)) return RetryAfter(TimeSpan.Zero);
        if (isSuspended) _healer?.Tell(new Suspended(isForgotten ? null : remembered ?? opened.Meta ?? initial, opened.Lost));
        _healer = null;
        if (isSuspended || isForgotten) return RetryAfter(RetryEvery);
        timers.Cancel(nameof(Resume));
        if (opened is { Lost: not null, IsCleanedUp: false })
        {
            Damage.SetLoss(partition, ReplicaLoss.Records);
            disk.Send(new Cleanup(disk.Owner, partition, context.Disk.Data, opened, IsOnlyPrimary));
            return null;
        }
        IsHeld = false;
        _lost = opened.Lost;
        Damage.SetLoss(partition, _lost is null ? ReplicaLoss.None : ReplicaLoss.Records);
        // Memory may be ahead of what a failed write has left on disk.
        return opened.Meta ?? (opened.IsMetaUnreadable ? remembered?.AfterLoss(IsOnlyPrimary) : null) ?? initial;
    }

    /// <summary>Serves the lost range again once it has been refilled. Call it after the replica's effects.</summary>
    public void OnPerformed()
    {
        if (_lost is null || driver.Replica.Meta is { Role: ReplicaRole.Primary, IsWhole: false }) return;
        _lost = null;
        disk.Write(new StorageProtocol.DataWrite(DataKeys.Lost(partition), Value: null));
        Damage.SetLoss(partition, ReplicaLoss.None);
    }

    private ReplicaMeta? RetryAfter(TimeSpan delay)
    {
        timers.Start(nameof(Resume), new Resume(partition), delay);
        return null;
    }

    /// <summary>Closes a replica that <see cref="DiskDamage"/> marks as suspended. It replies <see cref="Suspended"/>.</summary>
    public sealed record Suspend(PartitionId Partition) : ILocalMessage;

    /// <summary>The replica is closed, and has no write in flight.</summary>
    /// <param name="Meta">Its metadata; null if that is neither readable nor in memory.</param>
    /// <param name="Lost">An earlier loss from which it has not recovered.</param>
    public sealed record Suspended(ReplicaMeta? Meta, LostRange? Lost) : ILocalMessage;

    /// <summary>Makes a replica that is held try to open again.</summary>
    public sealed record Resume(PartitionId Partition) : ILocalMessage;

    /// <summary>Runs a <see cref="LossCleanup"/>, and repeats the reply to the opening without what it has deleted.</summary>
    private sealed class Cleanup(
        IActorRef replica, PartitionId of, DataSet data, StorageProtocol.ReplicaOpened opened, bool isOnlyCopy)
        : DiskJob(replica, of)
    {
        protected override (object Result, long BackgroundBytes) Run(LsmStore store)
        {
            var hasDeletedData = false;
            try
            {
                hasDeletedData = DeleteData(store);
                var entries = new WriteBatch();
                LossCleanup.DeleteOrphanedEntries(entries, store, Partition, opened.Lost!);
                if (entries.Count > 0) Write(store, entries);
            }
            catch (StorageException)
            {
                // The healing of further damage repeats this. Otherwise a read discards an object that lacks a page.
            }
            if (!hasDeletedData) return (opened with { IsCleanedUp = true }, 0);
            var withoutDerived = opened with
            {
                IsCleanedUp = true, Tree = null, SavedTree = null, Counts = null, Totals = [], Indexes = IndexState.None,
                IsDueIndexComplete = false,
            };
            return (withoutDerived, 0);
        }

        private static void Write(LsmStore store, WriteBatch batch) =>
            store.Write(batch, new WriteOptions { UsesReserve = true }).ThrowIfRefused();

        /// <summary>Returns whether there were pages or objects to delete.</summary>
        private bool DeleteData(LsmStore store)
        {
            var batch = new WriteBatch();
            LossCleanup.DeleteOrphanedPages(batch, store, Partition);
            if (!isOnlyCopy) LossCleanup.DeleteBrokenObjects(batch, data, Partition, opened.Lost!);
            if (batch.Count == 0) return false;
            LossCleanup.DeleteDerived(batch, Partition);
            Write(store, batch);
            return true;
        }
    }
}
