using Akka.Actor;
using Akka.Configuration;
using KvStore.Client.Locking;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>A client whose wall clock is ten hours off, on three nodes whose clocks are right.</summary>
[Collection(nameof(SharedNodes))]
public sealed class WrongClientClockSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    [Fact]
    public Task A_fast_clock_hides_no_live_value() => WithClockAhead(hours: 10, async client =>
    {
        await Client.Bucket<int>().SetAsync("clock-live", 1, TimeSpan.FromHours(1));

        Assert.Equal("1", (await client.GetAsync("clock-live")).Text);
        Assert.Equal(2, await client.Bucket<int>().UpdateAsync("clock-live", n => n + 1));
    });

    [Fact]
    public Task A_slow_clock_shows_no_expired_value() => WithClockAhead(hours: -10, async client =>
    {
        var expired = new PutOptions { ExpiresAt = DateTimeOffset.UtcNow.AddHours(-1) };
        (await Client.OverwriteAsync("clock-expired", "1", expired)).EnsureDone();

        Assert.Equal(ReadStatus.Absent, (await client.GetAsync("clock-expired")).Status);
        Assert.Equal((false, 0), await client.Bucket<int>().TryGetAsync("clock-expired"));
    });

    [Fact]
    public Task A_slow_clock_does_not_shorten_a_lease_that_expires() => WithClockAhead(hours: -10, async client =>
    {
        var bucket = BucketName.Create((await BucketOf<string>(BucketPolicy.Strong)).Name);
        var terms = new LockTerms(new BucketKey(bucket, Key.Of("clock-lease")), "owner", Timeout, Timeout / 5)
        {
            ExpiresAfter = TimeSpan.FromHours(1),
        };

        var held = await client.Locks.TryTake(terms, client.Now + Timeout, default);

        var stored = (await Client.DescribeAsync("clock-lease", bucket)).Value;
        Assert.NotNull(stored);
        Assert.InRange((stored.ExpiresAt!.Value - DateTimeOffset.UtcNow).TotalMinutes, 50, 61);
        Assert.True(await held!.Release());
    });

    [Fact]
    public Task The_time_of_the_nodes_is_known_before_the_first_request() => WithClockAhead(hours: 10, async client =>
        Assert.InRange((await client.GetTimeAsync() - DateTimeOffset.UtcNow).TotalMinutes, -10, 1));

    private async Task WithClockAhead(int hours, Func<KvClient, Task> test)
    {
        var settings = ConfigurationFactory.ParseString(ShiftedClock.AheadBy(hours)).WithFallback(KvClient.Configuration);
        await using var client = KvClient.Create([Cluster.ContactPoint(0)], Options, _ => ActorSystem.Create("client", settings));
        await test(client);
    }
}
