using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Counting;

public sealed class MaintainedCountSpec
{
    private static readonly BucketDefinition Bucket = BucketDefinition.Default(3);
    private static readonly BucketCatalogue Buckets = new([Bucket], []);
    private static readonly Key Fruit = Key.Of("fruit");

    [Theory]
    [InlineData(4)]
    [InlineData(KeyCount.MaxMoments)]
    public void A_count_is_exact_or_requests_a_recount_whatever_is_written_or_expires(int maxMoments)
    {
        var random = new Random(maxMoments);
        var held = new Dictionary<Key, CountedKey>();
        var now = 1000L;
        var answers = 0;
        var recounts = 0;
        var (kept, snapshot) = Begin(held, now, maxMoments);
        for (var step = 0; step < 50_000; step++)
        {
            var key = Key.Of($"k{random.Next(30)}");
            var next = random.Next(4) == 0
                ? default
                : new CountedKey(random.Next(1, 9), random.Next(3) == 0 ? 0 : now + random.Next(-5, 60));
            kept.Change(key, held.GetValueOrDefault(key), next, now);
            held[key] = next;
            now += random.Next(2);
            Assert.InRange(kept.Count.Moments.Count, 0, maxMoments);
            if (random.Next(5) > 0) continue;
            if (!kept.IsComplete) kept.Complete(snapshot);
            var restarted = Assert.Single(MaintainedCountsCodec.Read(MaintainedCountsCodec.Write([kept]).Span, Buckets));
            var tally = kept.At(now, isEstimate: false);
            Assert.Equal(tally, restarted.At(now, isEstimate: false));
            if (tally is null) recounts++;
            else
            {
                answers++;
                var there = held.Where(
                    pair => pair.Value != default && (pair.Value.ExpiresAt == 0 || pair.Value.ExpiresAt > now));
                Assert.Equal(there.Aggregate(default(KeyTotals), (sum, pair) => sum.Plus(pair.Value.TallyOf(pair.Key))), tally);
            }
            if (tally is null || random.Next(20) == 0) (kept, snapshot) = Begin(held, now, maxMoments);
        }
        Assert.True(answers > 5000);
        Assert.Equal(maxMoments < 30, recounts > 0);
    }

    [Theory]
    [InlineData(ConflictPolicy.Siblings)]
    [InlineData(ConflictPolicy.LastWriterWins)]
    internal void A_key_counts_exactly_as_long_as_it_is_visible_to_reads(ConflictPolicy policy)
    {
        var random = new Random(1);
        for (var run = 0; run < 2000; run++)
        {
            var set = SiblingSet.Empty;
            for (var versions = random.Next(4); set.Count < versions;)
            {
                var dot = new Dot(Incarnation.Of(A, 1, 1), (ulong)set.Count + 1);
                var version = random.Next(3) == 0 ? Sibling.Tombstone(dot) : Sibling.OfValue(dot, new byte[random.Next(3)]);
                set = set.Update(
                    VersionVector.Empty, version.With(default, new HybridTimestamp((ulong)random.Next(3)), random.Next(4)));
            }
            var counted = CountedKey.Of(Fruit, set, policy);
            for (var now = 0; now < 5; now++)
                Assert.Equal(
                    SiblingView.Shown(set, policy, now).Count > 0,
                    counted != default && (counted.ExpiresAt == 0 || counted.ExpiresAt > now));
        }
    }

    [Fact]
    public void An_estimate_puts_a_recount_off_for_a_minute()
    {
        var kept = new MaintainedCount(Bucket, new KeyCount(0, maxMoments: 4), isComplete: true);
        for (var i = 1; i <= 10; i++) kept.Change(Key.Of($"k{i}"), default, new CountedKey(1, ExpiresAt: i), now: 0);
        Assert.Null(kept.At(10, isEstimate: false));
        Assert.Equal(7, kept.At(10, isEstimate: true)?.Keys);
        Assert.Null(kept.At(10 + MaintainedCount.EstimateSlack, isEstimate: true));
    }

    [Fact]
    public void A_clock_that_is_set_back_forces_a_recount() =>
        Assert.Null(new MaintainedCount(Bucket, new KeyCount(100), isComplete: true).At(99, isEstimate: false));

    [Fact]
    public void A_record_that_is_cut_short_or_of_an_emptied_bucket_gives_no_count()
    {
        var kept = new MaintainedCount(Bucket, new KeyCount(0), isComplete: true);
        kept.Change(Fruit, default, new CountedKey(9, ExpiresAt: 5), now: 0);
        var bytes = MaintainedCountsCodec.Write([kept]);
        for (var length = 0; length < bytes.Length; length++)
            Assert.Empty(MaintainedCountsCodec.Read(bytes.Span[..length], Buckets));
        Assert.Empty(
            MaintainedCountsCodec.Read(bytes.Span, new BucketCatalogue([Bucket with { CreatedAt = RingEpoch.First }], [])));
    }

    private static (MaintainedCount Kept, KeyCount Snapshot) Begin(Dictionary<Key, CountedKey> held, long now, int maxMoments)
    {
        var snapshot = new KeyCount(now, maxMoments);
        foreach (var (key, counted) in held) snapshot.Change(key, default, counted, now);
        return (new MaintainedCount(Bucket, new KeyCount(now, maxMoments), isComplete: false), snapshot);
    }
}
