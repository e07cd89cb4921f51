using Akka.Actor;
using Akka.TestKit.Xunit2;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Storage.Vfs;
using KvStore.Wire;
using Xunit.Abstractions;

namespace KvStore.Node.Tests;

/// <summary>Tests a node whose disk other programs have filled.</summary>
public sealed class FullDiskSpec(ITestOutputHelper output)
    : TestKit(TestNodes.ConfigOf($"{TestNodes.Alone}\nkv-store.storage.reserve-bytes = 16 MiB"), "kv", output)
{
    private const int Old = 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private ulong _requests;

    [Fact]
    public async Task Deletes_work_while_writes_are_refused()
    {
        var files = new MemoryFileSystem { CapacityBytes = 256 << 20 };
        var node = await TestNodes.Start(Sys, init: true, files);
        for (var i = 0; i < Old; i++) Assert.Equal(RequestResult.Done, (await Put(node, $"old{i}", [1])).Result);

        files.CapacityBytes -= files.FreeBytes("/data");
        var incompressible = new byte[500_000];
        new Random(1).NextBytes(incompressible);
        for (var i = 0; !node.Disk.IsFull; i++) await Put(node, $"new{i}", incompressible);

        for (var i = 1; i < Old; i++) Assert.Equal(RequestResult.Done, (await Put(node, $"old{i}", null)).Result);
        Assert.Equal(RequestResult.Done, (await Run(node, "DEL", "old0")).Result);
        Assert.Equal(RequestResult.NotDone, (await Run(node, "INCR", "refused")).Result);
        Assert.True(node.Disk.IsFull);
        Assert.NotEqual(RequestResult.Done, (await Put(node, "refused", [1])).Result);
    }

    private Task<ClientProtocol.CommandDone> Run(KvNode node, string command, string key) =>
        node.Coordinator.Ask<ClientProtocol.CommandDone>(
            new ClientProtocol.RunCommand(
                new RequestId(1, ++_requests), new BucketKey(BucketName.Default, Key.Of(key)),
                InvocationCodec.Encode(new Invocation(command, [Key.Of(key).Memory])), Timeout),
            Timeout);

    private Task<ClientProtocol.PutDone> Put(KvNode node, string key, byte[]? value)
    {
        ReadOnlyMemory<byte>? bytes = null;
        if (value is not null) bytes = value;
        var put = new ClientProtocol.Put(
            new RequestId(1, ++_requests), new BucketKey(BucketName.Default, Key.Of(key)), bytes, TimeSpan.FromSeconds(5));
        return node.Coordinator.Ask<ClientProtocol.PutDone>(put, Timeout);
    }
}
