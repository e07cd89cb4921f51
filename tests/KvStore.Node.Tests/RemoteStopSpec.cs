using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests;

/// <summary>A plain Akka.NET system cannot stop an embedded node, and works as usual with the node's application.</summary>
public sealed class RemoteStopSpec
{
    private const string Ours = "KvStore.Transport.SocketTransport, KvStore.Transport";
    private const string BuiltIn = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";
    private const string Coordinator = "/user/kv/coordinator";

    private static readonly TimeSpan Soon = HangGuard.Timeout;
    private static readonly object[] Stops = [PoisonPill.Instance, Kill.Instance, IntentionalRestart.Instance];

    private static readonly Config Plain = ConfigurationFactory.ParseString("""
        akka { actor.provider = cluster, loglevel = OFF, stdout-loglevel = OFF }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.cluster { gossip-interval = 100ms, leader-actions-interval = 100ms, periodic-tasks-initial-delay = 100ms }
        """);

    [Theory]
    [InlineData(Ours)]
    [InlineData(BuiltIn)]
    public async Task Another_system_can_stop_the_actors_of_the_application_but_not_those_of_the_node(string transport)
    {
        var id = new NodeId(1, 1);
        var port = FreePorts.Next();
        using var host = ActorSystem.Create("shop", ConfigurationFactory.ParseString($$"""
            kv-store.node.id = "{{id}}"
            kv-store.cluster { members = ["{{id}}@127.0.0.1:{{port}}"], partitions = 64 }
            kv-store.storage { directory = "/data", memtable-bytes = 1 MiB, cache-bytes = 4 MiB, reserve-bytes = 0 b }
            akka.remote.dot-netty.tcp { port = {{port}}, transport-class = "{{transport}}" }
            """).WithFallback(Plain).WithFallback(Kv.DefaultConfig()));
        using var other = ActorSystem.Create("shop", ConfigurationFiles.WithAkkaExtensions(Plain));
        var startup = new NodeStartup(id) { Init = true, JoinsByItself = false, FileSystem = new MemoryFileSystem() };
        var node = await KvNode.Start(host, NodeSettings.Read(host.Settings.Config), startup).WaitAsync(Soon);
        await Cluster.Get(host).JoinAsync(AddressOf(host)).WaitAsync(Soon);

        await AssertStopsAreRefused(host, other);
        await Cluster.Get(other).JoinAsync(AddressOf(host)).WaitAsync(Soon);
        await AssertStopsAreRefused(host, other);
        await AssertApplicationWorks(host, other);

        await node.Coordinator.Ask<ClientProtocol.RingReply>(new ClientProtocol.GetRing(RingEpoch.None), Soon);
        Assert.False(node.Stopped.IsCompleted);
    }

    [Fact]
    public void An_application_keeps_its_own_adapters_and_those_of_Akka()
    {
        var own = ConfigurationFactory.ParseString("""
            akka.remote.adapters.own = "Akka.Remote.Transport.FailureInjectorProvider,Akka.Remote"
            akka.remote.dot-netty.tcp.applied-adapters = [own, trttl, kv-guard]
            """);
        using var host = ActorSystem.Create("shop", own.WithFallback(Plain).WithFallback(Kv.DefaultConfig()));
        Assert.Equal("akka.gremlin.trttl.tcp", AddressOf(host).Protocol);
    }

    private static Address AddressOf(ActorSystem system) => Cluster.Get(system).SelfAddress;

    private static async Task AssertStopsAreRefused(ActorSystem host, ActorSystem other)
    {
        using var letters = Inbox.Create(host);
        host.EventStream.Subscribe(letters.Receiver, typeof(DeadLetter));
        other.ActorSelection($"{AddressOf(host)}/system/receptionist").Tell(new Send(Coordinator, PoisonPill.Instance));
        foreach (var path in (string[])[Coordinator, "/user/kv/storage", "/user/kv", "/user", "/system/cluster"])
        {
            var actor = await other.ActorSelection($"{AddressOf(host)}{path}").ResolveOne(Soon);
            foreach (var stop in Stops) await Refused(() => actor.Tell(stop));
            await Refused(((IInternalActorRef)actor).Stop);
        }
        foreach (var path in (string[])[Coordinator, "/user/*", "/*/k?/ring", "/system/sharding/../cluster"])
            await Refused(() => new ActorSelection(RootOf(host, other), path).Tell(PoisonPill.Instance));

        async Task Refused(Action send)
        {
            send();
            object letter;
            do letter = await letters.ReceiveAsync(Soon);
            while (letter is DeadLetter { Message: not string });
            Assert.Contains("Nothing was stopped", (string)((DeadLetter)letter).Message, StringComparison.Ordinal);
        }
    }

    private static IActorRef RootOf(ActorSystem host, ActorSystem seenFrom) =>
        ((ExtendedActorSystem)seenFrom).Provider.RootGuardianAt(AddressOf(host));

    /// <summary>These system messages follow the refused ones in the same sequence.</summary>
    private static async Task AssertApplicationWorks(ActorSystem host, ActorSystem other)
    {
        var first = host.ActorOf(Props.Empty, "kv-cart");
        var second = host.ActorOf(Props.Empty, "worker-1");
        ((IInternalActorRef)await other.ActorSelection($"{AddressOf(host)}/user/kv-cart").ResolveOne(Soon)).Stop();
        other.ActorSelection($"{AddressOf(host)}/user/worker-*").Tell(PoisonPill.Instance);
        await Task.WhenAll(first.WatchAsync(), second.WatchAsync()).WaitAsync(Soon);

        foreach (var (parent, place) in new[] { (host, other), (other, host) })
        {
            using var watcher = Inbox.Create(parent);
            var deployed = parent.ActorOf(Props.Create<Idle>().WithDeploy(new Deploy(new RemoteScope(AddressOf(place)))));
            await deployed.Ask<ActorIdentity>(new Identify(null), Soon);
            watcher.Watch(deployed);
            deployed.Tell(Kill.Instance);
            Assert.IsType<Terminated>(await watcher.ReceiveAsync(Soon));
        }
    }

    public sealed class Idle : ReceiveActor;
}
