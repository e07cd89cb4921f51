using Akka.Actor;
using Akka.Event;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;
using KvStore.Node.Disk;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// A replica's part in the scrub: it compares its hash tree and its due index with its states. Nothing else reads all states,
/// and a wrong tree could hide a missing key from every exchange. Owned by one replica; not thread-safe.
/// </summary>
internal sealed class ReplicaScrub(ReplicaDriver driver, ReplicaDisk disk, Action onDueEntryMissing, ILoggingAdapter log)
{
    private Running? _running;

    /// <summary>Call it when the replica has no pending effect, so that the tree has the writes of the snapshot.</summary>
    public void Begin(IActorRef scrub)
    {
        var tree = driver.Replica.Tree;
        var check = new PartitionCheck(disk.Owner, driver.Replica.Partition);
        _running = new Running(check, scrub, tree, tree.IsComplete ? tree.Root : null);
        disk.Send(check);
    }

    /// <summary>Repairs what the check has found. Call it only while the replica is open.</summary>
    public void Repair(PartitionCheck.Result result)
    {
        if (_running is not { } running || running.Check != result.Of) return;
        driver.ReportDamage(result.Unreadable, hasHoles: false);
        if (result.LacksDueEntry) onDueEntryMissing();
        var isComparable = running.Root is not null && result.Root is not null && !running.Tree.IsRetired;
        if (!isComparable || running.Root == result.Root) return;
        log.Error(
            "The hash tree of {Partition} does not match its keys, and is rebuilt. Check this node's disk and memory",
            driver.Replica.Partition);
        driver.Replica.RebuildTree(running.Tree.Keys, driver.Effects);
    }

    /// <summary>Lets the scrub continue, after a result, or if a reopening may have discarded the check.</summary>
    public void End(PartitionCheck? check = null)
    {
        if (_running is not { } running || (check is not null && check != running.Check)) return;
        _running = null;
        running.Scrub.Tell(new Checked(running.Check.Partition), ActorRefs.NoSender);
    }

    /// <summary>To the replicas: checks a partition. The reply is <see cref="Checked"/>.</summary>
    public sealed record Check(PartitionId Partition) : ILocalMessage;

    public sealed record Checked(PartitionId Partition) : ILocalMessage;

    /// <param name="Root">The tree's root as of the snapshot, or null if it was incomplete.</param>
    private sealed record Running(PartitionCheck Check, IActorRef Scrub, HashTree Tree, ulong? Root);
}
