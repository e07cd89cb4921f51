using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests.Replication;

public sealed class ReplicaTableSpec : ActorSpec
{
    private static readonly PartitionId Held = new(3);

    private readonly Ring _ring;
    private readonly ReplicaTable _table;

    public ReplicaTableSpec() : base(TestNodes.ConfigOf(TestNodes.Alone))
    {
        var current = new CurrentRing();
        current.Publish(_ring = StaticRing.Of(NodeSettings.Read(Sys.Settings.Config)));
        _table = new ReplicaTable(current);
        _table.Begin(_ring.PartitionCount)[Held.Value] = TestActor;
    }

    [Fact]
    public void A_read_and_a_write_under_a_known_ring_find_their_replica()
    {
        Assert.Same(TestActor, _table.Find(Read(Held, _ring.Epoch)));
        Assert.Same(
            TestActor, _table.Find(new ReplicaProtocol.StoreReplica(_ring.Epoch, Held, Key, null!, FallbackFor: null, default)));
        Assert.Same(TestActor, _table.Find(Read(Held, RingEpoch.None)));
    }

    [Fact]
    public void A_request_under_a_newer_ring_or_without_a_replica_is_left_to_the_parent()
    {
        Assert.Null(_table.Find(Read(Held, _ring.Epoch.Next())));
        Assert.Null(_table.Find(Read(new PartitionId(4), _ring.Epoch)));
        Assert.Null(_table.Find(Read(new PartitionId(_ring.PartitionCount), _ring.Epoch)));
    }

    [Fact]
    public void No_replica_is_found_when_the_parent_has_stopped()
    {
        _table.End();
        Assert.False(_table.Send(new BatchProtocol.ReadKeys(_ring.Epoch, default, [new(Held, Key)]), TestActor));
        Assert.Null(_table.Find(Read(Held, _ring.Epoch)));
    }

    private static BucketKey Key => new(BucketName.Default, default);

    private static ReplicaProtocol.ReadReplica Read(PartitionId partition, RingEpoch epoch) =>
        new(epoch, partition, Key, default);
}
