using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.SizeLimits;

namespace KvStore.Core.Tests.Buckets;

public sealed class SizeControlSpec
{
    private const long Limit = 100_000;

    private readonly BucketUse _use =
        new(BucketDefinition.Default(3) with { MaxBytes = Limit, WhenFull = WhenFull.Evict }, new RecentUse(1 << 14));
    private readonly SizeControl _control;

    public SizeControlSpec() => _control = new SizeControl(_use);

    [Theory]
    [InlineData(100_000, 100_000, 0)]
    [InlineData(190_000, 190_000, 95_000)]
    [InlineData(190_000, 1000, 500)]
    public void A_leader_evicts_its_fraction_of_the_excess_of_the_whole_bucket(long total, long own, long excess)
    {
        _control.OnCounted(total, Totals(own), now: 0);
        Assert.Equal(excess, _control.Excess);
    }

    [Fact]
    public void Writes_are_refused_only_while_they_outrun_eviction()
    {
        _control.OnCounted(125_000, Totals(50_000), now: 0);
        Assert.Null(_control.WhyFull(5000, NodeId.None));
        _control.OnCounted(126_000, Totals(50_000), now: 5000);
        Assert.Null(_control.WhyFull(5999, NodeId.None));
        _control.OnEvicted(100);
        Assert.NotNull(_control.WhyFull(6000, NodeId.None));
        _control.OnEvicted(_control.Excess);
        Assert.Null(_control.WhyFull(6000, NodeId.None));
    }

    [Fact]
    public void A_count_that_misses_partitions_lowers_the_size_only_if_that_lasts()
    {
        _control.OnCounted(200_000, default, now: 0);
        _control.OnCounted(100, default, now: 1000, isComplete: false);
        Assert.Equal(200_000, _use.Bytes);
        _control.OnCounted(100, default, now: 31_000, isComplete: false);
        Assert.Equal(100, _use.Bytes);
    }

    [Fact]
    public void A_count_that_has_overtaken_a_burst_is_repeated_within_a_second()
    {
        _use.OnWrite(Key.Of("large"), 2 * Limit);
        Assert.True(_control.TryBeginCount(SizeControl.Tick, nodes: 3));
        _control.OnCounted(0, default, SizeControl.Tick);

        Assert.True(_control.TryBeginCount(now: 1000, nodes: 3));
        _control.OnCounted(0, default, now: 1000);
        Assert.True(_control.TryBeginCount(now: 2000, nodes: 3));
        _control.OnCounted(0, default, now: 2000);
        Assert.False(_control.TryBeginCount(now: 3000, nodes: 3));
    }

    [Fact]
    public void An_idle_bucket_is_rarely_counted_and_a_burst_at_once()
    {
        Assert.True(_control.TryBeginCount(now: 0, nodes: 3));
        _control.OnCounted(0, default, now: 0);
        Assert.False(_control.TryBeginCount(now: 29_000, nodes: 3));
        _use.OnWrite(Key.Of("large"), Limit / 3);
        Assert.True(_control.TryBeginCount(SizeControl.Tick, nodes: 3));
    }

    [Fact]
    public void A_sample_of_only_hot_keys_is_spared_until_nothing_else_is_found()
    {
        Victim[] keys = [.. Enumerable.Range(0, 1100).Select(i => new Victim(Key.Of($"k{i}"), 0, 100, IsExpired: false))];
        foreach (var key in keys) _use.Recent!.Touch(key.Key);
        _control.OnCounted(110_000, Totals(110_000), now: 0);

        Assert.Subset(keys[..200].ToHashSet(), _control.Choose(keys, laps: 0).ToHashSet());
        Assert.Empty(_control.Choose(keys[^100..], laps: 1));
        Assert.Empty(_control.Choose(keys[^100..], laps: 1));
        Assert.Equal(25, _control.Choose(keys[^100..], laps: 1).Count);
    }

    [Fact]
    public void The_count_of_a_key_that_is_no_longer_used_fades()
    {
        var uses = new FrequentUse(4096);
        for (var i = 0; i < 1000; i++) uses.Touch(Key.Of("once hot"));
        Assert.Equal(255, uses.CountOf(Key.Of("once hot")));

        for (var i = 0; i < 4 * uses.Slots; i++) uses.Touch(Key.Of("hot"));
        Assert.Equal(127, uses.CountOf(Key.Of("once hot")));
        Assert.Equal(255, uses.CountOf(Key.Of("hot")));
    }

    [Fact]
    public void A_limit_survives_other_changes_and_is_never_inherited()
    {
        var alter = new BucketChange.Alter(BucketName.Default, Quorum.OfMajorities(3), null);
        var buckets = BucketCatalogue.New(3);
        BucketChange[] changes =
        [
            alter with { MaxBytes = Limit, WhenFull = WhenFull.Evict }, alter, new BucketChange.Empty(BucketName.Default),
            alter with { Name = BucketName.Create("db1") },
        ];
        foreach (var change in changes)
        {
            Assert.Null(buckets.Apply(change, RingEpoch.First, replicas: 3, out var after));
            buckets = after!;
            var limited = Assert.Single(buckets.Definitions.Concat(buckets.Implicit), bucket => bucket.HasSizeSettings);
            Assert.Equal((BucketName.Default, true), (limited.Name, limited.IsCache));
        }
    }

    private static KeyTotals Totals(long bytes) => new(bytes / 100, bytes, 0, 0);
}
