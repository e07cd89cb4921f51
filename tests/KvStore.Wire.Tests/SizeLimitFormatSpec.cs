using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Wire.Tests;

public sealed class SizeLimitFormatSpec
{
    private static readonly BucketChange.Create Cache =
        new(BucketName.Create("pages"), BucketPolicy.Siblings, Quorum.OfMajorities(1)) { MaxBytes = 1L << 40 };

    [Fact]
    public void A_change_keeps_its_size_limit()
    {
        var alter = new BucketChange.Alter(Cache.Name, Cache.Quorum, null);
        BucketChange[] changes =
        [
            Cache, Cache with { Placement = KeyPlacement.Together, WhenFull = WhenFull.EvictExpiring }, alter,
            alter with { MaxBytes = 0 }, alter with { WhenFull = WhenFull.Refuse },
            Cache with { WhenFull = WhenFull.Evict, EvictBy = EvictionOrder.Lfu, SplitBrainProtection = true },
            alter with { EvictBy = EvictionOrder.Lru },
        ];
        foreach (var change in changes)
        {
            var bytes = WireCodec.EncodeNumbered(new ClientProtocol.ChangeBucket(new RequestId(1, 2), change));
            Assert.Equal(change, ((ClientProtocol.ChangeBucket)WireCodec.DecodeNumbered(bytes)).Change);
        }
    }

    [Fact]
    public void An_order_of_eviction_is_stored_and_ends_with_its_action()
    {
        var create = Cache with { WhenFull = WhenFull.EvictExpiring, EvictBy = EvictionOrder.Ttl };

        Assert.Null(RingSteps.ChangeBucket(WireSamples.Changing(), create, out var ring));
        Assert.Equal(EvictionOrder.Ttl, WireCodec.DecodeRing(WireCodec.EncodeRing(ring!)).Buckets.Find(Cache.Name)!.EvictBy);

        var alter = new BucketChange.Alter(Cache.Name, Cache.Quorum, null);
        Assert.Equal(EvictionOrder.Ttl, OrderAfter(alter with { MaxBytes = 1, WhenFull = WhenFull.EvictExpiring }));
        Assert.Equal(EvictionOrder.Lru, OrderAfter(alter with { WhenFull = WhenFull.Evict }));
        Assert.NotNull(RingSteps.ChangeBucket(ring!, alter with { WhenFull = WhenFull.Evict, EvictBy = create.EvictBy }, out _));

        EvictionOrder OrderAfter(BucketChange change)
        {
            Assert.Null(RingSteps.ChangeBucket(ring!, change, out var next));
            return next!.Buckets.Find(Cache.Name)!.EvictBy;
        }
    }
}
