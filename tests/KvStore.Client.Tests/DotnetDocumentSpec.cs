using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Client.Tests;

/// <summary>Runs the examples of docs/clients/dotnet.md with successful and with failing requests.</summary>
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
        var carts = client.Bucket("carts", new BucketOptions<string[]> { Merge = (one, other) => [.. one.Union(other)] });
        await carts.SetAsync("anna", ["milk"]);
        var items = await carts.UpdateAsync("anna", old => [.. old ?? [], "tea"]);
        Console.WriteLine(string.Join(", ", items));                // milk, tea
        await foreach (var key in carts.ListKeysAsync()) Console.WriteLine(key);
        Printed("milk, tea", "anna");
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
        await client.EnsureBucketAsync("accounts", BucketPolicy.Strong);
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
    public void The_tested_examples_match_the_manual()
    {
        var hosting = Path.Combine(Path.GetDirectoryName(Here())!, "..", "KvStore.Hosting.Tests");
        string[] specs =
            [Here(), Path.Combine(hosting, "ClientServicesSpec.cs"), Path.Combine(hosting, "DistributedCacheSpec.cs")];
        var here = specs.SelectMany(File.ReadAllLines).Select(line => line.Trim()).ToHashSet();
        var page = File.ReadAllText(Path.Combine(Path.GetDirectoryName(Here())!, "..", "..", "docs", "clients", "dotnet.md"));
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
}
