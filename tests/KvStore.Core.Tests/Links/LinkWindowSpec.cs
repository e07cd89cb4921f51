using KvStore.Core.Handoff;
using KvStore.Core.Links;

namespace KvStore.Core.Tests.Links;

public sealed class LinkWindowSpec
{
    private static readonly TimeSpan Far = TimeSpan.FromMilliseconds(80);

    [Theory]
    [InlineData(0, 4, 1)]
    [InlineData(80, 1280, 320)]
    public void Batches_in_flight_follow_the_round_trip_and_few_request_an_acknowledgment(int roundTripMs, int batches, int acks)
    {
        var queue = new OutboundQueue<int>(new LinkOptions(), 0) { RoundTrip = TimeSpan.FromMilliseconds(roundTripMs) };
        var sent = Enumerable.Range(0, batches + 100).SelectMany(_ => Send(queue, bytes: 1)).ToList();
        Assert.Equal((batches, acks), (sent.Count, sent.Count(wantsAck => wantsAck)));
    }

    [Fact]
    public void A_large_message_fills_only_its_own_window_of_a_long_link()
    {
        var queue = new OutboundQueue<int>(new LinkOptions { MaxBatchBytes = 1000 }, 0) { RoundTrip = Far };
        Assert.Equal(32, Send(queue, bytes: 100_000).Count);
        Assert.Single(Send(queue, bytes: 1));
        queue.OnAcknowledged(10);
        Assert.Equal(10, Send(queue, bytes: 1).Count);
    }

    [Theory]
    [InlineData(0, 1, 16)]
    [InlineData(80, 400, 128)]
    [InlineData(80, 60_000, 16)]
    public void More_partitions_move_at_once_only_while_round_trips_dominate(int roundTripMs, int tookMs, int limit)
    {
        var window = new MoveWindow { RoundTrip = TimeSpan.FromMilliseconds(roundTripMs) };
        window.OnFilled(TimeSpan.FromMilliseconds(tookMs), concurrent: 16);
        Assert.Equal(limit, window.Limit(16, isPaced: false));
    }

    [Theory]
    [InlineData(null, 16)]
    [InlineData(0L, 128)]
    [InlineData(1L << 20, 64)]
    [InlineData(1L << 30, 16)]
    public void The_first_group_of_a_move_grows_only_for_small_partitions(long? bytes, int limit) =>
        Assert.Equal(limit, new MoveWindow { RoundTrip = Far, PartitionBytes = bytes }.Limit(16, isPaced: false));

    [Theory]
    [InlineData(0, 144, 144)]
    [InlineData(0, 145, 128)]
    [InlineData(1L << 30, 17, 16)]
    public void A_group_that_has_grown_includes_a_small_remainder(long bytes, int unfilled, int limit) =>
        Assert.Equal(limit, new MoveWindow { RoundTrip = Far, PartitionBytes = bytes }.Limit(16, isPaced: false, unfilled));

    [Theory]
    [InlineData(8, 16)]
    [InlineData(40, 40)]
    [InlineData(320, 128)]
    public void A_group_grows_no_further_than_the_memory_allows(int affordable, int limit) => Assert.Equal(
        limit, new MoveWindow { RoundTrip = Far, PartitionBytes = 0, Affordable = affordable }.Limit(16, isPaced: false));

    /// <summary>Queues a message. Returns, for each batch that is sent, whether it requests an acknowledgment.</summary>
    private static List<bool> Send(OutboundQueue<int> queue, int bytes)
    {
        queue.Enqueue(LinkItem.Of(LinkItemKind.Tell, 0, TimeSpan.MaxValue, new byte[bytes]));
        var sent = new List<bool>();
        var expired = 0;
        while (queue.Next(TimeSpan.Zero, ref expired) is { } batch) sent.Add(batch.WantsAck);
        return sent;
    }
}
