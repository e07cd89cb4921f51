using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// Decides whether a replica runs, queues or refuses a request. A bounded number of requests wait while the metadata is loaded or
/// the keys of a dropped bucket are deleted. Further requests are refused as "not ready", as are all requests while the replica
/// closes, is being healed, or gives up its keys for an image. Owned by one replica; not thread-safe.
/// <para>Invariant: a request that is not admitted has changed no key.</para>
/// </summary>
internal sealed class ReplicaGate(ReplicaContext context, ReplicaComponents parts)
{
    /// <summary>Returns true if a request may run now, under the current ring. Otherwise queues or refuses it.</summary>
    public bool Admit(object request, Requester from)
    {
        var lifecycle = parts.Lifecycle;
        if (lifecycle.IsClosing)
        {
            Refuse(from, Refusal.NotReady);
            return false;
        }

        // The ring may have dropped a bucket, which closes the replica until its keys are deleted.
        if (lifecycle.IsOpening) parts.Images.FollowRing();
        else parts.Session.ApplyRing();
        var isVacant = parts.Vacancy.IsVacant;
        if (lifecycle.IsOpen && !isVacant) return true;

        var isHeld = isVacant || parts.Repair.IsHeld || parts.Images.IsHeld;
        var mayWait = !isHeld && lifecycle.HasRoom;
        if (mayWait) lifecycle.Queue(request, from);
        else Refuse(from, Refusal.NotReady);
        return false;
    }

    /// <summary>Like <see cref="Admit"/>, but also refuses the write while the engine is stalled.</summary>
    public bool AdmitWrite(object request, Requester from)
    {
        var isAdmitted = Admit(request, from);
        if (!isAdmitted) return false;

        // On a full disk, the replica decides by what the write stores.
        if (!context.Disk.IsBehind || context.Disk.IsFull) return true;
        StorageMetrics.CountBusy();
        Refuse(from, Refusal.Busy);
        return false;
    }

    public void Refuse(Requester from, Refusal refusal)
    {
        var fence = parts.Driver.IsStarted ? parts.Driver.Replica.Fence : RingEpoch.None;
        parts.Slot.Pass.Reply(from, new ReplicaProtocol.ReplicaRefused(context.Self, refusal, fence));
    }
}
