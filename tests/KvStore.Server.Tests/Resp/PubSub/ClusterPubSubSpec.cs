using System.Net;
using KvStore.Core.Identity;
using KvStore.Listeners.Resp;
using KvStore.Listeners.Resp.Slots;
using KvStore.Node.PubSub;
using KvStore.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Server.Tests.Resp.PubSub;

/// <summary>Publish/subscribe on three nodes with real links.</summary>
public sealed class ClusterPubSubSpec : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly List<WebApplication> _listeners = [];
    private readonly List<RawRedis> _clients = [];
    private readonly IPEndPoint[] _ports = new IPEndPoint[3];
    private KvTestCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        _cluster = await KvTestCluster.StartAsync(_ports.Length);
        for (var node = 0; node < _ports.Length; node++) await Listen(node);
    }

    public async Task DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        foreach (var listener in _listeners) await listener.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public void Confirmed_subscribers_are_counted_and_receive_pipelined_messages_in_order_after_the_writes_before_them()
    {
        var (publisher, byName, byPattern, reader) = (Connect(0), Connect(1), Connect(2), Connect(1));
        byName.Ask("SUBSCRIBE", "news");
        byPattern.Ask("PSUBSCRIBE", "n*");
        Assert.Equal("*2\r\n$4\r\nnews\r\n:1\r\n", publisher.Ask("PUBSUB", "NUMSUB", "news"));

        // Some messages are larger than a batch of the link, which small ones may otherwise pass.
        var payloads = Enumerable.Range(0, 2000).Select(i => $"{i}".PadRight(i % 500 == 7 ? 300_000 : 10)).ToList();
        publisher.Send("SET", "written", "yes");
        payloads.ForEach(payload => publisher.Send("PUBLISH", "news", payload));
        Assert.Equal(Message("news", payloads[0]), byName.Receive());
        Assert.Equal("$3\r\nyes\r\n", reader.Ask("GET", "written"));
        Assert.All(payloads.Skip(1), payload => Assert.Equal(Message("news", payload), byName.Receive()));
        Assert.All(payloads, payload => Assert.EndsWith($"\n{payload}\r\n", byPattern.Receive(), StringComparison.Ordinal));
        Assert.Equal("+OK\r\n", publisher.Receive());
        Assert.All(payloads, _ => Assert.Equal(":2\r\n", publisher.Receive()));

        foreach (var key in Enumerable.Range(0, 10).Select(i => $"led by any node {i}"))
        {
            Assert.Equal(":2\r\n", publisher.Ask("EVAL", "return redis.call('PUBLISH', 'news', KEYS[1])", "1", key));
            Assert.Equal(Message("news", key), byName.Receive());
        }

        byName.Ask("UNSUBSCRIBE");
        Assert.Equal(":1\r\n", publisher.Ask("PUBLISH", "news", "last"));
        byPattern.Dispose();
        AwaitSubscribers(0, "news", false);
    }

    [Fact]
    public void On_the_cluster_port_PUBSUB_counts_only_the_subscribers_of_its_node()
    {
        var (near, far, asking) = (Connect(0), Connect(1), Connect(0));
        near.Ask("SSUBSCRIBE", "a");
        far.Ask("SSUBSCRIBE", "a");
        Assert.True(SpinWait.SpinUntil(() => asking.Ask("PUBSUB", "SHARDNUMSUB", "a") == "*2\r\n$1\r\na\r\n:2\r\n", Timeout));

        var node = _cluster.NodeAt(0).Node!;
        _listeners[0].Services.GetRequiredService<RespListener>().Connections.Open.Single(open => !open.IsSubscribed).Slots =
            new SlotClient(new SlotDirectory(
                node.Settings.Id, BucketName.Default, () => node.Ring, _ => "127.0.0.1:1", _ => false, TimeProvider.System));
        Assert.Equal("*2\r\n$1\r\na\r\n:1\r\n", asking.Ask("PUBSUB", "SHARDNUMSUB", "a"));
        Assert.Equal(":2\r\n", asking.Ask("SPUBLISH", "a", "both"));
    }

    [Fact]
    public async Task Subscriptions_are_learned_after_a_freeze_a_network_partition_and_a_restart()
    {
        var (subscriber, near, far) = (Connect(0), Connect(1), Connect(2));
        far.Ask("PUBLISH", "unused", "");
        _cluster.Freeze(2);
        subscriber.Ask("SUBSCRIBE", "frozen");
        // The reply waits for no node that is a second late, which node 1 may be too.
        AwaitCount(near, "frozen");
        Assert.Equal((":1\r\n", Message("frozen", "1")), (near.Ask("PUBLISH", "frozen", "1"), subscriber.Receive()));
        await _cluster.HealAsync();
        AwaitCount(far, "frozen");

        // Node 2 knows the subscriber, so it has none only once its link to node 0 has closed.
        _cluster.CutOff(2);
        Assert.True(SpinWait.SpinUntil(() => !HubOf(2).MayHaveSubscribers("frozen"u8.ToArray()), Timeout));
        subscriber.Ask("SUBSCRIBE", "apart");
        Assert.Equal(":0\r\n", far.Ask("PUBLISH", "frozen", "lost"));
        await _cluster.HealAsync();
        AwaitCount(far, "apart");
        Assert.Equal((":1\r\n", Message("apart", "2")), (far.Ask("PUBLISH", "apart", "2"), subscriber.Receive()));

        far.Ask("SUBSCRIBE", "gone");
        AwaitCount(Connect(0), "gone");
        await _cluster.StopAsync(2);
        await _cluster.RestartAsync(2);
        await Listen(2);
        far = Connect(2);
        AwaitCount(far, "apart");
        Assert.Equal((":1\r\n", Message("apart", "3")), (far.Ask("PUBLISH", "apart", "3"), subscriber.Receive()));
        AwaitSubscribers(0, "gone", false);
    }

    private static string Message(string channel, string payload) =>
        $"*3\r\n$7\r\nmessage\r\n${channel.Length}\r\n{channel}\r\n${payload.Length}\r\n{payload}\r\n";

    private static void AwaitCount(RawRedis client, string channel) => Assert.True(
        SpinWait.SpinUntil(() => client.Ask("PUBSUB", "NUMSUB", channel).EndsWith(":1\r\n", StringComparison.Ordinal), Timeout));

    private void AwaitSubscribers(int node, string channel, bool expected) => Assert.True(SpinWait.SpinUntil(
        () => HubOf(node).MayHaveSubscribers(System.Text.Encoding.ASCII.GetBytes(channel)) == expected, Timeout));

    private PubSubHub HubOf(int node) => _cluster.NodeAt(node).Node!.PubSub;

    private async Task Listen(int node)
    {
        (var listener, _ports[node]) = await RespNode.Listen(_cluster.NodeAt(node).Node!);
        _listeners.Add(listener);
    }

    private RawRedis Connect(int node)
    {
        _clients.Add(new RawRedis(_ports[node].Port));
        return _clients[^1];
    }
}
