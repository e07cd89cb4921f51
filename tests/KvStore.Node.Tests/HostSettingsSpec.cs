using Akka.Actor;
using Akka.Event;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests;

/// <summary>The store starts and serves in a host actor system with its own settings, and leaves logging to the host.</summary>
public sealed class HostSettingsSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly BucketKey Fruit = new(BucketName.Default, Key.Of("fruit"));

    [Theory]
    [InlineData("akka.actor.serialize-messages = on")]
    [InlineData("akka.actor.serialize-creators = on")]
    [InlineData("akka.actor { serialize-messages = on, serialize-creators = on }")]
    [InlineData("akka.actor.default-dispatcher { type = ForkJoinDispatcher, dedicated-thread-pool.thread-count = 3 }")]
    [InlineData("akka { actor.default-dispatcher.executor = channel-executor, scheduler.tick-duration = 100ms }")]
    [InlineData("akka { log-dead-letters = on, actor.debug { unhandled = on, lifecycle = on, autoreceive = on } }")]
    [InlineData("akka.actor { ask-timeout = 1s, default-dispatcher { type = Dispatcher, throughput = 1 } }")]
    [InlineData("akka.actor.guardian-supervisor-strategy = \"Akka.Actor.StoppingSupervisorStrategy\"")]
    [InlineData(
        "akka.persistence { journal.plugin = \"akka.persistence.journal.inmem\", "
        + "snapshot-store.plugin = \"akka.persistence.snapshot-store.inmem\" }")]
    public async Task A_node_starts_twice_and_serves_and_no_message_is_left_unhandled(string own)
    {
        var files = new MemoryFileSystem();
        var unhandled = new List<object>();
        for (var start = 0; start < 2; start++)
        {
            using var system = ActorSystem.Create(
                "emb", TestNodes.ConfigOf($"{TestNodes.Alone}\n{own}\nakka {{ loglevel = ERROR, stdout-loglevel = OFF }}"));
            var listener = system.ActorOf(Props.Create(() => new Listener(unhandled)));
            system.EventStream.Subscribe(listener, typeof(UnhandledMessage));
            var node = await TestNodes.Start(system, init: start == 0, files).WaitAsync(Timeout);
            var request = new RequestId(1, (ulong)start + 1);
            var budget = TimeSpan.FromSeconds(30);
            var put = new ClientProtocol.Put(request, Fruit, "apple"u8.ToArray(), budget);
            Assert.Equal(RequestResult.Done, (await node.Coordinator.Ask<ClientProtocol.PutDone>(put, Timeout)).Result);
            var get = new ClientProtocol.Get(request, Fruit, budget);
            Assert.Equal(GetResult.Done, (await node.Coordinator.Ask<ClientProtocol.GetDone>(get, Timeout)).Result);
            var list = new ClientProtocol.ListKeys(
                request, Fruit.Bucket, ScanPosition.Of(Token.Of(Fruit, KeyPlacement.Tag)), Max: 1, budget);
            Assert.Equal(
                Fruit.Key,
                Assert.Single((await node.Coordinator.Ask<ClientProtocol.KeysListed>(list, Timeout)).Outcome.Keys).Key);
            await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance).WaitAsync(Timeout);
            await system.WhenTerminated.WaitAsync(Timeout); // its data is released only then
        }
        Assert.Empty(unhandled);
    }

    [Fact]
    public async Task Missing_store_defaults_give_one_message_that_names_the_fix()
    {
        var system = ActorSystem.Create("bare", "akka { loglevel = OFF, stdout-loglevel = OFF }");
        var problem = Assert.Throws<SettingsException>(() => Kv.Get(system));
        await system.Terminate();
        Assert.Contains("config.WithFallback(Kv.DefaultConfig())", Assert.Single(problem.Mistakes), StringComparison.Ordinal);
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(List<object> heard) => Receive<UnhandledMessage>(unhandled => heard.Add(unhandled.Message));
    }
}
