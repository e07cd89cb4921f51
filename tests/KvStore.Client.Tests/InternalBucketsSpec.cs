using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.Calls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Client.Tests;

/// <summary>Internal buckets in a cluster, where a command is forwarded to the leader of its key.</summary>
[Collection(nameof(SharedNodes))]
public sealed class InternalBucketsSpec(SmallCluster cluster)
{
    [Fact]
    public async Task The_store_writes_through_every_node_and_a_client_through_none()
    {
        await using var client = await KvClient.ConnectAsync([cluster.ContactPoint(0)], SmallCluster.WithLongTimeouts);
        var created = await client.CreatePlacedBucketAsync(
            FunctionBucket.Name, KeyPlacement.Together, BucketPolicy.LastWriterWins, Quorum.OfMajorities(3, sloppy: false));
        Assert.True(created.IsDone, created.Problem);
        // The reply waits only briefly for the other nodes, and not at all for one that is suspected.
        await HangGuard.Until(
            () => Enumerable.Range(0, 3).All(node => cluster.Node(node).Ring.Buckets.Find(FunctionBucket.Name) is not null),
            "every node has the bucket");
        var key = new BucketKey(FunctionBucket.Name, Key.Of("count"));
        var increment = InvocationCodec.Encode(new Invocation("INCR", [key.Key.Memory]));

        for (var node = 0; node < 3; node++)
        {
            var command = new ClientProtocol.RunCommand(
                new RequestId(7, (ulong)node + 1), key, increment, TimeSpan.FromSeconds(30));
            var refused = await cluster.Coordinator(node).Ask<ClientProtocol.BadRequest>(command, command.Budget);
            Assert.Contains("reserved", refused.Text, StringComparison.Ordinal);
            var done = await cluster.Coordinator(node)
                .Ask<ClientProtocol.CommandDone>(new InternalCommand(command), command.Budget);
            Assert.Equal(RequestResult.Done, done.Result);
        }

        var written = await client.OverwriteAsync("count", "0", new PutOptions { Bucket = FunctionBucket.Name });
        Assert.Contains("reserved", written.Problem, StringComparison.Ordinal);
        Assert.Equal("3", (await client.GetAsync("count", new GetOptions { Bucket = FunctionBucket.Name })).Text);
    }
}
