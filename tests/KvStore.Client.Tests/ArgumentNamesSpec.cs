using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>An argument error names the parameter that the caller has passed.</summary>
[Collection(nameof(SharedNodes))]
public sealed class ArgumentNamesSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    [Fact]
    public async Task Typed_buckets_and_locks_name_their_parameters()
    {
        var texts = Client.Bucket<string>();
        var tooLarge = new string('x', Options.MaxValueBytes + 1);

        await Names("name", () => Client.Bucket<string>("No Bucket"));
        await Names("name", () => Client.EnsureBucketAsync(null!));
        await Names("key", () => texts.GetAsync(null!));
        await Names("key", () => texts.SetAsync("", "v"));
        await Names("key", () => texts.UpdateAsync(new string('k', Key.MaxLength + 1), text => "v"));
        await Names("value", () => texts.SetAsync("k", null!));
        await Names("value", () => texts.SetAsync("k", tooLarge));
        await Names("update", () => texts.UpdateAsync("k", _ => tooLarge));
        await Names("expiry", () => texts.SetAsync("k", "v", TimeSpan.Zero));
        await Names("expiry", () => texts.UpdateAsync("k", _ => "v", TimeSpan.FromSeconds(-1)));
        await Names("keys", () => texts.GetManyAsync(["a", null!]));
        await Names("keys", () => texts.GetManyAsync(Enumerable.Range(0, KvClient.MaxBatch + 1).Select(i => $"{i}")));
        await Names("prefix", () => texts.ListKeysAsync(null!));
        await Names("prefix", () => texts.WatchPrefixAsync(new string('k', Key.MaxLength + 1)));
        await Names("name", () => Client.AcquireLockAsync(""));
        await Names("options", () => Client.AcquireLockAsync("lock", new LockOptions { Bucket = "No Bucket" }));
    }

    [Fact]
    public async Task The_methods_with_results_name_their_parameters()
    {
        var tooLarge = new byte[Options.MaxValueBytes + 1];

        await Names("contactPoints", () => KvClient.Create(["no port"]));
        await Names("contactPoints", () => KvClient.Create([null!]));
        await Names("options", () => KvClient.Create(["127.0.0.1:1"], new KvClientOptions { MaxAttempts = 0 }));
        await Names("text", () => Key.Of(""));
        await Names("key", () => Client.GetAsync(""));
        await Names("value", () => Client.OverwriteAsync("k", null!));
        await Names("options", () => Client.GetAsync("k", new GetOptions { Timeout = TimeSpan.Zero }));
        await Names("keys", () => Client.GetManyAsync([default]));
        await Names("values", () => Client.OverwriteManyAsync([new(Key.Of("k"), tooLarge)]));
        await Names("key", () => Client.Strong(BucketName.Default).PutAsync("", "v"));
        await Names("key", () => Client.Hash((string)null!));
        await Names("field", () => Client.Hash("h").GetAsync(tooLarge));
        await Names("fields", () => Client.Hash("h").SetManyAsync(null!));
        await Names("elements", () => Client.List("l").PushManyAsync([tooLarge]));
        await Names("members", () => Client.Set("s").AddManyAsync(null!));
        await Names("max", () => Client.SortedSet("z").RemoveByScoreAsync(0, double.NaN));
    }

    private static async Task Names(string parameter, Func<object> call)
    {
        var problem = await Assert.ThrowsAnyAsync<ArgumentException>(() => call() as Task ?? Task.CompletedTask);
        Assert.Equal(parameter, problem.ParamName);
    }
}
