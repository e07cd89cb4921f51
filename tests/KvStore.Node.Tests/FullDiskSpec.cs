using Akka.Actor;
using Akka.Event;
using KvStore.Core.Calls;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Node.Settings;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests;

/// <summary>Tests a node whose disk other programs have filled.</summary>
public sealed class FullDiskSpec()
    : ActorSpec(TestNodes.ConfigOf($"{TestNodes.Alone}\nkv-store.storage.reserve-bytes = 16 MiB"))
{
    private const int Old = 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private ulong _requests;

    [Fact]
    public async Task Deletes_work_while_writes_are_refused_with_the_reason()
    {
        var files = new MemoryFileSystem { CapacityBytes = 256 << 20 };
        var node = await TestNodes.Start(Sys, init: true, files);
        for (var i = 0; i < Old; i++) Assert.Equal(RequestResult.Done, (await Put(node, $"old{i}", [1])).Result);

        files.CapacityBytes -= files.FreeBytes("/data");
        var incompressible = new byte[500_000];
        new Random(1).NextBytes(incompressible);
        for (var i = 0; !node.Disk.IsFull; i++) await Put<IWireMessage>(node, $"new{i}", incompressible);
        await AwaitAssertAsync(() => Assert.Equal(SlowReason.DiskFull, node.SlowReasonOf(node.Settings.Id)), Timeout);

        for (var i = 1; i < Old; i++) Assert.Equal(RequestResult.Done, (await Put(node, $"old{i}", null)).Result);
        Assert.Equal(RequestResult.Done, (await Run<ClientProtocol.CommandDone>(node, "DEL", "old0")).Result);
        AssertDiskFull(await Run<ClientProtocol.BadRequest>(node, "INCR", "refused"));
        AssertDiskFull(await Put<ClientProtocol.BadRequest>(node, "refused", [1]));
    }

    [Fact]
    public async Task A_node_that_cannot_open_its_data_says_what_it_waits_for_and_starts_when_there_is_space()
    {
        var files = new MemoryFileSystem { CapacityBytes = 0 };
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        var start = TestNodes.Start(Sys, init: true, files);
        await Warned("This node waits for disk space to open its data. Free space on the disk of /data");
        Assert.False(start.IsCompleted);

        files.CapacityBytes = 256 << 20;
        Assert.Equal(RequestResult.Done, (await Put(await start.WaitAsync(Timeout), "key", [1])).Result);
    }

    [Fact]
    public async Task A_node_that_cannot_store_its_ring_starts_when_there_is_space()
    {
        // The reserve does not fit, and the log takes only the first two writes, which precede that of the ring.
        var syncs = 0;
        var hasSpace = new TaskCompletionSource();
        var files = new FaultyFileSystem(new MemoryFileSystem { CapacityBytes = 8 << 20 });
        files.Plan = call =>
        {
            if (!call.Path.EndsWith(".log", StringComparison.Ordinal) || hasSpace.Task.IsCompleted) return Fault.None;
            if (call.Operation == FileOperation.Sync) Interlocked.Increment(ref syncs);
            return call.Operation == FileOperation.Write && Volatile.Read(ref syncs) >= 2 ? Fault.NoSpace : Fault.None;
        };
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        var startup = new NodeStartup(NodeId.None) { Init = true, FileSystem = files };
        var start = KvNode.Start(Sys, NodeSettings.Read(Sys.Settings.Config), startup);
        await Warned("This node waits for disk space to store the ring");

        hasSpace.SetResult();
        Assert.Single((await start.WaitAsync(Timeout)).Ring.Members);
    }

    private async Task Warned(string text) =>
        await FishForMessageAsync<Warning>(warning => $"{warning.Message}".StartsWith(text, StringComparison.Ordinal));

    private static void AssertDiskFull(ClientProtocol.BadRequest refusal)
    {
        Assert.True(refusal.IsTemporary);
        Assert.StartsWith("The disk is full on node", refusal.Reason, StringComparison.Ordinal);
    }

    private Task<T> Run<T>(KvNode node, string command, string key) =>
        node.Coordinator.Ask<T>(
            new ClientProtocol.RunCommand(
                new RequestId(1, ++_requests), new BucketKey(BucketName.Default, Key.Of(key)),
                InvocationCodec.Encode(new Invocation(command, [Key.Of(key).Memory])), Timeout),
            Timeout);

    private Task<ClientProtocol.PutDone> Put(KvNode node, string key, byte[]? value) =>
        Put<ClientProtocol.PutDone>(node, key, value);

    private Task<T> Put<T>(KvNode node, string key, byte[]? value)
    {
        ReadOnlyMemory<byte>? bytes = null;
        if (value is not null) bytes = value;
        var put = new ClientProtocol.Put(
            new RequestId(1, ++_requests), new BucketKey(BucketName.Default, Key.Of(key)), bytes, TimeSpan.FromSeconds(30));
        return node.Coordinator.Ask<T>(put, Timeout);
    }
}
