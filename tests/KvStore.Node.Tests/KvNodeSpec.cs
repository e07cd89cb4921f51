using System.Reflection;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests;

/// <summary>One node with a ring of its own: the actors from the coordinator to the replica, without a network.</summary>
public sealed class KvNodeSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone))
{
    private static readonly BucketKey Fruit = new(BucketName.Default, Key.Of("fruit"));
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_put_value_can_be_read_until_it_is_deleted()
    {
        var node = await Start(init: true);

        Assert.Equal(RequestResult.Done, Put(node, 1, "apple").Result);
        Assert.Equal("apple", Shown(Get(node, 2)));
        Assert.Equal(RequestResult.Done, Put(node, 3, "pear").Result);
        Assert.Equal("pear", Shown(Get(node, 4)));
        Assert.Equal(RequestResult.Done, Put(node, 5, null).Result);
        Assert.Equal("(nothing)", Shown(Get(node, 6)));
    }

    [Fact]
    public async Task Plain_puts_supersede_each_other_and_leave_no_siblings()
    {
        var node = await Start(init: true);
        for (ulong i = 1; i <= 50; i++) Put(node, i, $"v{i}");
        Assert.Equal(1, Get(node, 100).State.Count);
    }

    [Fact]
    public async Task The_same_request_twice_is_one_write()
    {
        var node = await Start(init: true);
        Put(node, 1, "first");
        Put(node, 2, "second");
        Put(node, 1, "first");
        Assert.Equal("second", Shown(Get(node, 3)));
    }

    [Fact]
    public async Task A_write_runs_in_a_child_of_a_coordinator_that_stops_after_the_reply()
    {
        var files = new FaultyFileSystem(new MemoryFileSystem());
        using var disk = new ManualResetEventSlim();
        var node = await TestNodes.Start(Sys, files: files);
        await AwaitAssertAsync(() => Assert.Empty(Children()));

        // The write cannot end before its sync, so its actor stays until the test has seen it.
        files.Plan = call =>
        {
            if (call.Operation == FileOperation.Sync) disk.Wait(HangGuard.Timeout);
            return Fault.None;
        };
        node.Coordinator.Tell(new ClientProtocol.Put(new RequestId(1, 1), Fruit, "apple"u8.ToArray(), Budget), TestActor);
        IActorRef child = ActorRefs.Nobody;
        await AwaitAssertAsync(() => child = Assert.Single(Children()));
        var watcher = CreateTestProbe();
        watcher.Watch(child);
        files.Plan = null;
        disk.Set();

        Assert.Equal(RequestResult.Done, ExpectMsg<ClientProtocol.PutDone>().Result);
        watcher.ExpectTerminated(child);

        IEnumerable<IActorRef> Children() => node.Coordinators.Actors.SelectMany(actor => ((ActorRefWithCell)actor).Children);
    }

    [Fact]
    public async Task A_broken_invariant_of_the_engine_stops_the_node_as_a_bug_although_its_caller_catches_it()
    {
        var node = await Start(init: true);
        var store = NodeDisk.Get(Sys).Store;

        // No public call breaks an invariant, and the engine shows its internals only to its own tests.
        var images = typeof(LsmStore).GetProperty("Images", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(store)!;
        var close = images.GetType().GetMethod("Close", BindingFlags.Instance | BindingFlags.NonPublic)!;
        var bug = Assert.Throws<TargetInvocationException>(() => close.Invoke(images, null)).InnerException!;

        Assert.True(KvSupervision.IsInvariantFailure(bug));
        Assert.StartsWith("A bug in KvStore", await node.Stopped.WaitAsync(HangGuard.Timeout), StringComparison.Ordinal);
    }

    private Task<KvNode> Start(bool init) => TestNodes.Start(Sys, init);

    private ClientProtocol.PutDone Put(KvNode node, ulong request, string? value)
    {
        ReadOnlyMemory<byte>? bytes = null;
        if (value is not null) bytes = System.Text.Encoding.UTF8.GetBytes(value);
        node.Coordinator.Tell(new ClientProtocol.Put(new RequestId(1, request), Fruit, bytes, Budget), TestActor);
        return ExpectMsg<ClientProtocol.PutDone>();
    }

    private ClientProtocol.GetDone Get(KvNode node, ulong request)
    {
        node.Coordinator.Tell(new ClientProtocol.Get(new RequestId(1, request), Fruit, Budget), TestActor);
        return ExpectMsg<ClientProtocol.GetDone>();
    }

    private static string Shown(ClientProtocol.GetDone got)
    {
        var shown = SiblingView.Shown(got.State, ConflictPolicy.Siblings, 0);
        return shown.Count == 0
            ? "(nothing)"
            : string.Join('|', shown.Select(v => System.Text.Encoding.UTF8.GetString(v.Value.Span)));
    }
}
