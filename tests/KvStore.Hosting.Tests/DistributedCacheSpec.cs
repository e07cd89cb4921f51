using System.Buffers;
using KvStore.Client;
using KvStore.Client.Hosting.Caching;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Hosting.Tests;

/// <summary>
/// The distributed cache, alone and below the real HybridCache. No test waits for an expiry: they read and shorten the keys'
/// expiries.
/// </summary>
[Collection(nameof(SharedStore))]
public sealed class DistributedCacheSpec(SharedStore store)
{
    private static readonly BucketName Bucket = BucketName.Create("cache");

    private readonly MovedClock _clock = new();

    [Fact]
    public async Task An_entry_is_set_read_and_removed_through_both_interfaces()
    {
        await using var services = Services(options => options.KeyPrefix = "shop:");
        var cache = Assert.IsAssignableFrom<IBufferDistributedCache>(services.GetRequiredService<IDistributedCache>());
        var buffer = new ArrayBufferWriter<byte>();

        cache.Set("plain", [], new DistributedCacheEntryOptions());
        Assert.Equal([], cache.Get("plain")!);
        await cache.SetAsync("plain", new ReadOnlySequence<byte>([1, 2, 3]), new DistributedCacheEntryOptions());
        Assert.True(cache.TryGet("plain", buffer));
        Assert.Equal([1, 2, 3], buffer.WrittenSpan.ToArray());
        Assert.Null((await store.Client.DescribeAsync("shop:plain", Bucket)).Value!.ExpiresAt);
        Assert.Equal(BucketPolicy.LastWriterWins, (await store.Client.FindBucket(Bucket, default))!.Policy);

        cache.Remove("plain");
        cache.Refresh("plain");
        Assert.False(await cache.TryGetAsync("plain", buffer));
    }

    [Fact]
    public async Task An_entry_of_the_Redis_provider_is_read_renewed_and_replaced()
    {
        await using var services = Services();
        var cache = services.GetRequiredService<IDistributedCache>();
        await cache.RemoveAsync("migrated");
        var sliding = TimeSpan.FromHours(5).Ticks;
        var absolute = _clock.GetUtcNow().AddHours(3).Ticks;
        await store.Client.ExecuteAsync("cache", "HSET", "migrated", "absexp", absolute, "sldexp", sliding, "data", "session");
        await store.Client.ExecuteAsync("cache", "EXPIRE", "migrated", 600);

        Assert.Equal("session", await cache.GetStringAsync("migrated"));
        await AssertExpiresIn(hours: 3, "migrated");
        await cache.SetStringAsync("migrated", "changed");
        Assert.Equal("changed", await cache.GetStringAsync("migrated"));
    }

    [Fact]
    public async Task An_entry_ends_at_the_earlier_of_its_absolute_expiries()
    {
        await using var services = Services();
        var cache = services.GetRequiredService<IDistributedCache>();
        var expiry = new DistributedCacheEntryOptions()
            .SetAbsoluteExpiration(TimeSpan.FromHours(9))
            .SetAbsoluteExpiration(_clock.GetUtcNow().AddHours(2));

        await cache.SetStringAsync("absolute", "a", expiry);
        await AssertExpiresIn(hours: 2, "absolute");
    }

    [Fact]
    public async Task An_entry_whose_key_outlives_its_absolute_expiry_is_a_miss()
    {
        await using var services = Services();
        var entry = new byte[CacheHeader.Length];
        new CacheHeader(ExpiresAt: 1, Sliding: 0).Write(entry);
        await store.Client.EnsureBucketAsync(Bucket.Value, BucketPolicy.LastWriterWins);
        await store.Client.Bucket<byte[]>(Bucket.Value).SetAsync("outlived", entry);

        Assert.Null(await services.GetRequiredService<IDistributedCache>().GetAsync("outlived"));
    }

    [Fact]
    public async Task The_clock_of_the_application_does_not_decide_when_an_entry_ends()
    {
        await using var services = Services();
        var cache = services.GetRequiredService<IDistributedCache>();

        _clock.Ahead = TimeSpan.FromHours(-5);
        var expiry = new DistributedCacheEntryOptions().SetAbsoluteExpiration(TimeSpan.FromHours(2));
        await cache.SetStringAsync("skewed", "a", expiry);
        _clock.Ahead = TimeSpan.FromHours(5);

        Assert.Equal("a", await cache.GetStringAsync("skewed"));
        await AssertExpiresIn(hours: 2, "skewed");
    }

    [Fact]
    public async Task A_read_and_a_refresh_renew_a_sliding_expiry_up_to_the_absolute_one()
    {
        await using var services = Services();
        var cache = services.GetRequiredService<IDistributedCache>();
        var expiry = new DistributedCacheEntryOptions()
            .SetSlidingExpiration(TimeSpan.FromHours(3))
            .SetAbsoluteExpiration(TimeSpan.FromHours(10));
        await cache.SetStringAsync("sliding", "a", expiry);
        await AssertExpiresIn(hours: 3, "sliding");

        await Age("sliding");
        Assert.Equal("a", await cache.GetStringAsync("sliding"));
        await AssertExpiresIn(hours: 3, "sliding");

        await cache.SetStringAsync("sliding", "a", expiry.SetAbsoluteExpiration(TimeSpan.FromHours(2)));
        await Age("sliding");
        await cache.RefreshAsync("sliding");
        await AssertExpiresIn(hours: 2, "sliding");
    }

    [Fact]
    public async Task A_missing_bucket_and_the_values_of_other_programs_are_misses()
    {
        await using var services = Services(options => options.Bucket = "shared-cache");
        var cache = services.GetRequiredService<IDistributedCache>();
        Assert.Null(await cache.GetAsync("hash"));

        await store.Client.EnsureBucketAsync("shared-cache", BucketPolicy.Strong);
        await store.Client.Bucket<string>("shared-cache").SetAsync("text", "longer than the header of an entry");
        Assert.True((await store.Client.Hash("hash", BucketName.Create("shared-cache")).SetAsync("data", "a")).Value);

        Assert.Null(await cache.GetAsync("text"));
        Assert.Null(await cache.GetAsync("hash"));
        await cache.SetStringAsync("hash", "b");
        Assert.Equal("b", await cache.GetStringAsync("hash"));
    }

    [Fact]
    public async Task A_removal_creates_a_missing_bucket_because_only_a_majority_can_tell_that_it_is_missing()
    {
        await using var services = Services(options => options.Bucket = "late-cache");

        await services.GetRequiredService<IDistributedCache>().RemoveAsync("entry");

        Assert.NotNull(await store.Client.FindBucket(BucketName.Create("late-cache"), default));
    }

    [Fact]
    public async Task Every_call_of_an_account_that_may_not_use_the_bucket_fails()
    {
        await using var group = new HostGroup(1);
        var options = group[0].Options!;
        options.InMemory = true;
        options.HttpPort = FreePorts.Next();
        await group.Start();
        await group[0].Client.EnsureBucketAsync(Bucket.Value, BucketPolicy.LastWriterWins);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{options.HttpPort}") };
        using var account = new StringContent("""{"role":"write","buckets":["default"],"password":"a-long-password"}""");
        (await http.PutAsync("v1/accounts/shop", account)).EnsureSuccessStatusCode();
        var login = HangGuard.ClientOptions with { ClusterName = "shop", User = "shop", Password = "a-long-password" };
        await using var client = await KvClient.ConnectAsync([group[0].Address], login);
        await using var services = Services(client: client);
        var cache = services.GetRequiredService<IDistributedCache>();

        Func<Task>[] calls =
        [
            () => cache.GetAsync("entry"), () => cache.RefreshAsync("entry"), () => cache.RemoveAsync("entry"),
            () => cache.SetStringAsync("entry", "a"),
        ];
        foreach (var call in calls)
        {
            var problem = await Assert.ThrowsAsync<KvException>(call);
            Assert.Contains("may not use bucket 'cache'", problem.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Invalid_arguments_are_refused_by_name()
    {
        await using var services = Services();
        var cache = services.GetRequiredService<IDistributedCache>();
        var past = new DistributedCacheEntryOptions { AbsoluteExpiration = DateTimeOffset.UnixEpoch };

        await Assert.ThrowsAsync<ArgumentNullException>("key", () => cache.GetAsync(null!));
        await Assert.ThrowsAsync<ArgumentException>("key", () => cache.GetAsync(new string('k', Key.MaxLength + 1)));
        await Assert.ThrowsAsync<ArgumentException>("value", () => cache.SetAsync("k", new byte[4 << 20]));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("options", () => cache.SetAsync("k", [], past));
    }

    [Fact]
    public void A_cache_without_its_client_says_which_call_is_missing()
    {
        using var services = Services(options => options.ClientName = "pages");
        var problem = Assert.Throws<InvalidOperationException>(services.GetRequiredService<IDistributedCache>);
        Assert.Contains("AddKeyedKvStoreClient(\"pages\")", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Instances_of_HybridCache_share_entries_and_removals()
    {
        await using var first = Services();
        await using var second = Services();
        await using var third = Services();

        Assert.Equal("first", await Tagged(first, "first"));
        Assert.Equal("first", await Tagged(second, "second"));
        await second.GetRequiredService<HybridCache>().RemoveAsync("hybrid");
        Assert.Equal("third", await Tagged(third, "third"));

        // HybridCache reliably honors the removal of a tag only in the instance that removes it (dotnet/extensions#7771).
        await second.GetRequiredService<HybridCache>().RemoveByTagAsync("fruit");
        Assert.Equal("again", await Tagged(second, "again"));

        // GetOrCreateAsync would store the value in the background.
        static async Task<string> Tagged(ServiceProvider services, string created)
        {
            var hybrid = services.GetRequiredService<HybridCache>();
            var readOnly = new HybridCacheEntryOptions { Flags = HybridCacheEntryFlags.DisableUnderlyingData };
            var found = await hybrid.GetOrCreateAsync("hybrid", _ => new ValueTask<string?>(created), readOnly, ["fruit"]);
            if (found is null) await hybrid.SetAsync("hybrid", created, tags: ["fruit"]);
            return found ?? created;
        }
    }

    [Fact]
    public async Task The_examples_of_the_manual_work()
    {
        var builder = new { Services = new ServiceCollection() };
        builder.Services.AddKvStoreClient([.. store.ContactPoints])
            .Configure(options => options.Client = HangGuard.ClientOptions);
        builder.Services.AddKvStoreDistributedCache(options => options.KeyPrefix = "shop:");
        builder.Services.AddHybridCache();
        await using var services = builder.Services.BuildServiceProvider();

        var cache = services.GetRequiredService<IDistributedCache>();
        var idle = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromMinutes(20) };
        await cache.SetStringAsync("greeting", "hello", idle);
        var greeting = await cache.GetStringAsync("greeting");      // renews the 20 minutes

        var hybrid = services.GetRequiredService<HybridCache>();
        var price = await hybrid.GetOrCreateAsync("price:tea", _ => LoadPriceAsync("tea"));

        Assert.Equal(("hello", 3), (greeting, price));

        static ValueTask<int> LoadPriceAsync(string item) => new(item.Length);
    }

    private ServiceProvider Services(Action<KvStoreCacheOptions>? configure = null, KvClient? client = null)
    {
        var services = new ServiceCollection();
        // As an instance, the shared client is not disposed with the services.
        services.AddSingleton<IKvClient>(client ?? store.Client).AddSingleton<TimeProvider>(_clock).AddDistributedMemoryCache();
        services.AddKvStoreDistributedCache(configure);
        services.AddHybridCache();
        return services.BuildServiceProvider();
    }

    /// <summary>Shortens a key's life, as the passing of time would.</summary>
    private async Task Age(string key) =>
        Assert.True((await store.Client.Hash(key, Bucket).ExpireAsync(TimeSpan.FromHours(1))).Value);

    private async Task AssertExpiresIn(int hours, string key)
    {
        var left = (await store.Client.DescribeAsync(key, Bucket)).Value!.ExpiresAt!.Value - DateTimeOffset.UtcNow;
        Assert.InRange(left.TotalMinutes, hours * 60 - 10, hours * 60 + 1);
    }

    private sealed class MovedClock : TimeProvider
    {
        public TimeSpan Ahead { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;
    }
}
