using KvStore.Core.Buckets;

namespace KvStore.Client.Tests;

/// <summary>Transactions on values of several types and on collections, on three nodes.</summary>
[Collection(nameof(SharedNodes))]
public sealed class MixedTransactionsSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    /// <summary>Keys that begin with a tag are colocated, and the others are not.</summary>
    public static TheoryData<BucketPolicy, string> Placements() => new()
    {
        { BucketPolicy.Siblings, "{mixed}" }, { BucketPolicy.Siblings, "mixed:" },
        { BucketPolicy.Strong, "{mixed}" }, { BucketPolicy.Strong, "mixed:" },
    };

    [Theory]
    [MemberData(nameof(Placements))]
    public async Task A_change_of_a_collection_that_was_read_repeats_the_body(BucketPolicy policy, string prefix)
    {
        var stock = await BucketOf<int>(policy);
        await stock.SetAsync($"{prefix}stock", 10);
        await Client.ExecuteAsync(stock.Name, "HSET", $"{prefix}cart", "tea", 1);
        var runs = 0;

        await Client.TransactAsync(stock.Name, async shop =>
        {
            var wanted = (await shop.ReadAsync("HGET", $"{prefix}cart", "tea")).AsInt64();
            if (runs++ == 0) await Client.ExecuteAsync(stock.Name, "HSET", $"{prefix}cart", "tea", 3);
            shop.Put($"{prefix}stock", await shop.GetAsync<int>($"{prefix}stock") - wanted);
            shop.Put($"{prefix}order", new Order("tea", wanted));
            shop.Queue("XADD", $"{prefix}sales", "*", "tea", wanted);
            shop.Delete($"{prefix}cart");
        });

        Assert.Equal(2, runs);
        Assert.Equal(7, await stock.GetAsync($"{prefix}stock"));
        Assert.Equal(new Order("tea", 3), await Client.Bucket<Order>(stock.Name).GetAsync($"{prefix}order"));
        Assert.Equal(1, (await Client.ExecuteAsync(stock.Name, "XLEN", $"{prefix}sales")).AsInt64());
        Assert.Equal(0, (await Client.ExecuteAsync(stock.Name, "EXISTS", $"{prefix}cart")).AsInt64());
    }

    [Theory]
    [MemberData(nameof(Placements))]
    public async Task The_writes_of_a_key_keep_their_order(BucketPolicy policy, string prefix)
    {
        var texts = await BucketOf<string>(policy);
        await texts.SetAsync($"{prefix}replaced", "a string");

        await Client.TransactAsync(texts.Name, keys =>
        {
            keys.Delete($"{prefix}replaced");
            keys.Queue("SADD", $"{prefix}replaced", "member");
            keys.Queue("SET", $"{prefix}last", "command");
            keys.Put($"{prefix}last", "put");
            return Task.CompletedTask;
        });

        Assert.Equal("[member]", $"{await Client.ExecuteAsync(texts.Name, "SMEMBERS", $"{prefix}replaced")}");
        Assert.Equal("put", await texts.GetAsync($"{prefix}last"));
    }

    [Fact]
    public async Task A_read_that_would_miss_a_queued_write_throws_and_nothing_is_written()
    {
        Func<IKvTransaction, Task>[] reads = [keys => keys.ReadAsync("GET", "unread"), keys => keys.GetAsync<int>("unread")];

        await Assert.AllAsync(reads, read => Assert.ThrowsAsync<InvalidOperationException>(
            () => Client.TransactAsync("default", async keys =>
            {
                keys.Queue("INCR", "unread");
                await read(keys);
            })));

        Assert.Null(await Client.Bucket<string>().GetAsync("unread"));
    }

    [Fact]
    public async Task A_body_can_go_on_after_a_read_of_another_type()
    {
        await Client.Bucket<string>().SetAsync("retyped", "text");

        await Client.TransactAsync("default", async keys =>
        {
            await Assert.ThrowsAsync<KvException>(() => keys.ReadAsync("HGETALL", "retyped"));
            keys.Delete("retyped");
        });

        Assert.Null(await Client.Bucket<string>().GetAsync("retyped"));
    }

    [Fact]
    public async Task A_command_whose_effects_or_keys_the_commit_could_not_check_is_refused() =>
        await Client.TransactAsync("default", async keys =>
        {
            await Assert.ThrowsAsync<ArgumentException>(() => keys.ReadAsync("LPOP", "early"));
            await Assert.ThrowsAsync<ArgumentException>(() => keys.ReadAsync("SORT_RO", "{early}ids", "GET", "{early}item*"));
            Assert.Throws<ArgumentException>(() => keys.Queue("EVAL", "return 1", 1, "early"));
        });

    [Fact]
    public async Task Concurrent_edits_are_read_only_with_a_merge_function()
    {
        var options = new BucketOptions<string[]> { Merge = (one, other) => [.. one.Union(other).Order()] };
        var carts = Client.Bucket("default", options);
        var empty = await carts.ReadAsync("edited");
        await carts.WriteAsync("edited", ["jam"], empty.Context);
        await carts.WriteAsync("edited", ["tea"], empty.Context);

        var refusal = await Assert.ThrowsAsync<KvException>(() => AddEgg(merging: null));
        Assert.Contains("Merge", refusal.Message, StringComparison.Ordinal);
        await AddEgg(options);

        Assert.Equal(["jam", "tea", "egg"], (await carts.GetAsync("edited"))!);

        Task AddEgg(BucketOptions<string[]>? merging) => Client.TransactAsync(
            "default", async keys => keys.Put<string[]>("edited", [.. (await keys.GetAsync("edited", merging))!, "egg"]));
    }

    private sealed record Order(string Item, long Count);
}
