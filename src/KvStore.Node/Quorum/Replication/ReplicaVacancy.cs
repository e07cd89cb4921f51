using Akka.Actor;
using KvStore.Core;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Disk;

namespace KvStore.Node.Replication;

/// <summary>
/// Removes all keys of a replica that is no primary, either for good or to replace them with an image. The replica first refuses
/// requests, so that the caller can check that no hint refers to its keys. It then restarts from its state on disk. Owned by one
/// replica; not thread-safe.
/// <para>Invariants: (1) the keys are removed only if the replica has admitted no request since it reported the vacancy; (2) a
/// primary has adopted all dots that were minted here; (3) the incarnation ends in the same batch.</para>
/// </summary>
internal sealed class ReplicaVacancy(ReplicaContext context, ReplicaComponents parts)
{
    /// <summary>A caller that has failed, or has found a hint, sends no further message.</summary>
    private static readonly TimeSpan LastsFor = TimeSpan.FromSeconds(1);

    private Vacancy? _vacancy;

    /// <summary>Whether the replica refuses requests. A ring that affects the partition may make it a primary.</summary>
    public bool IsVacant =>
        _vacancy is { } vacancy && parts.Driver.Now.Now < vacancy.Until && Epoch == vacancy.Epoch;

    private RingEpoch Epoch => context.Ring.ImageEpochOf(parts.Partition);

    private Replica Replica => parts.Driver.Replica;

    public void OnOpening() => _vacancy = null;

    public void Vacate(IActorRef requester)
    {
        if (Replica.Role == ReplicaRole.Primary) return;

        // Without the keys, no replica would vouch for the dots that were minted here, and their tombstones would never be
        // reaped. A write that only this replica has stored would be lost.
        if (!Replica.IsRetired)
        {
            parts.Retirement.Retire();
            return;
        }
        var id = IsVacant ? _vacancy!.Id : context.Disk.NextLife();
        _vacancy = new Vacancy(id, Epoch, parts.Driver.Now.Now + LastsFor);

        // The hint actor learns of a stored copy from the replica's reply. The detour through storage puts this reply after
        // all of those, so that the caller's count of hints includes them.
        if (Replica.PendingCalls == 0)
            parts.Disk.AfterWrites(() => requester.Tell(new HandoffMessages.Vacated(id), ActorRefs.NoSender));
    }

    public void Drop(HandoffMessages.DropKeys request)
    {
        var (begin, end) = DataKeys.KeysOf(parts.Partition);
        if (MayRemoveKeys(request.Vacancy)) Restart(new(begin, Value: null, end));
    }

    /// <summary>The mark keeps the restarted replica closed until the job has ended, and after a crash.</summary>
    public void Install(HandoffMessages.InstallImage request, IActorRef requester)
    {
        // The healer may have suspended the replica since it was vacated. Without a reply, the move would wait for a timeout.
        var mayInstall = parts.Lifecycle.IsOpen && MayRemoveKeys(request.Vacancy)
            && ImageMark.IsAwaited(context.Ring, parts.Partition, request.Epoch);
        if (!mayInstall)
        {
            requester.Tell(new HandoffMessages.ImageFound(IsInstalled: false), ActorRefs.NoSender);
            return;
        }
        var mark = new ImageMark(request.Epoch, Summary: null);
        var installation = new ImageInstallation(parts.Disk.Owner, request, requester);
        Restart(new(DataKeys.Image(parts.Partition), mark.ToBytes()), installation);
    }

    private bool MayRemoveKeys(long vacancy)
    {
        // The vacancy has lapsed, and the replica has since acknowledged a write as a fallback. Its copy would be erased.
        var isUnbroken = IsVacant && _vacancy!.Id == vacancy;
        return isUnbroken && Replica.PendingCalls == 0 && Replica.IsRetired;
    }

    private void Restart(StorageProtocol.DataWrite write, DiskJob? job = null)
    {
        Invariant.Check(Replica.Role == ReplicaRole.Fallback, "only a replica that is no primary gives up its keys");

        // A later dot of the same incarnation would supersede the removed writes, which other replicas still hold.
        var meta = Replica.Meta with { Tenure = null, LeaseEnd = 0, Origins = VersionVector.Empty };
        parts.TreeSaver.Reset(hasRecords: parts.TreeSaver.IsSaving);
        parts.Disk.SyncWithMeta([write, new(DataKeys.Tree(parts.Partition), Value: null)], meta);
        if (job is not null) parts.Disk.Send(job);
        parts.Slot.Restart();
    }

    private sealed record Vacancy(long Id, RingEpoch Epoch, TimeSpan Until);
}
