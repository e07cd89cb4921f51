using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Links;
using KvStore.Node.Routing;
using KvStore.Transport.Loop;
using KvStore.Wire;
using static KvStore.Wire.BatchProtocol;

namespace KvStore.Node.Tests.Links;

public sealed class ParallelCodingSpec
{
    private static readonly BucketKey Name = new(BucketName.Default, Key.Of("k"));

    private readonly LinkEnd.Mailbox _link = new();
    private readonly HeldWork _work = new();

    [Fact]
    public void Frames_and_the_end_keep_their_order_whichever_slice_is_decoded_first()
    {
        var decoder = new FrameDecoder(_link, new MuteConnection(), _work, shards: 4);
        decoder.OnFrame(FrameOf(ItemOf(partition: 5, 16), ItemOf(partition: 2, 200)), pooled: null);
        decoder.OnFrame(FrameOf(ItemOf(partition: 3, 1)), pooled: null);
        decoder.OnEnd("lost");
        Assert.Equal(2, _work.Items.Count);
        _work.Items[1].Execute();
        Assert.Empty(_link.Take());
        _work.Items[0].Execute();

        var received = _link.Take();
        var items = received[..2].SelectMany(one => ((ConnectionMessage)one.Message).Items);
        Assert.Equal([2UL, 4UL, 8UL], items.Select(item => Assert.IsType<EntrySummary>(item.Decoded).Shards));
        Assert.Equal("lost", received[2].Message);
    }

    [Fact]
    public void An_invalid_item_is_left_for_the_link_to_refuse()
    {
        var decoder = new FrameDecoder(_link, new MuteConnection(), _work, shards: 4);
        decoder.OnFrame(FrameOf(ItemOf(0, 16) with { Body = new byte[1] }), null);
        Assert.Single(_work.Items).Execute();
        Assert.Null(((ConnectionMessage)Assert.Single(_link.Take()).Message).Items[0].Decoded);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void With_several_shards_senders_encode_even_a_single_entry(bool hasShards)
    {
        LinkAddresses.ForRequests(_link, hasShards).Tell(Reads(0, 1));
        new PeerReplyAddress(_link, default, LinkAddresses.ForReplies(new(NodeId.None, 1 << 20, new LinkCounters()), hasShards))
            .Tell(new ReplicaProtocol.ReplicaStored(new NodeId(1, 1), Durable: true));
        var sent = _link.Take();
        Assert.Equal(hasShards, sent[0].Message is EncodedMessage);
        Assert.Equal(hasShards, sent[1].Message is PeerLinkActor.Answer { Encoded: not null });
    }

    [Fact]
    public void A_link_passes_the_replies_of_leaders_to_their_coordinator_in_one_message()
    {
        var outbox = new MessageBatcher();
        var coordinator = new LinkEnd.Mailbox();
        var client = new LinkEnd.Mailbox();
        var put = new ClientProtocol.Put(default, Name, new byte[1], TimeSpan.MaxValue);
        var envelope = new RequestEnvelope(put, RequestOrigin.Client, client);
        var call = new RoutedClientCall(envelope, coordinator, default, TimeSpan.Zero, TimeSpan.MaxValue);
        for (var i = 0; i < 3; i++) outbox.Tell(new AttemptAddress(call, i, isHandledByOwner: true), "done", ActorRefs.NoSender);
        outbox.Flush();
        Assert.Equal((1, 3, 0), (coordinator.Messages, coordinator.Take().Length, client.Messages));
    }

    private static ReadKeys Reads(int partition, int count) =>
        new(RingEpoch.First, TimeSpan.FromSeconds(1), [.. Enumerable.Repeat(new ReadEntry(new(partition), Name), count)]);

    private static LinkItem ItemOf(int partition, int count) =>
        LinkItem.Of(LinkItemKind.Ask, 1, TimeSpan.MaxValue, WireCodec.EncodeNumbered(Reads(partition, count)), count);

    private static byte[] FrameOf(params LinkItem[] items) =>
        WireCodec.EncodeNumbered(new NodeProtocol.Batch(new LinkBatch(1, 2, 1, 0, false, TimeSpan.Zero, [.. items])));

    private sealed class HeldWork : IWorkQueue
    {
        public List<IThreadPoolWorkItem> Items { get; } = [];

        public void Post(IThreadPoolWorkItem work) => Items.Add(work);

        public void Defer(IThreadPoolWorkItem work) => Items.Add(work);
    }
}
