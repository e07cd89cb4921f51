using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.PartitionLogs;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Decisions;

/// <summary>
/// Answers a <see cref="LogProtocol.FindOldestReservation"/> from the disk.
/// <para>Invariant: the ring has the requester's epoch, and all copies are intact, both before and after the read.</para>
/// </summary>
internal sealed class OldestReservationJob(IActorRef replyTo, LogContext context, RingEpoch epoch, TimeSpan silence)
    : DiskJob(replyTo, default)
{
    protected override (object, long) Run(LsmStore store)
    {
        var ring = context.Requests.Ring;
        var self = context.Requests.Self;
        var partitions = ring.PartitionsOf(self, ring.Replicas).ToList();
        var oldest = ring.Epoch == epoch && CanTell(partitions) ? ReservationSurvey.OldestIn(store, ring, partitions) : 0;
        return (new LogProtocol.OldestReservation(self, CanTell(partitions) ? oldest : 0) { Silence = silence }, 0);
    }

    private bool CanTell(List<PartitionId> partitions) => context.Requests.Ring.Epoch == epoch && partitions.TrueForAll(
        one => !context.Disk.Incomplete[one.Value] && !context.Disk.Damage.Affects(one)
            && context.Disk.LogHealth[one] == LogHealth.Intact);
}
