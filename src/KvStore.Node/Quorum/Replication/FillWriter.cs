using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// Stores what the streams of a fill bring to a replica: batches to merge, or whole tables. Owned by one replica; not
/// thread-safe.
/// <para>Invariants: (1) a batch or table gets one reply; (2) a table is added within one message, while no call is in flight and
/// no count, index or saved tree exists that would miss its keys.</para>
/// </summary>
internal sealed class FillWriter(
    ReplicaContext context, PartitionId partition, ReplicaDriver driver, ReplicaCalls calls, PartitionCounts counts,
    KeyIndexes indexes, TreeSaver treeSaver)
{
    /// <summary>Longer than the pause between two paced batches.</summary>
    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(5);

    private TimeSpan? _streamsUntil;

    /// <summary>Whether streams will make the replica complete.</summary>
    private bool AwaitsStreams => Replica.Meta is { IsWhole: false, MustCompare: false } && context.Ring is var ring
        && ring.PhaseOf(partition) == MovePhase.WriteBothReadOld && ring.StreamsSuffice(partition, context.Self);

    private Replica Replica => driver.Replica;

    /// <summary>
    /// Whether streams are arriving, or are about to. An exchange would copy the same keys again, one by one. Once they stall,
    /// exchanges resume, because a source may need one to become complete.
    /// </summary>
    public bool DefersExchanges()
    {
        _streamsUntil = AwaitsStreams ? _streamsUntil ?? driver.Now.Now + StalledAfter : null;
        return driver.Now.Now < _streamsUntil;
    }

    public void OnBatchArrived() => _streamsUntil = driver.Now.Now + StalledAfter;

    public void Store(HandoffMessages.StoreStreamed batch, IActorRef requester)
    {
        var (unanswered, refusal) = (batch.States.Count, Refusal.None);
        Action<ReplicaEffect> done = OnDone;
        foreach (var (key, set) in batch.States)
        {
            Replica.OnStreamed(calls.Add(done), batch.Epoch, key, set, batch.SeenBySource, driver.Now, driver.Effects);
            driver.Perform();
        }

        void OnDone(ReplicaEffect result)
        {
            if (result is ReplicaEffect.Refused refused) refusal = refused.Refusal;
            if (--unanswered == 0) Reply(requester, refusal);
        }
    }

    public void Ingest(StreamedTable table, IActorRef requester)
    {
        var hasDerivedRecords = !counts.IsUnused || indexes.IsMaintained || treeSaver.IsSaving;
        if (!AwaitsStreams || !Replica.MayIngest || hasDerivedRecords) Reply(requester, Refusal.ConditionFailed);
        // The scan that builds the tree may or may not see the table.
        else if (!Replica.Tree.IsComplete) Reply(requester, Refusal.Busy);
        else
        {
            EventLoop.BeforeBlocking();
            var isAdded = table.TryCommit();
            if (isAdded) Replica.OnIngested(table.Hashes, table.Latest, driver.Now, driver.Effects);
            Reply(requester, isAdded ? Refusal.None : Refusal.ConditionFailed);
        }
    }

    private void Reply(IActorRef requester, Refusal refusal) => requester.Tell(
        refusal == Refusal.None ? context.Stored : new ReplicaProtocol.ReplicaRefused(context.Self, refusal, Replica.Fence),
        ActorRefs.NoSender);
}
