using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Wire.Tests;

public sealed class FeedFormatSpec
{
    private static readonly BucketChange.Create Stock = new(
        BucketName.Create("stock"), BucketPolicy.Siblings, Quorum.OfMajorities(1))
    {
        Feed = new FeedEdit(TimeSpan.FromDays(7), MaxBytes: 1L << 40),
    };

    [Fact]
    public void A_change_keeps_its_feed()
    {
        var alter = new BucketChange.Alter(Stock.Name, Stock.Quorum, null);
        BucketChange[] changes =
        [
            Stock, Stock with { MaxBytes = 1 << 20, SplitBrainProtection = true },
            alter with { Feed = new FeedEdit(TimeSpan.Zero, MaxBytes: null) }, alter with { Feed = new FeedEdit(null, 1 << 20) },
        ];
        foreach (var change in changes)
        {
            var bytes = WireCodec.EncodeNumbered(new ClientProtocol.ChangeBucket(new RequestId(1, 2), change));
            Assert.Equal(change, ((ClientProtocol.ChangeBucket)WireCodec.DecodeNumbered(bytes)).Change);
        }
    }

    [Fact]
    public void A_ring_keeps_a_feed()
    {
        var before = WireSamples.Raised();
        Assert.Null(RingSteps.ChangeBucket(before, Stock, out var ring));

        var stored = WireCodec.DecodeRing(WireCodec.EncodeRing(ring!)).Buckets.Find(Stock.Name)!;

        Assert.Equal(new FeedSettings(TimeSpan.FromDays(7), 1L << 40, ring!.Epoch), stored.Feed);
    }
}
