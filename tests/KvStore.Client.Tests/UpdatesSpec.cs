using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>Increments and conditions of the client, many at once, on three nodes.</summary>
[Collection(nameof(SharedNodes))]
public sealed class UpdatesSpec(SmallCluster cluster) : IAsyncLifetime
{
    private KvClient _client = null!;

    public async Task InitializeAsync()
    {
        _client = await KvClient.ConnectAsync(
            [cluster.ContactPoint(0)], SmallCluster.WithLongTimeouts with { AttemptTimeout = TimeSpan.FromSeconds(30) });
    }

    public async Task DisposeAsync() => await _client.DisposeAsync();

    [Theory]
    [InlineData("sums", BucketPolicy.Siblings)]
    [InlineData("strong-sums", BucketPolicy.Strong)]
    public async Task Each_increment_gets_a_sum_of_its_own(string bucket, BucketPolicy policy)
    {
        var options = await In(bucket, policy);
        var sums = await AtOnce(200, _ => _client.IncrementAsync("visits", options: options));
        Assert.All(sums, sum => Assert.True(sum.IsDone, sum.Problem));
        Assert.Equal(Enumerable.Range(1, 200), sums.Select(sum => (int)sum.Value).Order());
        Assert.Equal(WriteStatus.NotDone, (await _client.IncrementAsync("visits", long.MaxValue, options)).Status);
        Assert.Equal(-1, (await _client.IncrementAsync("visits", -201, options)).Value);
    }

    [Theory]
    [InlineData("owners", BucketPolicy.Siblings)]
    [InlineData("last-owners", BucketPolicy.LastWriterWins)]
    public async Task Of_writes_on_the_same_condition_one_wins_and_returns_a_usable_context(string bucket, BucketPolicy policy)
    {
        var options = await In(bucket, policy);
        var won = Winner(await AtOnce(16, writer => _client.PutIfAbsentAsync("owner", $"{writer}", options)));
        for (var round = 0; round < 10; round++)
        {
            var results = await AtOnce(16, writer => _client.PutIfUnchangedAsync("owner", $"{writer}", won.Context, options));
            won = Winner(results);
            Assert.Equal(
                $"{Array.IndexOf(results, won)}",
                (await _client.GetAsync("owner", new GetOptions { Bucket = options.Bucket })).Text);
        }
        Winner(await AtOnce(16, _ => _client.DeleteIfUnchangedAsync("owner", won.Context, options)));
        Assert.True((await _client.PutIfAbsentAsync("owner", "next", options)).IsDone);
    }

    [Fact]
    public async Task A_new_sibling_fails_a_condition_and_a_context_of_all_siblings_replaces_them_all()
    {
        var first = await _client.PutIfUnchangedAsync("basket", "milk", (await _client.GetAsync("basket")).Context);
        await _client.PutAsync("basket", "tea");
        Assert.Equal(WriteStatus.Mismatch, (await _client.DeleteIfUnchangedAsync("basket", first.Context)).Status);
        var both = await _client.GetAsync("basket");
        Assert.Equal(2, both.Siblings.Count);
        Assert.True((await _client.PutIfUnchangedAsync("basket", "milk,tea", both.Context)).IsDone);
        Assert.Single((await _client.GetAsync("basket")).Siblings);
    }

    [Fact]
    public async Task An_expired_value_is_absent()
    {
        Assert.True(
            (await _client.PutIfAbsentAsync("lease", "anna", new PutOptions { ExpiresAt = DateTimeOffset.UnixEpoch })).IsDone);
        Assert.True((await _client.PutIfAbsentAsync("lease", "ben")).IsDone);
    }

    [Fact]
    public async Task A_plain_write_that_expires_in_or_before_1970_is_absent()
    {
        foreach (var expiry in (DateTimeOffset[])[DateTimeOffset.UnixEpoch, DateTimeOffset.MinValue])
        {
            Assert.True((await _client.OverwriteAsync("past", "v", new PutOptions { ExpiresAt = expiry })).IsDone);
            Assert.Equal(ReadStatus.Absent, (await _client.GetAsync("past")).Status);
        }
    }

    [Fact]
    public async Task Options_that_would_not_be_followed_are_refused()
    {
        await Assert.ThrowsAsync<ArgumentException>(
            () => _client.PutIfAbsentAsync("no", "v", new PutOptions { Quorum = Quorum.Default }));
        await Assert.ThrowsAsync<ArgumentException>(
            () => _client.PutIfAbsentAsync("no", "v", new PutOptions { Session = new KvSession() }));
        await Assert.ThrowsAsync<ArgumentException>(
            () => _client.IncrementAsync("no", 1, new PutOptions { ExpiresAt = DateTimeOffset.MaxValue }));
        Assert.Equal(ReadStatus.Absent, (await _client.GetAsync("no")).Status);
    }

    private static Task<T[]> AtOnce<T>(int count, Func<int, Task<T>> call) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(call));

    private static WriteResult Winner(WriteResult[] results)
    {
        var won = Assert.Single(results, result => result.Status != WriteStatus.Mismatch);
        Assert.True(won.IsDone, won.Problem);
        return won;
    }

    private async Task<PutOptions> In(string bucket, BucketPolicy policy)
    {
        Assert.Equal("", (await _client.CreateBucketAsync(BucketName.Create(bucket), policy)).Problem);
        return new PutOptions { Bucket = BucketName.Create(bucket) };
    }
}
