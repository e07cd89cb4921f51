using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Wire;
using static KvStore.Wire.BatchProtocol;
using static KvStore.Wire.ReplicaProtocol;

namespace KvStore.Node.Tests.Links;

public sealed class LinkMessagesSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly BucketKey Name = new(BucketName.Default, Key.Of("k"));
    private static readonly StoreReplica Store = new(RingEpoch.First, default, Name, SiblingSet.Empty, null, 5 * Second);

    private LinkEnd _near = new(1), _far = new(2);

    private ReplicaStored Stored => new(_far.Id, Durable: true);

    private (int, int) Open => (_near.Link.Asks, _far.Link.Unanswered);

    [Theory]
    [InlineData(3, 256 << 10)]
    [InlineData(MaxEntries, 256 << 10)]
    [InlineData(MaxEntries, 1 << 10)]
    public void A_request_stays_open_and_counts_as_the_oldest_until_each_entry_has_a_reply(int count, int batchBytes)
    {
        _near = new(1, new LinkOptions { MaxBatchBytes = batchBytes });
        var replyTo = Deliver(Stores(count)).Sender;
        Assert.Equal((count, count), Open);

        Assert.Equal(Enumerable.Range(1, count - 1), Entries(Reply(replyTo, Acks(1, count - 1))).Select(one => one.Index));
        Assert.Equal((1, 1), Open);
        Assert.Equal(TimeSpan.Zero, _near.Link.OldestAskAt);

        Assert.Single(Reply(replyTo, Acks(0, 1)));
        Assert.Equal((0, 0), Open);
        Assert.Null(_near.Link.OldestAskAt);
        Assert.Empty(Reply(replyTo, Acks(0, 1)));
    }

    [Fact]
    public void The_items_of_a_frame_reach_an_actor_as_one_message_and_in_order()
    {
        foreach (var request in new IWireMessage[] { Store, Stores(2), Store }) _near.Ask(request);
        _near.SendTo(_far);
        var delivered = _far.Local.Take();
        Assert.IsType<StoreKeys>(delivered[1].Message);
        delivered[0].Sender.Tell(Stored);

        Assert.Equal(2, Reply(delivered[1].Sender, Acks(0, 2)).Length);
        Assert.Equal((1, 1), (_near.Local.Messages, _far.Local.Messages));
    }

    [Fact]
    public void A_lost_connection_gives_the_open_entries_one_refusal_that_leaves_their_outcome_unknown()
    {
        var replyTo = Deliver(Stores(3)).Sender;
        Reply(replyTo, Acks(0, 1));
        _near.LoseConnection();
        _near.SendTo(_far);

        Assert.Equal(Refused(Refusal.Unreachable), Assert.Single(Reply(replyTo, Acks(1, 2))));
        Assert.Equal((0, 0), Open);
        Assert.Equal(2, _near.Counters.Lost);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(MaxEntries)]
    public void An_invalid_reply_ends_the_request_with_an_unknown_outcome(int index)
    {
        var replyTo = Deliver(Stores(3)).Sender;
        Assert.Equal(Refused(Refusal.Unreachable), Assert.Single(Reply(replyTo, Acks(index, 1))));
        Assert.Empty(Reply(replyTo, Acks(0, 1)));
    }

    [Fact]
    public void Open_entries_return_their_credits_when_they_expire()
    {
        Reply(Deliver(Stores(3)).Sender, Acks(0, 1));
        _near.Link.OnTick(Store.Budget, []);
        _far.Link.OnTick(Store.Budget, []);
        Assert.Equal((0, 0), Open);
    }

    [Theory]
    [InlineData(4, 100)]
    [InlineData(100, 4)]
    public void Both_ends_count_entries_toward_their_limit(int near, int far)
    {
        _near = new(1, new LinkOptions { MaxAsks = near });
        _far = new(2, new LinkOptions { MaxAsks = far });
        var replyTo = Deliver(Stores(5)).Sender;
        _near.Ask(Stores(2));
        _near.SendTo(_far);
        Assert.Empty(_far.Local.Take());
        Assert.Equal(Refused(Refusal.Busy), Assert.Single(Replies()));

        Reply(replyTo, Acks(0, 2));
        Deliver(Stores(1));
        Assert.Equal((4, 4), Open);
    }

    [Fact]
    public void A_late_entry_is_not_delivered_and_the_others_keep_their_indexes()
    {
        Deliver(Store);
        _far.Now = 2 * Second;
        var delivered = Deliver(new StoreKeys([Store with { Budget = Second }, Store]));

        Assert.Equal(Store.Budget, Assert.Single(((StoreKeys)delivered.Message).Entries).Budget);
        EntryReply[] expected = [new(0, Refused(Refusal.Expired)), new(1, Stored)];
        Assert.Equal(expected, Entries(Reply(delivered.Sender, Acks(0, 1))));
    }

    [Fact]
    public void A_full_link_never_reports_a_write_as_refused()
    {
        _far = new(2, new LinkOptions { MaxBytes = 1 });
        var acks = Acks(0, MaxEntries);
        Assert.Equal(acks.Replies, Entries(Reply(Deliver(Stores(MaxEntries)).Sender, acks)));

        foreach (var (size, result) in new[] { (10, RequestResult.Done), (10_000, RequestResult.Unknown) })
        {
            var replyTo = Deliver(new ClientProtocol.RunCommand(new RequestId(1, 1), Name, new byte[1], Second)).Sender;
            var done = new ClientProtocol.CommandDone(new RequestId(1, 1), RequestResult.Done, default, new byte[size]);
            Assert.Equal(result, Assert.IsType<ClientProtocol.CommandDone>(Assert.Single(Reply(replyTo, done))).Result);
        }
    }

    [Fact]
    public void A_value_that_does_not_fit_fails_only_its_own_entry()
    {
        _far = new(2, new LinkOptions { MaxBytes = 50_000 });
        var replyTo = Deliver(new ReadKeys(RingEpoch.First, Second, [new(default, Name), new(default, Name)])).Sender;
        var values = new EntryReplies(_far.Id, [new(0, null, new byte[60_000]), new(1, null, new byte[1_000])]);

        var replies = Entries(Reply(replyTo, values));
        Assert.Equal(Refused(Refusal.Busy), replies[0].Message);
        Assert.Equal(1_000, replies[1].Stored.Length);
    }

    [Fact]
    public void The_values_that_wait_for_the_actor_of_a_link_stay_within_its_limit()
    {
        _far = new(2, new LinkOptions { MaxBytes = 150_000 });
        var read = new ReadKeys(RingEpoch.First, Second, [new(default, Name)]);
        var value = new EntryReplies(_far.Id, [new(0, null, new byte[60_000])]);
        for (var i = 0; i < 6; i++) _near.Ask(read);
        _near.SendTo(_far);
        var requesters = Array.ConvertAll(_far.Local.Take(), request => request.Sender);

        foreach (var requester in requesters[..5]) requester.Tell(value);
        Assert.Equal(120_000, _far.WaitingReplies.Sum(reply => ((EntryReplies)reply).Replies[0].Stored.Length));
        Assert.Equal(3, Entries(Replies()).Count(entry => Refused(Refusal.Busy).Equals(entry.Message)));
        Assert.Equal(3, _far.Counters.Refused);

        requesters[5].Tell(value);
        Assert.Same(value, Assert.Single(_far.WaitingReplies));
    }

    [Fact]
    public void A_busy_entry_suggests_a_full_disk()
    {
        var replyTo = Deliver(Stores(3)).Sender;
        Reply(replyTo, Acks(0, 1));
        Assert.False(_near.Peer.TakeActivity(isReachable: true).HasRefused);
        Reply(replyTo, new EntryReplies(_far.Id, [new(1, Stored), new(2, Refused(Refusal.Busy))]));
        Assert.True(_near.Peer.TakeActivity(isReachable: true).HasRefused);
    }

    [Fact]
    public void A_node_without_replicas_refuses_all_entries()
    {
        _far.Dispatcher.Replicas = null;
        _near.Ask(Stores(3));
        _near.SendTo(_far);
        Assert.Equal(Refused(Refusal.NotReady), Assert.Single(Replies()));
        Assert.Equal((0, 0), Open);
    }

    private static StoreKeys Stores(int count) => new([.. Enumerable.Repeat(Store, count)]);

    private static EntryReply[] Entries(object[] replies) => [.. replies.Cast<EntryReplies>().SelectMany(one => one.Replies)];

    private EntryReplies Acks(int first, int count) =>
        new(_far.Id, [.. Enumerable.Range(first, count).Select(index => new EntryReply(index, Stored))]);

    private ReplicaRefused Refused(Refusal refusal) => new(_far.Id, refusal, RingEpoch.None);

    private Envelope Deliver(IWireMessage request)
    {
        _near.Ask(request);
        _near.SendTo(_far);
        return Assert.Single(_far.Local.Take());
    }

    private object[] Reply(IActorRef replyTo, IWireMessage reply)
    {
        replyTo.Tell(reply);
        return Replies();
    }

    private object[] Replies()
    {
        _far.SendTo(_near);
        return [.. _near.Local.Take().Select(one => one.Message)];
    }
}
