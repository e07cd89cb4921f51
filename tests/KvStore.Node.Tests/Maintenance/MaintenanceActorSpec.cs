using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.AntiEntropy;
using KvStore.Wire;

namespace KvStore.Node.Tests.Maintenance;

/// <summary>A full single-node cluster whose own timers would reap nothing within a year.</summary>
public sealed class MaintenanceActorSpec() : ActorSpec(TestNodes.ConfigOf(Configuration))
{
    private const string Configuration = """
        kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
        kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
        kv-store.quorum { n = 1, r = 1, w = 1 }
        kv-store.anti-entropy { reap-interval = 365d, maintenance-interval = 100ms }
        akka {
          actor.provider = cluster
          remote.dot-netty.tcp.port = 0
          cluster { seed-node-timeout = 500ms, periodic-tasks-initial-delay = 100ms, sharding.retry-interval = 200ms }
        }
        """;

    private static readonly BucketKey Fruit = new(BucketName.Default, Key.Of("fruit"));
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_partition_timer_triggers_the_reaping_of_deleted_keys()
    {
        var node = await TestNodes.Start(Sys);
        Put(node, 1, "apple"u8.ToArray());
        Put(node, 2, null);

        await AwaitAssertAsync(
            async () =>
            {
                var status = await node.AntiEntropy.Ask<AntiEntropyStatus>(AntiEntropyActor.GetStatus.Instance, Budget);
                Assert.Equal((1, 0), (status.Reaped, node.Keys));
            },
            HangGuard.Timeout);
    }

    private void Put(KvNode node, ulong request, byte[]? value)
    {
        ReadOnlyMemory<byte>? bytes = null;
        if (value is not null) bytes = value;
        node.Coordinator.Tell(new ClientProtocol.Put(new RequestId(1, request), Fruit, bytes, Budget), TestActor);
        Assert.Equal(RequestResult.Done, ExpectMsg<ClientProtocol.PutDone>().Result);
    }
}
