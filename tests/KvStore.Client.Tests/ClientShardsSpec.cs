using System.Runtime.CompilerServices;
using Akka.TestKit.Xunit2;
using KvStore.Client.Connection;
using KvStore.Client.Requests;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Client.Tests;

public sealed class ClientShardsSpec : TestKit
{
    [Fact]
    public void The_calls_of_a_ready_node_are_divided_by_key_and_follow_each_new_ring()
    {
        var ring = new StrongBox<Ring?>();
        var node = new TaskCompletionSource<InProcessNode.Endpoint>();
        var other = CreateTestProbe();
        var shards = new ClientShards(TestActor, ring, node.Task, () => other.Ref);
        var calls = Enumerable.Range(0, 100)
            .Select(i => new CommandCall(new BucketKey(BucketName.Default, Key.Of($"k{i}")), new byte[1], TimeSpan.MaxValue))
            .ToList();
        Assert.All(calls, call => Assert.Same(TestActor, shards.For(call)));

        node.SetResult(new InProcessNode.Endpoint(Rings.Node(1), _ => (_, _) => { }, Shards: 2));
        for (var i = 0; i < 2; i++)
        {
            ring.Value = Rings.Of(3, ["a:1", "b:1", "c:1"]);
            Assert.InRange(calls.Count(call => shards.For(call).Equals(other.Ref)), 40, 60);
            Assert.Same(ring.Value, other.ExpectMsg<ClientProtocol.RingReply>().Ring);
        }
        Assert.Same(TestActor, shards.For(ClientActor.AskRing.Instance));
    }
}
