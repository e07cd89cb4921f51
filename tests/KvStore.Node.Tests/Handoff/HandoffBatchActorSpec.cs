using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.HandoffStreams;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.HandoffStreams;
using KvStore.Node.Membership;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests.Handoff;

/// <summary>Tests one batch of a stream. The test plays its parent and its replica.</summary>
public sealed class HandoffBatchActorSpec : ActorSpec
{
    private static readonly NodeId JoiningNode = new(2UL << 56, 1);

    private readonly CurrentRing _current = new();
    private readonly PartitionId _partition;
    private readonly NodeDisk _disk;
    private Ring _ring;

    public HandoffBatchActorSpec() : base(TestNodes.ConfigOf(TestNodes.Alone))
    {
        _disk = NodeDisk.Get(Sys);
        _disk.Open(NodeSettings.Read(Sys.Settings.Config), new NodeStartup(NodeId.None) { FileSystem = new MemoryFileSystem() });
        var first = RingPlanner.Create(new ClusterId(7, 7), [RingMember.Of(new NodeId(1UL << 56, 1), "host-1:4053")], 64);
        var joining = RingMember.Of(JoiningNode, "host-2:4053") with { Status = RingMemberStatus.Joining };
        RingPlanner.Plan(first, [new RingChange.Join(joining)], partitionBytes: null, out var plan);
        _ring = plan!.Next;
        _partition = _ring.Partitions.First(IsWaiting);
        Advance(_partition, MovePhase.WriteBothReadOld);
    }

    [Fact]
    public void A_batch_is_offered_again_under_the_epoch_that_another_partitions_move_has_made()
    {
        var batch = Offer();
        var first = ExpectMsg<HandoffMessages.StoreStreamed>();
        Advance(_ring.Partitions.First(IsWaiting), MovePhase.WriteBothReadOld);
        batch.Tell(new ReplicaProtocol.ReplicaRefused(JoiningNode, Refusal.StaleEpoch, _ring.Epoch));
        var second = ExpectMsg<HandoffMessages.StoreStreamed>();
        Assert.Equal((first.Epoch.Next(), first.States[0].Key), (second.Epoch, second.States[0].Key));
        batch.Tell(new ReplicaProtocol.ReplicaStored(JoiningNode, Durable: true));
        ExpectMsg<HandoffBatchActor.BatchStored>();
    }

    [Fact]
    public void Nothing_is_offered_once_the_partition_is_not_being_filled_any_more()
    {
        var batch = Offer(timeout: TimeSpan.FromMilliseconds(200));
        ExpectMsg<HandoffMessages.StoreStreamed>();
        Advance(_partition, MovePhase.WriteBothReadNew);
        batch.Tell(new ReplicaProtocol.ReplicaRefused(JoiningNode, Refusal.StaleEpoch, _ring.Epoch));
        ExpectMsg<HandoffBatchActor.BatchLost>();
    }

    [Fact]
    public void A_replica_that_never_answers_ends_the_fill()
    {
        Offer(timeout: TimeSpan.FromMilliseconds(200));
        ExpectMsg<HandoffMessages.StoreStreamed>();
        ExpectMsg<HandoffBatchActor.BatchLost>();
    }

    [Fact]
    public void A_batch_that_is_refused_again_and_again_ends_the_fill()
    {
        var batch = Offer(timeout: TimeSpan.FromMinutes(1), pause: TimeSpan.FromMinutes(1));
        ExpectMsg<HandoffMessages.StoreStreamed>();
        batch.Tell(new ReplicaProtocol.ReplicaRefused(JoiningNode, Refusal.Busy, _ring.Epoch));
        ExpectMsg<HandoffBatchActor.BatchLost>();
    }

    [Fact]
    public void Local_keys_missing_from_the_batch_are_offered_as_empty_a_page_at_a_time()
    {
        var held = Enumerable.Range(0, 300).Select(number => NameOf($"kept-{number:d3}")).Append(NameOf("fruit")).Order()
            .ToArray();
        foreach (var name in held) _disk.Store.Put(DataKeys.State(_partition, name), [1]);
        var batch = Offer();
        var offered = new List<BucketKey>();
        while (offered.Count < held.Length)
        {
            var offer = ExpectMsg<HandoffMessages.StoreStreamed>();
            offered.AddRange(offer.States.Select(state => state.Key));
            batch.Tell(new ReplicaProtocol.ReplicaStored(JoiningNode, Durable: true));
        }
        ExpectMsg<HandoffBatchActor.BatchStored>();
        Assert.Equal(held, offered.Order());
    }

    private bool IsWaiting(PartitionId partition) => _ring.PhaseOf(partition) == MovePhase.Waiting;

    private void Advance(PartitionId partition, MovePhase phase)
    {
        _ring = RingSteps.Advance(_ring, new Dictionary<PartitionId, MovePhase> { [partition] = phase });
        _current.Publish(_ring);
    }

    private static BucketKey NameOf(string key) => new(BucketName.Default, Key.Of(key));

    private IActorRef Offer(TimeSpan? timeout = null, TimeSpan? pause = null)
    {
        var context = new StreamContext(JoiningNode, _disk, TestActor, _current, _ => ActorRefs.Nobody)
        {
            RetryPause = pause ?? TimeSpan.FromMilliseconds(1),
            StoreTimeout = timeout ?? TimeSpan.FromMinutes(1),
        };
        var handoff = new HandoffId(_partition, new NodeId(1UL << 56, 1), JoiningNode, _ring.Epoch);
        var items = ImmutableArray.Create(HandoffItem.Of(NameOf("fruit"), SiblingSet.Empty));
        var store = new HandoffEffect.Store(
            handoff, 1, After: null, items, new HandoffProgress(items[0].Key, IsComplete: true, VersionVector.Empty));
        return ChildActorOf(HandoffBatchActor.Props(context, session: 1, store));
    }
}
