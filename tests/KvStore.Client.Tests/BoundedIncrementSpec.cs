using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>The increments of a typed bucket, on three nodes.</summary>
[Collection(nameof(SharedNodes))]
public sealed class BoundedIncrementSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    [Theory]
    [MemberData(nameof(TypedBucketSpec.Policies), MemberType = typeof(TypedBucketSpec))]
    public async Task Concurrent_buyers_get_exactly_the_stock(BucketPolicy policy)
    {
        var stock = await BucketOf<int>(policy);
        await stock.SetAsync("bounded:tea", 50);

        var sales = await Task.WhenAll(
            Enumerable.Range(0, 200).Select(_ => stock.IncrementAsync("bounded:tea", -1, new() { Minimum = 0 })));

        Assert.Equal(Enumerable.Range(0, 50), sales.Where(sale => sale.IsApplied).Select(sale => (int)sale.Value).Order());
        Assert.Equal((true, 0), await stock.TryGetAsync("bounded:tea"));
    }

    [Fact]
    public async Task A_refused_increment_creates_no_key_and_the_type_bounds_the_result()
    {
        var numbers = Client.Bucket<int>();
        await numbers.SetAsync("bounded:largest", int.MaxValue);

        Assert.Equal(new IncrementOutcome(false, 0), await numbers.IncrementAsync("bounded:none", 3, new() { Maximum = 2 }));
        Assert.Equal(new IncrementOutcome(false, int.MaxValue), await numbers.IncrementAsync("bounded:largest"));
        Assert.False((await numbers.IncrementAsync("bounded:none", 0, new() { Minimum = 1 })).IsApplied);
        Assert.False((await numbers.TryGetAsync("bounded:none")).Found);
    }

    [Theory]
    [MemberData(nameof(TypedBucketSpec.Policies), MemberType = typeof(TypedBucketSpec))]
    public async Task Only_a_new_key_gets_the_expiry(BucketPolicy policy)
    {
        var hits = await BucketOf<long>(policy);
        await hits.SetAsync("bounded:permanent", 1);

        await hits.IncrementAsync("bounded:permanent", 1, new() { ExpiryIfNew = TimeSpan.FromHours(1) });
        await hits.IncrementAsync("bounded:new", 1, new() { ExpiryIfNew = TimeSpan.FromHours(1) });
        var first = await ExpiryOf("bounded:new");
        await hits.IncrementAsync("bounded:new", 1, new() { ExpiryIfNew = TimeSpan.FromHours(5) });

        Assert.Null(await ExpiryOf("bounded:permanent"));
        Assert.NotNull(first);
        Assert.Equal(first, await ExpiryOf("bounded:new"));

        async Task<DateTimeOffset?> ExpiryOf(string key) =>
            (await Client.DescribeAsync(key, BucketName.Create(hits.Name))).Value!.ExpiresAt;
    }

    [Fact]
    public async Task It_discards_no_sibling_whose_later_one_has_expired()
    {
        (await Client.PutAsync("bounded:hidden", "40")).EnsureDone();
        (await Client.PutAsync("bounded:hidden", "7", options: new() { ExpiresAt = DateTimeOffset.UnixEpoch })).EnsureDone();

        await Assert.ThrowsAsync<KvException>(() => Client.Bucket<int>().IncrementAsync("bounded:hidden"));

        Assert.Equal(40, await Client.Bucket<int>().GetAsync("bounded:hidden"));
    }

    [Fact]
    public async Task Other_types_and_empty_ranges_are_refused()
    {
        await Assert.ThrowsAsync<NotSupportedException>(() => Client.Bucket<double>().IncrementAsync("bounded:wrong"));
        await Assert.ThrowsAsync<ArgumentException>(
            () => Client.Bucket<long>().IncrementAsync("bounded:wrong", 1, new() { Minimum = 2, Maximum = 1 }));
    }
}
