using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Disk;

namespace KvStore.Node.Replication;

/// <summary>
/// Reports a replica's key count, completeness and readiness to the rest of the node. Owned by one replica;
/// not thread-safe.
/// <para>Invariants: (1) an event is published each time the replica becomes incomplete, because it must then exchange with every
/// other primary; (2) the parent is notified once, when the replica can mint dots: its incarnation and lease are on disk.</para>
/// </summary>
internal sealed class ReplicaReporter(PartitionId partition, NodeDisk disk, IActorRef parent, EventStream events)
{
    private bool _wasComplete = true;
    private bool _wasReady;

    public void Report(Replica replica, bool isReady)
    {
        var isComplete = replica.Role != ReplicaRole.Primary || replica.Meta.IsWhole;
        if (!isComplete && _wasComplete) events.Publish(new ReplicaExchanges.ReplicaIncomplete(partition));
        _wasComplete = isComplete;
        // Neighboring entries belong to other shards, so needless writes would contend for their cache lines.
        if (disk.Incomplete[partition.Value] == isComplete) disk.Incomplete[partition.Value] = !isComplete;
        if (KeysOf(replica) is { } keys && disk.Keys[partition.Value] != keys) disk.Keys[partition.Value] = keys;
        if (isReady) ReportReady();
    }

    /// <summary>Also called for a replica that damage keeps closed, which must not keep the node from starting.</summary>
    public void ReportReady()
    {
        if (_wasReady) return;
        _wasReady = true;
        parent.Tell(new ReplicaMessages.ReplicaReady(partition));
    }

    /// <summary>Makes the next report publish the event again if the replica is still incomplete.</summary>
    public void RepeatIncomplete() => _wasComplete = true;

    /// <summary>Returns null while a scan builds the tree, whose count may then be too low or even negative.</summary>
    private static long? KeysOf(Replica replica)
    {
        // A fallback's tree is never scanned, so it would subtract delivered copies that it has not counted.
        if (replica.Role == ReplicaRole.Fallback) return 0;
        return replica.Tree.IsComplete ? replica.Tree.Keys : null;
    }
}
