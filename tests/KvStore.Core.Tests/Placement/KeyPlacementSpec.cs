using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

public sealed class KeyPlacementSpec
{
    private static readonly BucketName Name = BucketName.Create("carts");
    private static readonly BucketChange.Create Create = new(Name, BucketPolicy.Siblings, Quorum.Default);
    private static readonly Ring First = Rings.Of(3, 64);

    [Theory]
    [InlineData("123456789", 12739)]
    [InlineData("foo", 12182)]
    [InlineData("a{foo}{bar}", 12182)]
    [InlineData("}{foo}", 12182)]
    [InlineData("foo{}{bar}", 8363)]
    [InlineData("foo{{bar}}zap", 4015)]
    [InlineData("{foo", 13308)]
    [InlineData("", 0)]
    public void A_key_has_the_slot_that_Redis_Cluster_gives_it(string key, int slot) =>
        Assert.Equal(slot, HashSlot.Of(Encoding.UTF8.GetBytes(key)));

    [Theory]
    [InlineData(KeyPlacement.Key, "{a}", 64)]
    [InlineData(KeyPlacement.Tag, "{a}", 1)]
    [InlineData(KeyPlacement.Tag, "a", 64)]
    [InlineData(KeyPlacement.Together, "a", 1)]
    public void Keys_that_a_bucket_keeps_together_lie_in_one_partition_and_others_are_spread(
        KeyPlacement placement, string prefix, int partitions)
    {
        var ring = After(First, Create with { Placement = placement });
        var keys = Keys(prefix, 2000);
        Assert.Equal(partitions, keys.Select(key => ring.PartitionOf(new BucketKey(Name, key))).Distinct().Count());
        Assert.Equal(partitions == 1, ring.Buckets.Find(Name)!.KeepsTogether(keys[0], keys[1]));
        Assert.True(ring.Buckets.Find(Name)!.KeepsTogether(keys[0], keys[0]));
    }

    [Fact]
    public void A_new_bucket_is_placed_by_tag()
    {
        Assert.Equal(KeyPlacement.Tag, After(First, Create).Buckets.Find(Name)!.Placement);
        Assert.NotNull(RingSteps.ChangeBucket(First, Create with { Placement = (KeyPlacement)9 }, out _));
    }

    [Fact]
    public void A_bucket_keeps_its_placement_until_it_is_emptied_for_another()
    {
        var empty = new BucketChange.Empty(BucketName.Default);
        Assert.Equal(KeyPlacement.Key, After(First, empty).Buckets.Find(BucketName.Default)!.Placement);
        var ring = After(First, empty with { Placement = KeyPlacement.Tag });
        ring = After(After(ring, new BucketChange.Alter(BucketName.Default, Quorum.Create(3, 1, 3), null)), empty);
        Assert.Equal(KeyPlacement.Tag, ring.Buckets.Find(BucketName.Default)!.Placement);
    }

    [Theory]
    [InlineData(KeyPlacement.Tag, 50_000, 0, 32)]
    [InlineData(KeyPlacement.Together, 50_000, 0, 32)]
    [InlineData(KeyPlacement.Together, 50_000, 1000, 64)]
    [InlineData(KeyPlacement.Key, 200, 0, 20)]
    public void A_scan_meets_each_key_once_in_few_bounded_pages_however_crowded_its_slot(
        KeyPlacement placement, int count, int padding, int pages)
    {
        var bucket = BucketDefinition.Default(3) with { Placement = placement };
        var keys = Keys("{a}".PadRight(padding), count).ConvertAll(key => (Key: key, Token: bucket.TokenOf(key)));
        var walk = new List<KeyPage>();
        for (ScanPosition? next = ScanPosition.Start; next is { } from && walk.Count <= pages; next = walk[^1].Next)
        {
            var page = new KeyPageBuilder(from, pageSize: 10);
            foreach (var (key, token) in keys.Where(entry => page.Wants(entry.Token)))
                page.Add(key, token);
            walk.Add(page.Build());
        }

        Assert.Equal(pages, walk.Count);
        Assert.True(
            keys.OrderBy(entry => entry.Token).Select(entry => entry.Key).SequenceEqual(walk.SelectMany(page => page.Keys)));
        Assert.All(walk, page => Assert.InRange(page.Keys.Sum(key => key.Length), 1, KeyPageBuilder.MaxBytes));
    }

    private static List<Key> Keys(string prefix, int count) =>
        [.. Enumerable.Range(0, count).Select(i => Key.Of($"{prefix}{i}"))];

    private static Ring After(Ring ring, BucketChange change)
    {
        Assert.Null(RingSteps.ChangeBucket(ring, change, out var next));
        return next!;
    }
}
