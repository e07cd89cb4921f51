using KvStore.Core.PubSub;
using static KvStore.Core.Tests.PubSub.PubSubModel;

namespace KvStore.Core.Tests.PubSub;

public sealed class PubSubRouterSpec
{
    private static readonly Topic News = Channel(1);

    private static readonly Topic[] Channels =
        [.. Enumerable.Range(0, 9).Select(i => Channel((byte)(i / 3), (byte)i)), new(TopicKind.ShardChannel, new byte[] { 0 })];

    private static readonly Topic[] Topics = [.. Channels, new(TopicKind.Pattern, new byte[] { 0 })];

    /// <summary>Snapshots take several batches and often replace the changes, and no peer is ever late.</summary>
    private static readonly PubSubOptions Small = new() { BatchBytes = 30, SpareChanges = 0, LateAfter = TimeSpan.MaxValue };

    [Theory]
    [InlineData(0)]
    [InlineData(400)]
    public void With_loss_reordering_restarts_and_joins_messages_are_lost_only_as_counted_and_the_counts_converge(int roundTripMs)
    {
        Seeds.Run(0, 300, fresh: 20_000, seed => Run(new Random(seed), TimeSpan.FromMilliseconds(roundTripMs)));
    }

    [Fact]
    public void The_window_of_a_long_link_opens_to_its_limit_and_closes_when_batches_queue()
    {
        var options = new PubSubOptions { BatchBytes = 1, MaxBytesInFlight = 50 * new Publication(News, new byte[4]).Size };
        var model = new PubSubModel(options, nodes: 2) { RoundTrip = TimeSpan.FromMilliseconds(80) };
        var a = model.Members[0];
        var b = model.Members[1];
        b.Router.SetSubscribers(News, 1);
        model.Settle();
        for (var i = 0; i < 1000; i++) model.Publish(a, News);
        Assert.Equal(50, BatchesAfterTenRounds(model.RoundTrip));
        Assert.Equal(1, BatchesAfterTenRounds(3 * model.RoundTrip));

        int BatchesAfterTenRounds(TimeSpan each)
        {
            for (var round = 0; round < 10; round++)
            {
                model.Now += each;
                while (model.Network.Count > 0) model.Deliver(0);
                model.Flush(a);
            }
            return model.Network.Count;
        }
    }

    [Fact]
    public void A_node_that_has_forgotten_a_peer_receives_its_later_messages()
    {
        var model = new PubSubModel(new PubSubOptions(), nodes: 2);
        var a = model.Members[0];
        var b = model.Members[1];
        b.Router.SetSubscribers(News, 1);
        model.Settle();
        b.Router.OnPeers([]);
        model.Link(b, _ => true);
        model.Publish(a, News);
        model.Settle();
        Assert.Single(b.Received);
    }

    [Fact]
    public void Nothing_is_sent_until_the_feature_is_used_and_then_only_to_nodes_with_subscribers()
    {
        var model = new PubSubModel(new PubSubOptions(), nodes: 3);
        var a = model.Members[0];
        var b = model.Members[1];
        var c = model.Members[2];
        model.Members.ForEach(model.Flush);
        Assert.Empty(model.Network);

        b.Router.SetSubscribers(News, 2);
        model.Publish(a, News);
        model.Settle();
        Assert.Equal((2, 2), model.Publish(a, News));
        model.Settle();
        Assert.Equal((2, 1), (b.Received.Count, c.Received.Count));
        Assert.False(a.Router.MayHaveReceivers(Channel(2)));
    }

    [Fact]
    public void A_frozen_peer_delays_subscribers_and_publishers_once_and_its_queue_is_bounded()
    {
        var options = new PubSubOptions { PauseBytes = 1000, MaxQueuedBytes = 10_000 };
        var model = new PubSubModel(options, nodes: 3);
        var a = model.Members[0];
        var frozen = model.Members[1];
        frozen.Router.SetSubscribers(News, 1);
        model.Settle();
        a.Router.SetSubscribers(Channel(2), 1);
        model.Settle(frozen);
        for (var i = 0; i < 1000; i++) model.Publish(a, News);
        Assert.Equal((0, true, false), (a.Router.Confirmed, a.Router.MustPause(News), a.Router.MustPause(Channel(4))));

        model.Now += options.LateAfter;
        a.Router.SetSubscribers(Channel(3), 1);
        model.Settle(frozen);
        Assert.Equal((2, false), (a.Router.Confirmed, a.Router.MustPause(News)));

        model.Settle();
        Assert.InRange(frozen.Received.Count, 100, 150);
        Assert.Equal(1000, frozen.Received.Count + a.Router.Dropped);
        Assert.True(frozen.Router.MayHaveReceivers(Channel(3)));
    }

    private static void Run(Random random, TimeSpan roundTrip)
    {
        var model = new PubSubModel(Small, nodes: 2) { RoundTrip = roundTrip };
        var expected = new List<(Member From, Member To, int Number)>();
        for (var step = 0; step < 600; step++)
        {
            Step(model, random, expected);
            AssertConfirmedAreKnown(model);
        }
        foreach (var member in model.Members) model.Link(member, _ => true);
        // In a window, a late acknowledgment restarts the timeout of the next batch.
        for (var timeouts = roundTrip > TimeSpan.Zero ? 2 : 1; timeouts > 0; timeouts--)
        {
            model.Now += Small.MaxResendAfter + roundTrip;
            model.Settle();
        }

        foreach (var member in model.Members)
        {
            var lost = expected.Count(sent => sent.From == member && model.Members.Contains(sent.To)
                && !sent.To.Received.Contains((member.Process, sent.Number)));
            Assert.InRange(lost, 0, member.Router.Dropped);
            Assert.Equal((member.Router.Version, false), (member.Router.Confirmed, member.Router.AwaitsAck));
            Assert.All(Topics, topic => Assert.Equal(
                model.Members.Sum(other => other.Router.Own.SubscribersOf(topic)),
                member.Router.Tables.Sum(table => table.SubscribersOf(topic))));
        }
    }

    private static void Step(PubSubModel model, Random random, List<(Member From, Member To, int Number)> expected)
    {
        var index = random.Next(model.Members.Count);
        var sent = random.Next(model.Network.Count);
        var member = model.Members[index];
        switch (random.Next(200))
        {
            case 0 when model.Members.Count < 4: model.Join(); break;
            case 1: model.Restart(index); break;
            case 2: model.Link(member, _ => random.Next(2) == 0); break;
            case < 10: model.Link(member, _ => true); break;
            case < 20: model.Now += TimeSpan.FromSeconds(1); break;
            case < 35: member.Router.SetSubscribers(Topics[random.Next(Topics.Length)], Math.Max(0, random.Next(-2, 3))); break;
            case < 50:
                var channel = Channels[random.Next(Channels.Length)];
                var number = model.Publish(member, channel).Number;
                expected.AddRange(
                    from other in model.Members
                    where member.IsLinkedTo(other) && IsConfirmedAt(other, member)
                        && other.Router.Own.ReceiversOf(channel, PatternsOf(other, channel)) > 0
                    select (member, other, number));
                break;
            case < 60 when model.Network.Count > 0: model.Network.RemoveAt(sent); break;
            case < 150 when model.Network.Count > 0: model.Deliver(sent, keepsCopy: random.Next(8) == 0); break;
            default: model.Flush(member); break;
        }
    }

    private static bool IsConfirmedAt(Member subscriber, Member peer) =>
        subscriber.IsLinkedTo(peer) && subscriber.Router.Confirmed == subscriber.Router.Version;

    private static void AssertConfirmedAreKnown(PubSubModel model)
    {
        foreach (var subscriber in model.Members)
        {
            foreach (var peer in model.Members.Where(peer => peer.IsLinkedTo(subscriber) && IsConfirmedAt(subscriber, peer)))
            {
                var position = peer.Views.TakeWhile(view => view.Node != subscriber.Id).Count(view => view.IsReachable);
                var known = peer.Router.Tables.ElementAt(1 + position);
                Assert.DoesNotContain(Topics, topic => known.SubscribersOf(topic) != subscriber.Router.Own.SubscribersOf(topic));
            }
        }
    }
}
