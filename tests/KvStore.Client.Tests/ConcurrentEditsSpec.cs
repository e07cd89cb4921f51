using KvStore.Core.Buckets;

namespace KvStore.Client.Tests;

/// <summary>Typed reads and writes with a causal context, on three nodes.</summary>
[Collection(nameof(SharedNodes))]
public sealed class ConcurrentEditsSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    private static readonly BucketOptions<string[]> Union = new() { Merge = (one, other) => [.. one.Union(other).Order()] };

    private Bucket<string[]> Carts => Client.Bucket(options: Union);

    [Theory]
    [InlineData("edits:new", new string[0])]
    [InlineData("edits:old", new[] { "milk" })]
    public async Task Two_edits_of_one_read_both_survive_and_the_next_edit_replaces_them(string key, string[] before)
    {
        if (before.Length > 0) await Carts.SetAsync(key, before);
        var read = await Carts.ReadAsync(key);
        Assert.Equal(before.Length > 0, read.Found);

        await Carts.WriteAsync(key, [.. before, "tea"], read.Context);
        await Carts.WriteAsync(key, [.. before, "jam"], read.Context);

        var merged = await Carts.ReadAsync(key);
        Assert.Equal(before.Concat(["jam", "tea"]).Order(), merged.Value);
        await Carts.WriteAsync(key, ["tea"], merged.Context);
        Assert.Equal(["tea"], (await Carts.GetAsync(key))!);
    }

    [Fact]
    public async Task An_edit_gets_the_handles_time_to_live_or_the_given_expiry()
    {
        var carts = Client.Bucket(options: Union with { TimeToLive = TimeSpan.FromHours(1) });
        var now = await Client.GetTimeAsync();

        await carts.WriteAsync("edits:expiring", ["milk"], CausalToken.None);
        var first = await carts.ReadAsync("edits:expiring");
        await carts.WriteAsync("edits:expiring", ["tea"], first.Context, now.AddDays(1));

        Assert.InRange(first.ExpiresAt!.Value, now.AddMinutes(59), now.AddMinutes(70));
        Assert.Equal(now.AddDays(1), (await carts.ReadAsync("edits:expiring")).ExpiresAt);
        await Assert.ThrowsAsync<ArgumentException>(() => carts.WriteAsync("edits:expiring", [], first.Context, KeyExpiry.Keep));
    }

    [Fact]
    public async Task A_read_has_the_expiry_of_the_sibling_that_lives_longest()
    {
        await Carts.WriteAsync("edits:lasting", ["milk"], CausalToken.None);
        await Carts.WriteAsync("edits:lasting", ["jam"], CausalToken.None, TimeSpan.MaxValue);
        await Carts.WriteAsync("edits:lasting", ["tea"], CausalToken.None, TimeSpan.FromHours(1));

        Assert.Null((await Carts.ReadAsync("edits:lasting")).ExpiresAt);
    }

    [Fact]
    public async Task A_handle_without_a_merge_function_cannot_edit()
    {
        var carts = Client.Bucket<string[]>();

        await Assert.ThrowsAsync<InvalidOperationException>(() => carts.ReadAsync("edits:unmerged"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => carts.WriteAsync("edits:unmerged", [], CausalToken.None));
    }

    [Theory]
    [InlineData(BucketPolicy.LastWriterWins)]
    [InlineData(BucketPolicy.Strong)]
    public async Task A_merge_function_that_could_never_run_is_refused(BucketPolicy policy)
    {
        const string key = "edits:refused";
        var carts = await BucketOf(policy, Union);
        Func<Task>[] calls =
        [
            () => carts.GetAsync(key), () => carts.SetAsync(key, []), () => carts.UpdateAsync(key, _ => []),
            () => carts.ReadAsync(key), () => carts.WriteAsync(key, [], CausalToken.None),
        ];

        await Assert.AllAsync(calls, async call =>
            Assert.Contains("Merge would never run", (await Assert.ThrowsAsync<KvException>(call)).Message));
        Assert.Null(await Client.Bucket<string>(carts.Name).GetAsync(key));
    }
}
