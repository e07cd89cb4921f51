using System.Text;
using KvStore.Core.PubSub;
using KvStore.Node.PubSub;
using KvStore.Redis.Server;
using KvStore.Redis.Server.PubSub;

namespace KvStore.Listeners.Tests.Redis.PubSub;

/// <summary>The limits of publish/subscribe on one node.</summary>
public sealed class SubscribersSpec(RespNode node) : IClassFixture<RespNode>
{
    [Fact]
    public void A_subscriber_that_does_not_read_is_disconnected_and_the_others_lose_nothing()
    {
        using RawRedis publisher = new(node.Port.Port), stalled = new(node.Port.Port), reading = new(node.Port.Port);
        stalled.Ask("SUBSCRIBE", "news");
        reading.Ask("SUBSCRIBE", "news");
        var payload = new string('x', 1 << 20);
        var received = new List<string>();
        for (var i = 0; i < 64 && !received.Contains(":1\r\n"); i++)
        {
            received.Add(publisher.Ask("PUBLISH", "news", payload));
            Assert.EndsWith($"{payload}\r\n", reading.Receive(), StringComparison.Ordinal);
        }
        Assert.InRange(received.IndexOf(":1\r\n"), 31, 63);
        Assert.Contains(
            "client_output_buffer_limit_disconnections:1\r", publisher.Ask("INFO", "stats"), StringComparison.Ordinal);
        Assert.ThrowsAny<IOException>(() => received.ForEach(_ => stalled.Receive()));
    }

    [Fact]
    public void An_oversized_name_or_message_is_refused()
    {
        using var client = new RawRedis(node.Port.Port);
        var name = new string('x', Topic.MaxNameBytes + 1);
        string[][] commands = [["SUBSCRIBE", "a", name], ["PUBLISH", name, ""], ["PUBLISH", "a", new string('x', 5 << 20)]];
        Assert.All(commands, command => Assert.StartsWith("-", client.Ask(command), StringComparison.Ordinal));
        Assert.Equal("+PONG\r\n", client.Ask("PING"));
    }

    [Fact]
    public void Subscriptions_beyond_the_memory_limit_are_refused_together_until_others_end()
    {
        var hub = new PubSubHub();
        var subscribers = new Subscribers(hub, maxBytes: 3 * (Subscribers.Overhead + 1), (_, _) => true);
        RespSession one = TestAccounts.Session(), other = TestAccounts.Session();
        Assert.Equal([1, 2, 2], subscribers.TrySubscribe(one, Channels("aba"))!);
        Assert.Null(subscribers.TrySubscribe(other, Channels("bc")));
        Assert.Equal((2, false), (hub.Subscriptions, other.IsSubscribed));

        one.End();
        Assert.Equal([1, 2, 3], subscribers.TrySubscribe(other, Channels("bcd"))!);

        static Topic[] Channels(string names) =>
            [.. names.Select(name => new Topic(TopicKind.Channel, Encoding.ASCII.GetBytes([name])))];
    }
}
