using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Client.Tests;

/// <summary>Runs the examples of docs/clients/dotnet.md and dotnet-recipes.md, with successful and failing requests.</summary>
public sealed partial class DotnetDocumentSpec(SmallCluster cluster) : IClassFixture<SmallCluster>
{
    /// <summary>A bucket that does not exist: every request fails, and its problem names the bucket.</summary>
    private const string Missing = "missing";

    /// <summary>Hides <see cref="System.Console"/>, to capture what the examples print.</summary>
    private Output Console { get; } = new();

    [Fact]
    public async Task The_first_program_writes_and_reads()
    {
        string[] nodes = [cluster.ContactPoint(0), cluster.ContactPoint(1)];
        await using var client = await KvClient.ConnectAsync(nodes);
        await FirstProgram(client);
        Printed("apple", "Done");
        Assert.Equal("pear", (await client.GetAsync("fruit")).Text);
    }

    [Fact]
    public async Task A_service_provider_makes_the_client()
    {
        string[] nodes = [cluster.ContactPoint(0)];
        var builder = new { Services = new ServiceCollection() };
        builder.Services.AddSingleton<IKvClient>(_ => KvClient.Create(nodes));
        await using var provider = builder.Services.BuildServiceProvider();
        Assert.Null(await provider.GetRequiredService<IKvClient>().Bucket<string>().GetAsync("service"));
    }

    [Fact]
    public async Task A_watch_reads_its_key_at_the_start_and_after_a_change()
    {
        await using var client = await Connect();
        var watching = Watch();
        await client.Bucket<string>().SetAsync("theme", "dark");
        Assert.Equal("dark", await watching.WaitAsync(TimeSpan.FromSeconds(30)));

        async Task<string?> Watch()
        {
            var settings = client.Bucket<string>();
            await foreach (var change in settings.WatchAsync("theme"))
            {
                var theme = await settings.GetAsync("theme");
                Console.WriteLine($"{change.Kind}: {theme}");
                if (theme == "dark") break;                             // ends the watch, as a canceled token does
            }
            return await settings.GetAsync("theme");
        }
    }

    [Fact]
    public async Task A_typed_bucket_is_updated_and_listed()
    {
        await using var client = await Connect();
        await client.EnsureBucketAsync("carts");                    // creates the bucket unless it exists
        var carts = client.Bucket<string[]>("carts");
        await carts.SetAsync("anna", ["milk"]);
        var items = await carts.UpdateAsync("anna", old => [.. old ?? [], "tea"]);
        Console.WriteLine(string.Join(", ", items));                // milk, tea
        await foreach (var key in carts.ListKeysAsync()) Console.WriteLine(key);
        Printed("milk, tea", "anna");

        var wishes = client.Bucket("carts", new BucketOptions<string[]> { Merge = (one, other) => [.. one.Union(other)] });
        var read = await wishes.ReadAsync("ben");
        await wishes.WriteAsync("ben", [.. read.Value ?? [], "jam"], read.Context);
        var page = await client.Bucket<string[]>("carts").ListAsync(new() { Limit = 20, IncludesValues = true });
        foreach (var (name, cart) in page.Values) Console.WriteLine($"{name} has {cart.Length} items");
        Assert.Equal(["anna has 2 items", "ben has 1 items"], Console.Lines.Order());
    }

    [Fact]
    public async Task A_stream_is_written_by_a_command_and_read_by_a_script()
    {
        await using var client = await Connect();
        var id = await client.ExecuteAsync("default", "XADD", "orders", "*", "item", "tea", "count", 2);
        var length = await client.ExecuteAsync("default", "EVAL", "return redis.call('XLEN', KEYS[1])", 1, "orders");
        Console.WriteLine($"{id.AsText()} is entry {length.AsInt64()}");
        Printed("-0 is entry 1");
    }

    [Fact]
    public async Task An_update_keeps_the_expiry_and_a_batch_omits_missing_keys()
    {
        await using var client = await Connect();
        var attempts = client.Bucket<int>();
        await attempts.SetAsync("anna", 1, TimeSpan.FromMinutes(10));       // or a DateTimeOffset
        await attempts.UpdateAsync("anna", n => n + 1, KeyExpiry.Keep);     // still expires ten minutes after the first write
        Assert.NotNull((await client.DescribeAsync("anna")).Value!.ExpiresAt);
        Assert.Equal([2], (await attempts.GetManyAsync(["anna", "ben"])).Values);
    }

    [Fact]
    public async Task A_transaction_transfers_an_amount()
    {
        await using var client = await Connect();
        await client.EnsureStrongBucketAsync("accounts");
        await client.Bucket<long>("accounts").TransactAsync(async accounts =>
        {
            accounts.Put("{bank}anna", await accounts.GetAsync("{bank}anna") - 10);
            accounts.Put("{bank}ben", await accounts.GetAsync("{bank}ben") + 10);
        });
        var balances = client.Bucket<long>("accounts");
        Assert.Equal((-10, 10), (await balances.GetAsync("{bank}anna"), await balances.GetAsync("{bank}ben")));
    }

    [Fact]
    public async Task A_lock_has_a_fencing_token()
    {
        await using var client = await Connect();
        await using var report = await client.AcquireLockAsync("report");
        Console.WriteLine($"token {report.FencingToken}");          // do the work here, and stop when report.Lost is canceled
        Printed("token 1");
    }

    [Fact]
    public async Task Siblings_are_merged()
    {
        await using var client = await Connect();
        await client.PutAsync("cart", "milk");
        await client.PutAsync("cart", "tea");
        await MergeSiblings(client);
        Assert.Equal(["milk", "tea"], (await client.GetAsync("cart")).Text!.Split(',').Order());
    }

    [Fact]
    public async Task A_counter_counts_and_conditions_hold()
    {
        await using var client = await Connect();
        await CountAndCompare(client);
        Printed("1 visits", "Done", "Done");
        await CountAndCompare(client);
        Printed("2 visits", "Mismatch", "Done");
    }

    [Fact]
    public async Task A_hash_and_a_leaderboard_are_kept()
    {
        await using var client = await Connect();
        await UseObjects(client);
        Printed("Done", "Anna", "Done", "anna: 10");
    }

    [Fact]
    public async Task A_key_is_claimed_once()
    {
        await using var client = await Connect();
        var locks = await Locks(client);
        await CompareAndSet(locks);
        Printed("Done");
        Assert.True((await locks.PutAsync("door", "ben")).IsDone);
        await CompareAndSet(locks);
        Assert.Equal("ben", (await locks.GetAsync("door")).Text);
    }

    [Fact]
    public async Task A_lock_is_released_only_by_its_holder()
    {
        await using var client = await Connect();
        var locks = await Locks(client);
        await Lock(locks);
        Assert.Equal(["acquired"], Console.Lines);
        var ifAbsent = new StrongPutOptions { OnlyIfAbsent = true };
        Assert.True((await locks.WriteAsync(Key.Of("gate"), "ben"u8.ToArray(), ifAbsent)).IsDone);
        await Lock(locks);
        Assert.Equal(["acquired", "not acquired: Mismatch"], Console.Lines);
        Assert.Equal("ben", (await locks.GetAsync("gate")).Text);
    }

    [Fact]
    public async Task When_requests_fail_every_example_says_so_and_bases_no_write_on_a_failed_read()
    {
        await using var client = await Connect(Missing);
        await FirstProgram(client);
        Printed(Missing, "Refused");
        await MergeSiblings(client);
        Printed(Missing);
        await CountAndCompare(client);
        Printed(Missing, "NotDone");
        await UseObjects(client);
        Printed(Missing, "NotDone", Missing);
        await CompareAndSet(client.Strong(BucketName.Create(Missing)));
        Printed(Missing);
        await Lock(client.Strong(BucketName.Create(Missing)));
        Printed("not acquired: NotDone");
    }

    [Fact]
    public async Task The_recipe_of_a_cart_keeps_what_was_not_removed()
    {
        await using var client = await Connect();
        await client.EnsureBucketAsync("baskets");
        await client.ExecuteAsync("baskets", "HSET", "anna", "tea", 2);
        await client.ExecuteAsync("baskets", "HSET", "anna", "milk", 1);
        await client.ExecuteAsync("baskets", "HDEL", "anna", "milk");
        var basket = (await client.ExecuteAsync("baskets", "HGETALL", "anna")).AsDictionary();
        foreach (var (item, count) in basket) Console.WriteLine($"{count.AsInt64()} {item}");
        Printed("2 tea");
    }

    [Fact]
    public async Task The_recipes_of_stock_and_checkout_sell_all_units()
    {
        await using var client = await Connect();
        await client.EnsureStrongBucketAsync("shop");
        var stock = client.Bucket<int>("shop");
        await stock.SetAsync("stock:tea", 3);
        var sale = await stock.IncrementAsync("stock:tea", -2, new() { Minimum = 0 });
        Console.WriteLine(sale.IsApplied ? $"sold, {sale.Value} left" : "not enough");
        Printed("sold, 1 left");

        await client.ExecuteAsync("shop", "HSET", "cart:anna", "tea", 1);
        await client.TransactAsync("shop", async shop =>
        {
            var items = (await shop.ReadAsync("HGETALL", "cart:anna")).AsDictionary();
            foreach (var (item, count) in items)
            {
                var left = await shop.GetAsync<long>($"stock:{item}") - count.AsInt64();
                if (left < 0) throw new InvalidOperationException($"Not enough {item}.");   // nothing is written
                shop.Put($"stock:{item}", left);
            }
            shop.Put("order:1001", items.ToDictionary(item => item.Key, item => item.Value.AsInt64()));
            shop.Queue("XADD", "orders", "*", "id", 1001);
            shop.Delete("cart:anna");
        });
        Assert.Equal((true, 0), await stock.TryGetAsync("stock:tea"));
        Assert.Equal("""{"tea":1}""", await client.Bucket<string>("shop").GetAsync("order:1001"));
    }

    [Fact]
    public async Task The_recipe_of_documents_finds_an_order_by_its_key_and_by_an_index()
    {
        await using var client = await Connect();
        var orders = client.Table<Order>("orders");
        await orders.EnsureAsync(new TableSchema("Customer", "Number") { Indexes = [new("by-status", "Status", "Number")] });
        await orders.PutAsync(new Order("anna", 1001, "open", 12.5m));

        var paid = await orders.UpdateAsync(new("anna", 1001), $"SET Status = {"paid"}", $"Status = {"open"}");
        Console.WriteLine(paid is null ? "not open" : $"paid {paid.Total}");

        var newest = await orders.QueryAsync($"Customer = {"anna"}", new() { IsDescending = true, Limit = 20 });
        foreach (var order in newest.Items) Console.WriteLine($"{order.Number} is {order.Status}");
        Printed("paid 12.5", "1001 is paid");
        await HangGuard.Until(IsIndexed, "the index has the order");

        async Task<bool> IsIndexed()
        {
            var toShip = await orders.QueryAsync($"Status = {"paid"}", new() { Index = "by-status" });
            return toShip.Items.Count == 1;
        }
    }

    [Fact]
    public async Task The_example_of_a_table_sells_a_product_and_reads_all_pages()
    {
        await using var client = await Connect();
        var products = client.Table<Product>("products");
        await products.EnsureAsync(new TableSchema(PartitionKey: "Category", SortKey: "Name"));
        await products.PutAsync(new Product("drinks", "tea", Stock: 3));
        var tea = await products.GetAsync(new("drinks", "tea"));
        Assert.Equal(3, tea!.Stock);

        var count = 2;
        var sold = await products.UpdateAsync(new("drinks", "tea"), $"SET Stock = Stock - {count}", $"Stock >= {count}");
        Console.WriteLine(sold is null ? "not enough" : $"{sold.Stock} left");

        var query = new TableQuery { Limit = 20 };
        do
        {
            var page = await products.QueryAsync($"Category = {"drinks"} AND begins_with(Name, {"t"})", query);
            foreach (var product in page.Items) Console.WriteLine(product.Name);
            query = query with { Cursor = page.Cursor };
        }
        while (query.Cursor is not null);
        Printed("1 left", "tea");
    }

    [Fact]
    public async Task The_recipe_of_a_rate_limit_allows_a_first_request()
    {
        await using var client = await Connect();
        var hits = client.Bucket<int>();
        var limit = new IncrementOptions { Maximum = 100, ExpiryIfNew = TimeSpan.FromMinutes(1) };
        var hit = await hits.IncrementAsync("hits:anna", 1, limit);
        Console.WriteLine(hit.IsApplied ? "allowed" : "too many requests");
        Printed("allowed");
    }

    [Fact]
    public async Task The_recipe_of_tenants_lists_one_tenant()
    {
        await using var client = await Connect();
        await client.Bucket<decimal>().SetAsync("{tenant8}price:tea", 3);
        var prices = client.Bucket<decimal>();
        await prices.SetAsync("{tenant7}price:tea", 2.5m);
        var list = await prices.ListAsync(new() { Prefix = "{tenant7}price:", IncludesValues = true });
        foreach (var (key, price) in list.Values) Console.WriteLine($"{key} costs {price}");
        Printed("{tenant7}price:tea costs 2.5");
    }

    [Fact]
    public async Task The_recipe_of_an_erasure_deletes_keys_of_all_types()
    {
        await using var client = await Connect();
        await client.ExecuteAsync("default", "SET", "{customer42}name", "Anna");
        await client.ExecuteAsync("default", "SADD", "{customer42}addresses", "Oslo");
        var keys = client.Bucket<byte[]>();
        await foreach (var key in keys.ListKeysAsync("{customer42}")) await keys.DeleteAsync(key);
        Assert.Equal(0, (await client.ExecuteAsync("default", "EXISTS", "{customer42}name", "{customer42}addresses")).AsInt64());
    }

    [Theory]
    [InlineData("dotnet.md")]
    [InlineData("dotnet-recipes.md")]
    [InlineData("dotnet-tables.md")]
    public void The_tested_examples_match_the_manual(string name)
    {
        var hosting = Path.Combine(Path.GetDirectoryName(Here())!, "..", "KvStore.Hosting.Tests");
        string[] others = ["ClientServicesSpec.cs", "DistributedCacheSpec.cs", "DataProtectionSpec.cs"];
        var specs = others.Select(file => Path.Combine(hosting, file)).Append(Here());
        var here = specs.SelectMany(File.ReadAllLines).Select(line => line.Trim().Replace("private sealed ", "")).ToHashSet();
        var page = File.ReadAllText(Path.Combine(Path.GetDirectoryName(Here())!, "..", "..", "docs", "clients", name));
        var shown = Program().Matches(page).SelectMany(program => program.Groups[1].Value.Split('\n'))
            .Select(line => Addresses().Replace(line.Trim(), "nodes"))
            .Where(line => line.Length > 0 && !line.StartsWith('#')).ToList();
        Assert.True(shown.Count > 10, $"{shown.Count} lines are too few to be all");
        Assert.Empty(shown.Except(here).Except(["using KvStore.Client;"]));
    }

    private async Task FirstProgram(KvClient client)
    {
        var written = await client.OverwriteAsync("fruit", "apple");
        if (!written.IsDone) Console.WriteLine(written.Problem);    // a failure is a result, not an exception
        var fruit = await client.GetAsync("fruit");
        Console.WriteLine(fruit.Siblings.Count == 1 ? fruit.Text : fruit.ToString());
        if (fruit.IsKnown)                                          // replaces what was read, and nothing else
            Console.WriteLine((await client.PutAsync("fruit", "pear", fruit.Context)).Status);
    }

    private async Task MergeSiblings(KvClient client)
    {
        var cart = await client.GetAsync("cart");
        if (!cart.IsKnown) Console.WriteLine(cart.Problem);
        else if (cart.Siblings.Count > 1)
        {
            var values = cart.Siblings.Select(value => Encoding.UTF8.GetString(value.Span));
            Console.WriteLine((await client.PutAsync("cart", string.Join(",", values), cart.Context)).Status);
        }
    }

    private async Task CountAndCompare(KvClient client)
    {
        var visits = await client.IncrementAsync("visits");
        Console.WriteLine(visits.IsDone ? $"{visits.Value} visits" : visits.Problem);
        Console.WriteLine((await client.PutIfAbsentAsync("owner", "anna")).Status);     // Mismatch if there is a value
        var owner = await client.GetAsync("owner");
        if (owner.IsKnown)  // Mismatch if another client has written since
            Console.WriteLine((await client.PutIfUnchangedAsync("owner", "ben", owner.Context)).Status);
    }

    private async Task UseObjects(KvClient client)
    {
        var user = client.Hash("user:1");
        var saved = await user.SetManyAsync([("name", "Anna"), ("city", "Oslo")]);
        if (saved.IsDone) Console.WriteLine((await user.ExpireAsync(TimeSpan.FromHours(1))).Status);
        var name = await user.GetAsync("name");                     // Value is null if there is no such field
        Console.WriteLine(name.IsDone ? name.Value?.Text : name.Problem);

        var board = client.SortedSet("scores");
        Console.WriteLine((await board.IncrementAsync("anna", 10)).Status);
        try
        {
            await foreach (var (player, score) in board.ReadAllAsync()) Console.WriteLine($"{player}: {score}");
        }
        catch (KvReadException failure)                             // an enumeration has no result to check
        {
            Console.WriteLine(failure.Message);
        }
    }

    private async Task CompareAndSet(StrongBucket locks)
    {
        var door = await locks.GetAsync("door");
        if (!door.IsDone) Console.WriteLine(door.Problem);          // a failed read has no version to compare
        else if (door.Data is null)                                 // Mismatch if another client was faster
            Console.WriteLine((await locks.CompareAndSetAsync("door", door.Version, "anna")).Status);
    }

    private async Task Lock(StrongBucket locks)
    {
        var terms = new StrongPutOptions { OnlyIfAbsent = true, ExpiresAt = DateTimeOffset.UtcNow.AddSeconds(30) };
        var held = await locks.WriteAsync(Key.Of("gate"), "anna"u8.ToArray(), terms);
        if (!held.IsDone) Console.Error.WriteLine($"not acquired: {held.Status}");
        else
        {
            try
            {
                Console.WriteLine("acquired");                      // do the work here, and finish before the expiry
            }
            finally
            {
                await locks.DeleteAsync("gate", held.Version);      // does nothing if the lock has a new holder by now
            }
        }
    }

    private async Task<KvClient> Connect(string bucket = "default")
    {
        return await KvClient.ConnectAsync(
            [cluster.ContactPoint(0)], SmallCluster.WithLongTimeouts with { Bucket = BucketName.Create(bucket) });
    }

    private static async Task<StrongBucket> Locks(KvClient client)
    {
        await client.CreateBucketAsync(BucketName.Create("locks"), BucketPolicy.Strong);
        var locks = client.Strong(BucketName.Create("locks"));
        return locks;
    }

    /// <summary>Checks that the examples have printed as many lines since the last call, each containing its part.</summary>
    private void Printed(params string[] parts)
    {
        Assert.Collection(
            Console.Lines,
            [.. parts.Select<string, Action<string>>(part => line => Assert.Contains(part, line, StringComparison.Ordinal))]);
        Console.Lines.Clear();
    }

    private static string Here([CallerFilePath] string here = "") => here;

    [GeneratedRegex("^```csharp\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Program();

    [GeneratedRegex(@"\[""127[^\]]*\]")]
    private static partial Regex Addresses();

    private sealed class Output
    {
        public List<string> Lines { get; } = [];

        public Output Error => this;

        public void WriteLine(object? line) => Lines.Add($"{line}");
    }

    private sealed record Order(string Customer, int Number, string Status, decimal Total);

    private sealed record Product(string Category, string Name, int Stock);
}
