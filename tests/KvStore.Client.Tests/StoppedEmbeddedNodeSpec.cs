using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit.Xunit2;
using KvStore.Core.Identity;
using KvStore.Node;
using KvStore.Node.Membership;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Client.Tests;

/// <summary>A program in an Akka cluster, after its embedded node has stopped.</summary>
public sealed class StoppedEmbeddedNodeSpec() : TestKit(Setup(), "kv")
{
    private const string Coordinator = "/user/kv/coordinator";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_stopped_embedded_node_stays_a_member_and_serves_no_clients()
    {
        var node = await Kv.Get(Sys).Started;
        var cluster = Cluster.Get(Sys);
        var mediator = DistributedPubSub.Get(Sys).Mediator;
        await cluster.JoinAsync(cluster.SelfAddress).WaitAsync(Timeout);
        await mediator.Ask<ClientProtocol.RingReply>(new Send(Coordinator, new ClientProtocol.GetRing(RingEpoch.None)), Timeout);
        IActorRef region = null!;
        await AwaitAssertAsync(
            async () => region = await Sys.ActorSelection("/system/sharding/partition").ResolveOne(Timeout), Timeout);

        Sys.EventStream.Publish(new CurrentRing.Excluded(node.Ring));
        await node.Stopped.WaitAsync(Timeout);

        // A registered coordinator ignores a text. Without one, the mediator makes it a dead letter.
        Sys.EventStream.Subscribe(TestActor, typeof(AllDeadLetters));
        AwaitAssert(() =>
        {
            mediator.Tell(new Send(Coordinator, "anybody?"));
            FishForMessage<AllDeadLetters>(letter => WrappedMessage.Unwrap(letter) is "anybody?", TimeSpan.FromSeconds(1));
        }, Timeout);
        await region.WatchAsync().WaitAsync(Timeout);
        Assert.Equal(MemberStatus.Up, cluster.SelfMember.Status);
        Assert.Null(CoordinatedShutdown.Get(Sys).ShutdownReason);
    }

    private static ActorSystemSetup Setup()
    {
        var id = new NodeId(1, 1);
        var port = FreePorts.Next();
        var config = ConfigurationFactory.ParseString($$"""
            kv-store {
              node.id = "{{id}}"
              cluster { members = ["{{id}}@127.0.0.1:{{port}}"], partitions = 64 }
              storage { directory = "/data", memtable-bytes = 1 MiB, cache-bytes = 4 MiB, reserve-bytes = 0 b }
            }
            akka { loglevel = OFF, remote.dot-netty.tcp.port = {{port}} }
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            """).WithFallback(Kv.DefaultConfig());
        var startup = new NodeStartup(id) { Init = true, JoinsByItself = false, FileSystem = new MemoryFileSystem() };
        return ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), new KvSetup { Startup = startup });
    }
}
