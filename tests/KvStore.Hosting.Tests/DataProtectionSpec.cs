using System.Security.Cryptography;
using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Hosting.Tests;

/// <summary>The real Data Protection of ASP.NET Core, with its keys in the store.</summary>
[Collection(nameof(SharedStore))]
public sealed class DataProtectionSpec(SharedStore store)
{
    [Fact]
    public async Task An_instance_reads_what_another_has_protected()
    {
        await using var first = Instance();
        await using var second = Instance();

        var cookie = first.GetDataProtector("session").Protect("anna");

        Assert.Equal("anna", second.GetDataProtector("session").Unprotect(cookie));
        Assert.Equal(1, (await store.Client.ExecuteAsync("default", "LLEN", "DataProtection-Keys")).AsInt64());

        ServiceProvider Instance()
        {
            var builder = new { Services = Services() };
            builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToKvStore();
            return builder.Services.BuildServiceProvider();
        }
    }

    [Fact]
    public async Task The_keys_do_not_get_their_buckets_time_to_live()
    {
        var bucket = BucketName.Create("expiring-keys");
        (await store.Client.CreateBucketAsync(bucket, defaultTtl: TimeSpan.FromHours(1))).EnsureDone();
        await using var instance = InstanceWith(bucket);

        instance.GetDataProtector("session").Protect("anna");

        Assert.Null((await store.Client.DescribeAsync("DataProtection-Keys", bucket)).Value!.ExpiresAt);
    }

    [Fact]
    public async Task A_bucket_that_evicts_is_refused()
    {
        var bucket = BucketName.Create("evicted-keys");
        await store.Client.EnsureBucketAsync(bucket.Value, BucketPolicy.LastWriterWins);
        (await store.Client.LimitBucketAsync(bucket, maxBytes: 1 << 30, WhenFull.Evict)).EnsureDone();
        await store.Client.GetBucketsAsync();
        await using var instance = InstanceWith(bucket);

        var refused = Assert.Throws<CryptographicException>(() => instance.GetDataProtector("session").Protect("anna"));

        Assert.Contains("evicts keys", refused.InnerException!.Message);
    }

    private ServiceProvider InstanceWith(BucketName bucket) =>
        Services().AddDataProtection().PersistKeysToKvStore(bucket: bucket.Value).Services.BuildServiceProvider();

    private IServiceCollection Services() => new ServiceCollection().AddSingleton(store.Client);
}
