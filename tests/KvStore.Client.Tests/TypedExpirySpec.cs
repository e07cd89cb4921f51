using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>The <see cref="KeyExpiry"/> of single writes to a typed bucket, on three nodes.</summary>
[Collection(nameof(SharedNodes))]
public sealed class TypedExpirySpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    private static readonly DateTimeOffset Later = new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly BucketOptions<int> Hourly = new() { TimeToLive = TimeSpan.FromHours(1) };

    public static TheoryData<BucketPolicy> Policies() => [.. Enum.GetValues<BucketPolicy>()];

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task The_expiry_of_a_call_overrides_that_of_the_handle(BucketPolicy policy)
    {
        var numbers = await BucketOf(policy, Hourly);

        await numbers.SetAsync("expiry-call", 1, Later);
        Assert.Equal(Later, await ExpiryOf(numbers, "expiry-call"));

        await numbers.UpdateAsync("expiry-call", n => n + 1, TimeSpan.FromHours(5));
        await AssertExpiresIn(hours: 5, numbers, "expiry-call");

        await numbers.SetAsync("expiry-call", 3, DateTimeOffset.MinValue);
        Assert.Equal((false, 0), await numbers.TryGetAsync("expiry-call"));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_write_keeps_the_expiry_only_when_asked_to(BucketPolicy policy)
    {
        var numbers = await BucketOf<int>(policy);
        await numbers.SetAsync("expiry-kept", 1, Later);

        await numbers.SetAsync("expiry-kept", 2, KeyExpiry.Keep);
        Assert.Equal(3, await numbers.UpdateAsync("expiry-kept", n => n + 1, KeyExpiry.Keep));
        Assert.Equal(Later, await ExpiryOf(numbers, "expiry-kept"));

        // Programs of earlier releases pass default as the cancellation token.
        await numbers.UpdateAsync("expiry-kept", n => n + 1, default);
        Assert.Null(await ExpiryOf(numbers, "expiry-kept"));
        await numbers.SetAsync("expiry-kept", 5, default);
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_write_that_keeps_the_expiry_gives_only_a_new_key_the_time_to_live_of_the_handle(BucketPolicy policy)
    {
        var numbers = await BucketOf(policy, Hourly);
        await numbers.SetAsync("expiry-old", 1, Later);

        await numbers.SetAsync("expiry-set", 7, KeyExpiry.Keep);
        await numbers.UpdateAsync("expiry-new", n => n + 1, KeyExpiry.Keep);
        await numbers.UpdateAsync("expiry-old", n => n + 1, KeyExpiry.Keep);

        await AssertExpiresIn(hours: 1, numbers, "expiry-set");
        await AssertExpiresIn(hours: 1, numbers, "expiry-new");
        Assert.Equal(Later, await ExpiryOf(numbers, "expiry-old"));
        Assert.Equal([7, 1, 2], (await numbers.GetManyAsync(["expiry-set", "expiry-new", "expiry-old"])).Values);
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_transaction_keeps_the_expiry_that_its_earlier_writes_have_left(BucketPolicy policy)
    {
        var numbers = await BucketOf(policy, Hourly);
        await numbers.SetAsync("expiry-a", 1, Later);
        await numbers.SetAsync("expiry-b", 1, Later);

        await numbers.TransactAsync(async keys =>
        {
            keys.Put("expiry-a", await keys.GetAsync("expiry-a") + 1, KeyExpiry.Keep);
            keys.Delete("expiry-b");
            keys.Put("expiry-b", 3, KeyExpiry.Keep);
            keys.Put("expiry-c", 0, Later);
            keys.Put("expiry-c", 4, KeyExpiry.Keep);
            keys.Put("expiry-d", 5, KeyExpiry.Keep);
        });

        Assert.Equal([2, 3, 4, 5], (await numbers.GetManyAsync(["expiry-a", "expiry-b", "expiry-c", "expiry-d"])).Values);
        Assert.Equal(Later, await ExpiryOf(numbers, "expiry-a"));
        await AssertExpiresIn(hours: 1, numbers, "expiry-b");
        Assert.Equal(Later, await ExpiryOf(numbers, "expiry-c"));
        await AssertExpiresIn(hours: 1, numbers, "expiry-d");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_update_keeps_the_expiry_of_the_sibling_that_it_read_if_a_later_sibling_has_expired(bool expires)
    {
        var numbers = await BucketOf(BucketPolicy.Siblings, Hourly);
        var key = $"expiry-sibling-{expires}";
        DateTimeOffset? expiry = expires ? Later : null;
        var expired = new PutOptions { ExpiresAt = DateTimeOffset.UnixEpoch.AddDays(1) };
        (await Client.PutAsync(key, "1", options: new PutOptions { ExpiresAt = expiry })).EnsureDone();
        (await Client.PutAsync(key, "7", options: expired)).EnsureDone();

        Assert.Equal(2, await numbers.UpdateAsync(key, n => n + 1, KeyExpiry.Keep));

        Assert.Equal(expiry, await ExpiryOf(numbers, key));
    }

    private async Task<DateTimeOffset?> ExpiryOf(Bucket<int> bucket, string key) =>
        (await Client.DescribeAsync(key, BucketName.Create(bucket.Name))).Value!.ExpiresAt;

    private async Task AssertExpiresIn(int hours, Bucket<int> bucket, string key)
    {
        var left = (await ExpiryOf(bucket, key))!.Value - DateTimeOffset.UtcNow;
        Assert.InRange(left.TotalMinutes, hours * 60 - 10, hours * 60 + 1);
    }
}
