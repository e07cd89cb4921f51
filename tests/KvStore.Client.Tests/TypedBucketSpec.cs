using System.Globalization;
using System.Text;
using System.Text.Json;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>Reads, writes, updates and listings of <see cref="Bucket{T}"/>, on three nodes.</summary>
[Collection(nameof(SharedNodes))]
public sealed class TypedBucketSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    public static TheoryData<BucketPolicy> Policies() => [.. Enum.GetValues<BucketPolicy>()];

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_value_is_set_read_replaced_and_deleted(BucketPolicy policy)
    {
        var users = await BucketOf<User>(policy);
        Assert.Equal((false, null), await users.TryGetAsync("ada"));

        await users.SetAsync("ada", new User("Ada", 36));
        await users.SetAsync("ada", new User("Ada", 37));

        Assert.Equal((true, new User("Ada", 37)), await users.TryGetAsync("ada"));
        Assert.Equal("""{"name":"Ada","age":37}""", await Client.Bucket<string>(users.Name).GetAsync("ada"));
        Assert.True(await users.DeleteAsync("ada"));
        Assert.False(await users.DeleteAsync("ada"));
        Assert.Null(await users.GetAsync("ada"));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task Strings_and_bytes_are_stored_as_they_are_from_empty_to_the_largest_size(BucketPolicy policy)
    {
        var texts = await BucketOf<string>(policy);
        var bytes = await BucketOf<byte[]>(policy);
        await texts.SetAsync("plain", "süß");
        Assert.Equal("süß"u8.ToArray(), await bytes.GetAsync("plain"));
        await bytes.SetAsync("plain", []);
        Assert.Equal((true, ""), await texts.TryGetAsync("plain"));
        await bytes.UpdateAsync("plain", _ => new byte[Options.MaxValueBytes]);
        Assert.Equal(Options.MaxValueBytes, (await bytes.GetAsync("plain"))!.Length);
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_batch_read_returns_the_keys_that_have_a_value_or_throws(BucketPolicy policy)
    {
        var numbers = await BucketOf<int>(policy);
        await numbers.SetAsync("batch-zero", 0);
        await numbers.SetAsync("batch-one", 1);
        await Client.Bucket<string>(numbers.Name).SetAsync("batch-text", "no number");

        var found = await numbers.GetManyAsync(["batch-zero", "batch-none", "batch-one", "batch-one"]);

        Assert.Equal(new Dictionary<string, int> { ["batch-zero"] = 0, ["batch-one"] = 1 }, found);
        Assert.Empty(await numbers.GetManyAsync([]));
        await Assert.ThrowsAsync<KvException>(() => numbers.GetManyAsync(["batch-one", "batch-text"]));
    }

    [Fact]
    public async Task A_key_with_an_unpaired_surrogate_is_refused_because_it_would_name_another_key()
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => Client.Bucket<string>().SetAsync("half\ud83d", "x"));

        Assert.Contains("unpaired surrogate", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("key", refusal.ParamName);
        Assert.Throws<ArgumentException>(() => Key.Of("half\ud83d"));
    }

    [Fact]
    public async Task Bytes_that_are_not_text_are_never_returned_as_a_string()
    {
        var bucket = BucketName.Create("not-text");
        await Client.EnsureBucketAsync(bucket.Value);
        var options = new PutOptions { Bucket = bucket };
        (await Client.OverwriteAsync(Key.Create(new byte[] { 0xff }), "text"u8.ToArray(), options)).EnsureDone();
        (await Client.OverwriteAsync(Key.Of("image"), new byte[] { 0xff }, options)).EnsureDone();
        var texts = Client.Bucket<string>(bucket.Value);

        var listing = await Assert.ThrowsAsync<KvException>(async () => await texts.ListKeysAsync().ToListAsync());
        var update = await Assert.ThrowsAsync<KvException>(() => texts.UpdateAsync("image", text => text + "!"));

        Assert.Contains("0xff", listing.Message, StringComparison.Ordinal);
        Assert.Equal(WriteStatus.WrongType, update.Status);
        Assert.Equal(["image"], await texts.ListKeysAsync("i").ToListAsync());
    }

    [Fact]
    public async Task A_client_connects_with_a_connection_string_whatever_its_cluster_name()
    {
        await using var other = await KvClient.ConnectAsync($"{Cluster.ContactPoint(0)};ClusterName=other", Options);
        await other.Bucket<string>().SetAsync("connected", "yes");
        Assert.Equal("yes", await Client.Bucket<string>().GetAsync("connected"));
    }

    [Fact]
    public async Task A_serializer_decides_the_stored_bytes()
    {
        var hex = Client.Bucket(options: new BucketOptions<int> { Serializer = new HexSerializer() });
        await hex.SetAsync("hex", 255);
        Assert.Equal(("ff", 255), ((await Client.GetAsync("hex")).Text, await hex.GetAsync("hex")));

        var json = new JsonValueSerializer<User>(JsonSerializerOptions.Default);
        await Client.Bucket(options: new BucketOptions<User> { Serializer = json }).SetAsync("json", new User("Al", 1));
        Assert.Equal("""{"Name":"Al","Age":1}""", (await Client.GetAsync("json")).Text);
    }

    [Fact]
    public async Task Siblings_are_merged_from_the_earliest_and_an_update_replaces_them_all()
    {
        foreach (var item in (string[])["milk", "tea", "jam"]) (await Client.PutAsync("cart", item)).EnsureDone();
        var carts = Client.Bucket(options: new BucketOptions<string> { Merge = (earlier, later) => $"{earlier},{later}" });

        Assert.Equal("jam", await Client.Bucket<string>().GetAsync("cart"));
        Assert.Equal("milk,tea,jam", await carts.GetAsync("cart"));
        Assert.Equal("milk,tea,jam,egg", await carts.UpdateAsync("cart", cart => $"{cart},egg"));
        Assert.Equal("milk,tea,jam,egg", (await Client.GetAsync("cart")).Text);
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task Concurrent_updates_from_two_clients_are_each_applied_once(BucketPolicy policy)
    {
        var first = await BucketOf<int>(policy);
        await using var other = await Connect();
        Bucket<int>[] buckets = [first, other.Bucket<int>(first.Name)];

        var results = await Task.WhenAll(Enumerable.Range(0, 30).Select(i => buckets[i % 2].UpdateAsync("visits", n => n + 1)));

        Assert.Equal(Enumerable.Range(1, 30), results.Order());
        Assert.Equal(30, await first.GetAsync("visits"));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_counter_and_a_deleted_key_can_be_updated(BucketPolicy policy)
    {
        var numbers = await BucketOf<int>(policy);
        (await Client.IncrementAsync("counter", 4, new PutOptions { Bucket = BucketName.Create(numbers.Name) })).EnsureDone();
        Assert.Equal(8, await numbers.UpdateAsync("counter", n => n * 2));
        await numbers.DeleteAsync("counter");
        Assert.Equal(1, await numbers.UpdateAsync("counter", n => n + 1));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_time_to_live_applies_to_sets_and_updates(BucketPolicy policy)
    {
        var sessions = await BucketOf(policy, new BucketOptions<string> { TimeToLive = TimeSpan.FromHours(1) });
        await sessions.SetAsync("session-1", "a");
        await sessions.UpdateAsync("session-2", _ => "b");
        foreach (var key in (string[])["session-1", "session-2"])
        {
            var expiry = await Client.ReadExpiry(new BucketKey(BucketName.Create(sessions.Name), Key.Of(key)), default);
            Assert.InRange((DateTimeOffset.FromUnixTimeMilliseconds(expiry.Number) - DateTimeOffset.UtcNow).TotalMinutes, 50, 61);
        }
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_value_that_cannot_be_deserialized_throws_and_can_be_replaced(BucketPolicy policy)
    {
        var users = await BucketOf<User>(policy);
        await Client.Bucket<string>(users.Name).SetAsync("broken", "not json");

        var problem = await Assert.ThrowsAsync<KvException>(() => users.GetAsync("broken"));
        await Assert.ThrowsAsync<KvException>(() => users.UpdateAsync("broken", _ => new User("Bo", 1)));

        Assert.Equal(WriteStatus.WrongType, problem.Status);
        Assert.IsType<JsonException>(problem.InnerException);
        Assert.Contains("cannot be read as User", problem.Message, StringComparison.Ordinal);
        await users.SetAsync("broken", new User("Bo", 2));
        Assert.Equal(new User("Bo", 2), await users.GetAsync("broken"));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task Reading_a_key_of_another_type_throws(BucketPolicy policy)
    {
        var texts = await BucketOf<string>(policy);
        Assert.True((await Client.Hash("hash", BucketName.Create(texts.Name)).SetAsync("field", "v")).IsDone);
        Assert.Equal(WriteStatus.WrongType, (await Assert.ThrowsAsync<KvException>(() => texts.GetAsync("hash"))).Status);
    }

    [Fact]
    public async Task Every_request_to_a_missing_bucket_throws_and_names_it()
    {
        var missing = Client.Bucket<string>("missing");
        Func<Task>[] calls =
        [
            () => missing.GetAsync("k"), () => missing.SetAsync("k", "v"), () => missing.DeleteAsync("k"),
            () => missing.UpdateAsync("k", _ => "v"), async () => await missing.ListKeysAsync().ToListAsync(),
            async () => (await Client.OverwriteAsync("k", "v", new() { Bucket = BucketName.Create("missing") })).EnsureDone(),
            async () => (await Client.GetAsync("k", new() { Bucket = BucketName.Create("missing") })).EnsureKnown(),
        ];
        foreach (var call in calls)
        {
            var problem = await Assert.ThrowsAsync<KvException>(call);
            Assert.Equal(WriteStatus.NotDone, problem.Status);
            Assert.Contains("missing", problem.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Invalid_arguments_are_refused()
    {
        var bytes = Client.Bucket<byte[]>();
        Assert.Throws<ArgumentException>(() => Client.Bucket<int>("No Bucket"));
        Assert.Throws<ArgumentException>(() => Client.Bucket(options: new BucketOptions<int> { TimeToLive = TimeSpan.Zero }));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => bytes.GetAsync(""));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => bytes.SetAsync("", [1]));
        await Assert.ThrowsAsync<ArgumentNullException>(() => bytes.SetAsync("refused", null!));
        await Assert.ThrowsAsync<ArgumentException>(() => bytes.SetAsync("refused", new byte[Options.MaxValueBytes + 1]));
        Assert.Null(await bytes.GetAsync("refused"));
    }

    [Fact]
    public async Task Clients_ensure_a_bucket_concurrently_and_again_after_it_was_dropped()
    {
        await using var other = await Connect();
        await Task.WhenAll(new[] { Client, other, Client, other }.Select(async (client, i) =>
        {
            await client.EnsureBucketAsync("ensured", BucketPolicy.Strong);
            await client.Bucket<int>("ensured").SetAsync($"{i}", i);
        }));
        var refused = await Assert.ThrowsAsync<KvException>(() => other.EnsureBucketAsync("ensured"));
        Assert.Equal(WriteStatus.Mismatch, refused.Status);

        (await Client.DropBucketAsync(BucketName.Create("ensured"))).EnsureDone();
        await other.EnsureBucketAsync("ensured", BucketPolicy.Strong);

        Assert.Equal(1, await other.Bucket<int>("ensured").UpdateAsync("3", n => n + 1));
    }

    [Theory]
    [InlineData(BucketPolicy.Siblings)]
    [InlineData(BucketPolicy.Strong)]
    public async Task A_listing_returns_each_key_with_the_prefix_once_across_pages_and_partitions(BucketPolicy policy)
    {
        var numbers = await BucketOf<int>(policy);
        // The keys with the hash tag are in one partition, and exceed one page.
        var together = Enumerable.Range(0, Typed.PrefixListing.PageKeys + 10).Select(i => $"list:{{t}}{i}").ToList();
        var spread = Enumerable.Range(0, 40).Select(i => $"list:é{i}").ToList();
        await Task.WhenAll(spread.Append("lis").Select(key => numbers.SetAsync(key, 1)));
        await Task.WhenAll(together.Chunk(500).Select(chunk => numbers.TransactAsync(keys =>
        {
            foreach (var key in chunk) keys.Put(key, 1);
            return Task.CompletedTask;
        })));

        Assert.Equal(together.Concat(spread).Order(), (await numbers.ListKeysAsync("list:").ToListAsync()).Order());
        Assert.Equal(spread.Order(), (await numbers.ListKeysAsync("list:é").ToListAsync()).Order());
        Assert.Contains("lis", await numbers.ListKeysAsync().ToListAsync());
    }

    private sealed record User(string Name, int Age);

    private sealed class HexSerializer : IValueSerializer<int>
    {
        public ReadOnlyMemory<byte> Serialize(int value) => Encoding.UTF8.GetBytes($"{value:x}");

        public int Deserialize(ReadOnlyMemory<byte> bytes) =>
            int.Parse(bytes.Span, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }
}
