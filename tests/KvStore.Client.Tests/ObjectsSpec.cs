using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Wire;

namespace KvStore.Client.Tests;

/// <summary>
/// Tests hashes, lists, sets and sorted sets on three nodes: through their handles, through the calls for values, and as earlier
/// programs see them.
/// </summary>
public sealed class ObjectsSpec(SmallCluster cluster) : IClassFixture<SmallCluster>, IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly KvValue NoText = new byte[] { 0xFF, 0 };
    private KvClient _client = null!;

    public static TheoryData<BucketPolicy> Policies => [BucketPolicy.Siblings, BucketPolicy.Strong];

    public async Task InitializeAsync()
    {
        _client = await KvClient.ConnectAsync(
            [cluster.ContactPoint(0)], SmallCluster.WithLongTimeouts with { AttemptTimeout = Timeout });
    }

    public async Task DisposeAsync() => await _client.DisposeAsync();

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_hash_keeps_fields_of_any_bytes(BucketPolicy policy)
    {
        var hash = _client.Hash("hash", await In(policy));
        Assert.True(await Done(hash.SetAsync(NoText, NoText)));
        Assert.False(await Done(hash.SetIfAbsentAsync(NoText, "other")));
        Assert.Equal(3, await Done(hash.SetManyAsync([("", ""), ("n", "5"), ("x", "y")])));
        Assert.Equal(3, await Done(hash.IncrementAsync("n", -2)));
        Assert.Equal(ObjectStatus.NotDone, (await hash.IncrementAsync("x")).Status);
        Assert.Equal(["", null, NoText], await Done(hash.GetManyAsync(["", "none", NoText])));
        Assert.True(await Done(hash.RemoveAsync("x")));
        Assert.False(await Done(hash.ContainsAsync("x")));
        Assert.Null(await Done(hash.GetAsync("x")));
        Assert.Equal([("", ""), ("n", "3"), (NoText, NoText)], await hash.ReadAllAsync().ToListAsync());
        Assert.Equal(0, await Done(hash.RemoveManyAsync([])));
        Assert.Equal(3, await Done(hash.RemoveManyAsync(["", "n", NoText])));
        Assert.Null(await Done(_client.DescribeAsync(hash.Key, hash.Bucket)));
        Assert.Empty(await hash.ReadAllAsync().ToListAsync());
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_list_keeps_its_order_and_gives_each_element_to_one_consumer(BucketPolicy policy)
    {
        var list = _client.List("list", await In(policy));
        await Done(list.PushManyAsync(["b", "x", "c", "x", "d"]));
        await Done(list.PushFirstAsync("a"));
        Assert.Equal(7, await Done(list.PushLastAsync("e")));
        Assert.Equal(2, await Done(list.RemoveAsync("x")));
        await Done(list.TrimAsync(0, 3));
        await Done(list.SetAsync(-1, NoText));
        Assert.Equal(ObjectStatus.NotDone, (await list.SetAsync(9, "far")).Status);
        Assert.Equal(["a", "b", "c", NoText], await Done(list.RangeAsync(0, -1)));
        Assert.Equal("b", (await Done(list.GetAsync(1)))?.Text);
        Assert.Equal(NoText, await Done(list.PopLastAsync()));
        var taken = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Done(list.PopFirstAsync())));
        Assert.Equal([null, "a", "b", "c"], taken.Select(element => element?.Text).Order());
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_set_has_each_member_once_and_can_expire(BucketPolicy policy)
    {
        var set = _client.Set("set", await In(policy));
        Assert.False(await Done(set.ExpireAsync(TimeSpan.FromHours(1))));
        Assert.Equal(4, await Done(set.AddManyAsync(["a", "b", "a", "c", "d"])));
        Assert.False(await Done(set.AddAsync("a")));
        Assert.True(await Done(set.RemoveAsync("a")));
        Assert.Equal(1, await Done(set.RemoveManyAsync(["a", "b"])));
        Assert.False(await Done(set.ContainsAsync((await Done(set.PopAsync()))!.Value)));
        Assert.True(await Done(set.ExpireAsync(TimeSpan.MaxValue)));
        Assert.Equal(9999, (await Done(_client.DescribeAsync("set", set.Bucket)))?.ExpiresAt?.Year);
        Assert.True(await Done(set.PersistAsync()));
        Assert.Equal(new KeyDescription(ObjectType.Set, 1, null), await Done(_client.DescribeAsync("set", set.Bucket)));
        Assert.True(await Done(set.DeleteAsync()));
        Assert.Equal(0, await Done(set.CountAsync()));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_sorted_set_keeps_scores_to_their_last_digit(BucketPolicy policy)
    {
        var board = _client.SortedSet("board", await In(policy));
        await Done(board.AddManyAsync([("a", double.PositiveInfinity), ("b", 1e300), ("c", 0.1)]));
        Assert.True(await Done(board.AddAsync("d", -1)));
        Assert.Equal(0.1 + 0.2, await Done(board.IncrementAsync("c", 0.2)));
        Assert.Equal((1e300, null), (await Done(board.ScoreAsync("b")), await Done(board.ScoreAsync("none"))));
        Assert.Equal((3, null), (await Done(board.RankAsync("d", descending: true)), await Done(board.RankAsync("none"))));
        Assert.Equal([("a", double.PositiveInfinity), ("b", 1e300)], await Done(board.RangeAsync(0, 1, descending: true)));
        Assert.Equal([("b", 1e300)], await Done(board.RangeByScoreAsync(0, double.PositiveInfinity, skip: 1, take: 1)));
        Assert.Equal([("d", -1)], await Done(board.PopAsync()));
        Assert.Equal(1, await Done(board.RemoveByScoreAsync(double.NegativeInfinity, 1)));
        Assert.True(await Done(board.RemoveAsync("a")));
        Assert.Equal([("b", 1e300)], await board.ReadAllAsync().ToListAsync());
        await Assert.ThrowsAsync<ArgumentException>(() => board.AddAsync("e", double.NaN));
    }

    [Fact]
    public async Task An_enumeration_misses_nothing_when_what_it_has_passed_is_removed()
    {
        var list = _client.List("long");
        var seen = new List<KvValue>();
        var elements = Enumerable.Range(0, 2500).Select(number => (KvValue)$"{number}").ToList();
        await Done(list.PushManyAsync(elements));
        await foreach (var element in list.ReadAllAsync())
        {
            seen.Add(element);
            if (seen.Count % KvClient.PageSize == 0) await Done(list.TrimAsync(KvClient.PageSize, -1));
        }
        Assert.Equal(elements, seen);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Large_elements_survive_a_round_trip_and_an_oversized_request_is_not_sent()
    {
        var list = _client.List("large");
        var large = new KvValue(new byte[1 << 20]);
        await Assert.ThrowsAsync<ArgumentException>(() => list.PushManyAsync(Enumerable.Repeat(large, 16)));
        await Done(list.PushManyAsync(Enumerable.Repeat(large, 15)));
        Assert.Equal(15, await list.ReadAllAsync().CountAsync(element => element == large));
    }

    [Fact]
    public async Task Calls_for_another_type_say_so_and_only_a_delete_changes_the_key()
    {
        await Done(_client.Hash("mixed").SetAsync("a", "b"));
        var read = await _client.GetAsync("mixed", new GetOptions { Session = new KvSession() });
        Assert.Equal((ReadStatus.WrongType, ObjectType.Hash, 0), (read.Status, read.Type, read.Siblings.Count));
        Assert.All(
            await Task.WhenAll(
                _client.OverwriteAsync("mixed", "x"), _client.PutAsync("mixed", "x"), _client.PutIfAbsentAsync("mixed", "x"),
                _client.DeleteIfUnchangedAsync("mixed", read.Context)),
            write => Assert.Equal(WriteStatus.WrongType, write.Status));
        Assert.Equal(WriteStatus.WrongType, (await _client.IncrementAsync("mixed")).Status);
        var pushed = await _client.List("mixed").PushLastAsync("x");
        Assert.Equal(ObjectStatus.WrongType, pushed.Status);
        Assert.Throws<InvalidOperationException>(() => pushed.Value);
        var broken = await Assert.ThrowsAsync<KvReadException>(
            async () => await _client.Set("mixed").ReadAllAsync().ToListAsync());
        Assert.Equal(ObjectStatus.WrongType, broken.Status);
        Assert.Equal([("a", "b")], await _client.Hash("mixed").ReadAllAsync().ToListAsync());

        Assert.True((await _client.DeleteAsync("mixed")).IsDone);
        Assert.True((await _client.PutIfAbsentAsync("mixed", "value")).IsDone);
        Assert.Equal(new KeyDescription(ObjectType.Bytes, 5, null), await Done(_client.DescribeAsync("mixed")));
    }

    [Fact]
    public async Task Calls_for_another_type_fail_in_a_strong_bucket_too_and_a_delete_frees_the_key()
    {
        var strong = _client.Strong(await In(BucketPolicy.Strong));
        await Done(_client.Set("mixed", strong.Name).AddAsync("a"));
        Assert.All(
            await Task.WhenAll(
                strong.GetAsync("mixed"), strong.PutAsync("mixed", "x"), strong.DeleteAsync("mixed", expectedVersion: 1)),
            result => Assert.Equal(StrongStatus.WrongType, result.Status));
        var deleted = await strong.DeleteAsync("mixed");
        Assert.True((await strong.CompareAndSetAsync("mixed", deleted.Version, "x")).IsDone);
    }

    [Fact]
    public async Task A_counter_is_replaced_on_a_condition_and_that_write_s_context_serves_the_next()
    {
        await _client.IncrementAsync("sum", 5);
        var stale = await _client.GetAsync("sum");
        await _client.IncrementAsync("sum");
        Assert.Equal(WriteStatus.Mismatch, (await _client.PutIfUnchangedAsync("sum", "0", stale.Context)).Status);
        var first = await _client.PutIfUnchangedAsync("sum", "a", (await _client.GetAsync("sum")).Context);
        Assert.True((await _client.PutIfUnchangedAsync("sum", "b", first.Context)).IsDone);
    }

    [Fact]
    public async Task A_write_that_may_not_replace_an_object_is_refused_at_every_node()
    {
        await Done(_client.Set("spared").AddAsync("a"));
        for (var node = 0; node < 3; node++)
        {
            var put = new ClientProtocol.Put(new RequestId(7, (ulong)node + 1), NameOf("spared"), "x"u8.ToArray(), Timeout);
            foreach (var request in (IWireMessage[])[put, put with { Value = null }])
                Assert.True((await cluster.Coordinator(node).Ask<ClientProtocol.BadRequest>(request, Timeout)).IsWrongType);
        }
        Assert.Equal(["a"], await _client.Set("spared").ReadAllAsync().ToListAsync());
    }

    private static BucketKey NameOf(string key) => new(BucketName.Default, Key.Of(key));

    private static async Task<T> Done<T>(Task<ObjectResult<T>> call) => (await call).Value;

    private async Task<BucketName> In(BucketPolicy policy)
    {
        if ((await _client.GetBucketsAsync()).FirstOrDefault(bucket => bucket.Policy == policy) is { } known) return known.Name;
        var name = BucketName.Create("other");
        Assert.True((await _client.CreateBucketAsync(name, policy)).IsDone);
        return name;
    }
}
