using System.Reflection;
using Akka.Actor;
using Akka.Event;
using Akka.Pattern;
using Akka.Persistence.Journal;
using Akka.Persistence.Snapshot;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.Persistence;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Tests;

/// <summary>Tests a node without one of its parts.</summary>
public sealed class NodePartsSpec() : ActorSpec(TestNodes.ConfigOf(Configuration))
{
    private const string Configuration = $$"""
        kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
        kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
        kv-store.quorum { n = 1, r = 1, w = 1 }
        {{JournalSwitch.Configuration}}
        """;

    private static readonly TimeSpan Soon = HangGuard.Timeout;

    [Fact]
    public async Task The_ring_owner_actor_votes_again_after_its_journal_has_failed()
    {
        var files = new FaultyFileSystem(new MemoryFileSystem());
        var held = new ManualResetEventSlim();
        using var released = held;
        var node = await TestNodes.Start(Sys, files: files);
        node.RingOwner.Tell(BackoffSupervisor.GetCurrentChild.Instance, TestActor);
        var primary = ExpectMsg<BackoffSupervisor.CurrentChild>(Soon).Ref;
        Watch(primary);
        files.Plan = call =>
        {
            if (call.Operation == FileOperation.Sync) held.Wait(Soon);
            return Fault.None;
        };

        JournalSwitch.Use(Sys, JournalSwitch.Hasty);
        node.RingOwner.Tell(Create("lost"));
        ExpectTerminated(primary, Soon);
        JournalSwitch.Use(Sys, JournalSwitch.Patient);
        files.Plan = null;
        held.Set();

        await AwaitAssertAsync(async () =>
        {
            var status = await node.RingOwner.Ask<RingCommands.RingStatus>(
                RingCommands.GetStatus.Instance, TimeSpan.FromSeconds(1));
            Assert.NotNull(status);
        }, Soon);
        var answer = await node.RingOwner.Ask<RingCommands.Answered>(Create("lent"), Soon);
        Assert.Equal((RingCommands.Outcome.Done, ""), (answer.Outcome, answer.Message));
    }

    [Theory]
    [InlineData("gossip")]
    [InlineData("replicas")]
    [InlineData("ring")]
    public async Task A_node_that_has_lost_a_component_stops(string part)
    {
        await TestNodes.Start(Sys);
        (await Sys.ActorSelection($"/user/kv/{part}").ResolveOne(Soon)).Tell(PoisonPill.Instance);
        await Sys.WhenTerminated.WaitAsync(Soon);
    }

    [Fact]
    public async Task A_node_whose_port_is_open_to_all_logs_a_warning()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        var settings = NodeSettings.Read(Sys.Settings.Config) with { Remoting = new RemotingSettings(IsExposed: true) };
        await KvNode.Start(Sys, settings, new NodeStartup(NodeId.None) { Init = true, FileSystem = new MemoryFileSystem() });
        FishForMessage<Warning>(warning => warning.ToString().Contains("is trusted as a node", StringComparison.Ordinal), Soon);
    }

    /// <summary>A breaker measures real time, so the test asks the running plugin for its limit instead of waiting.</summary>
    [Theory]
    [InlineData(EngineJournal.PluginId, typeof(AsyncWriteJournal))]
    [InlineData(EngineSnapshotStore.PluginId, typeof(SnapshotStore))]
    public async Task The_running_journal_and_snapshot_store_wait_over_a_minute_for_a_slow_disk(string pluginId, Type baseType)
    {
        const BindingFlags hidden = BindingFlags.Instance | BindingFlags.NonPublic;
        var system = TestNodes.NewSystem("kv", TestNodes.ConfigOf(TestNodes.Alone));
        try
        {
            await TestNodes.Start(system);
            var plugin = (ActorRefWithCell)await system.ActorSelection($"/system/{pluginId}").ResolveOne(Soon);
            var actor = typeof(ActorCell).GetProperty("Actor", hidden)!.GetValue(plugin.Underlying);
            var field = Assert.Single(baseType.GetFields(hidden), field => field.FieldType == typeof(CircuitBreaker));
            var limit = ((CircuitBreaker)field.GetValue(actor)!).CallTimeout;

            Assert.True(limit > TimeSpan.FromMinutes(1), $"{pluginId} gives up after {limit}.");
        }
        finally
        {
            await system.Terminate();
        }
    }

    private static RingCommands.ChangeBucket Create(string name) =>
        new(new BucketChange.Create(BucketName.Create(name), BucketPolicy.Siblings, Quorum.OfMajorities(1, sloppy: true)));
}
