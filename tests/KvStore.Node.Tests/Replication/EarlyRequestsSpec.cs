using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Tests.Replication;

/// <summary>Tests requests that arrive before the ring that they refer to.</summary>
public sealed class EarlyRequestsSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone))
{
    private static readonly TimeSpan Soon = HangGuard.Timeout;
    private static readonly PartitionId Partition = new(7);

    [Fact]
    public async Task A_request_waits_for_its_ring_also_when_another_comes_first()
    {
        var node = await TestNodes.Start(Sys);
        var replicas = await Sys.ActorSelection("/user/kv/replicas").ResolveOne(Soon);
        var epoch = node.Ring.Epoch.Next().Next();
        replicas.Tell(
            new ReplicaProtocol.ReadReplica(epoch, Partition, new BucketKey(BucketName.Default, Key.Of("fruit")), Soon),
            TestActor);
        replicas.Tell(new ReplicaProtocol.FenceReplica(epoch, Partition), TestActor);
        await NextRing(node, "first");
        await NextRing(node, "second");
        var answers = ReceiveN(2, Soon);
        Assert.Single(answers.OfType<ReplicaProtocol.ReplicaRead>());
        Assert.Equal(epoch, Assert.Single(answers.OfType<ReplicaProtocol.ReplicaFenced>()).Epoch);
    }

    private static async Task NextRing(KvNode node, string bucket)
    {
        var create = new BucketChange.Create(
            BucketName.Create(bucket), BucketPolicy.Siblings, Quorum.OfMajorities(1, sloppy: true));
        Assert.Equal(
            RingCommands.Outcome.Done,
            (await node.RingOwner.Ask<RingCommands.Answered>(new RingCommands.ChangeBucket(create), Soon)).Outcome);
    }
}
