using KvStore.Client;
using KvStore.Simulator.Machines;

namespace KvStore.Simulator.Tests.Applications;

/// <summary>A typed bucket's updates and listings agree with its reads.</summary>
public sealed class TypedBucketReadsSpec : ApplicationScript
{
    [Fact]
    public void An_update_replaces_a_sibling_whose_later_one_has_expired() => Run(async app =>
    {
        (await app.Client.PutAsync("cart", "milk")).EnsureDone();
        var expiring = new PutOptions { ExpiresAt = app.Process.UtcNow + Second };
        (await app.Client.PutAsync("cart", "tea", options: expiring)).EnsureDone();
        await World.Delay(2 * Second);

        Assert.Equal("milk,egg", await app.Client.Bucket<string>().UpdateAsync("cart", cart => $"{cart},egg"));
        Assert.Equal("milk,egg", (await app.Client.GetAsync("cart")).Text);
    });

    [Fact]
    public void A_listing_omits_the_keys_whose_delete_one_primary_has_missed() => Run(async app =>
    {
        var bucket = app.Client.Bucket<string>();
        string[] deleted = [.. Enumerable.Range(0, 20).Select(number => $"deleted{number}")];
        foreach (var key in deleted) await bucket.SetAsync(key, "v");
        await World.Delay(Second);
        Cluster.Crash(2, CrashKind.Reset);
        await World.Delay(Second);
        foreach (var key in deleted) await bucket.DeleteAsync(key);
        await bucket.SetAsync("added", "v");

        // The node that has the other copies of the deletes is gone before any hint is delivered.
        Cluster.Crash(1, CrashKind.Reset);
        await Cluster.Start(2);
        await World.Delay(2 * Second);

        List<string> listed = [];
        await foreach (var key in bucket.ListKeysAsync()) listed.Add($"{key}");
        Assert.Equal(["added"], listed);
    });
}
