using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Client.Tests;

/// <summary>The programs of docs/clients/dotnet.md, run against nodes. They stand here as they stand there, but for the addresses.</summary>
public sealed partial class DotnetDocumentSpec(SmallCluster cluster) : IClassFixture<SmallCluster>
{
    [Fact]
    public async Task The_first_program_writes_and_reads()
    {
        string[] nodes = [cluster.ContactPoint(0), cluster.ContactPoint(1)];
        await using var client = await KvClient.ConnectAsync(nodes);
        await client.OverwriteAsync("fruit", "apple");
        var fruit = await client.GetAsync("fruit");
        Console.WriteLine(fruit.Text);
        await client.PutAsync("fruit", "pear", fruit.Context);      // replaces what was read, and nothing else
        Assert.Equal("pear", (await client.GetAsync("fruit")).Text);
    }

    [Fact]
    public async Task A_service_provider_makes_the_client()
    {
        string[] nodes = [cluster.ContactPoint(0)];
        var builder = new { Services = new ServiceCollection() };
        builder.Services.AddSingleton(_ => KvClient.Connect(nodes));
        await using var provider = builder.Services.BuildServiceProvider();
        Assert.True((await provider.GetRequiredService<KvClient>().OverwriteAsync("service", "yes")).IsDone);
    }

    [Fact]
    public async Task Siblings_are_merged()
    {
        await using var client = await KvClient.ConnectAsync([cluster.ContactPoint(0)]);
        await client.PutAsync("cart", "milk");
        await client.PutAsync("cart", "tea");
        var cart = await client.GetAsync("cart");
        if (cart.Siblings.Count > 1)
        {
            var values = cart.Siblings.Select(value => Encoding.UTF8.GetString(value.Span));
            await client.PutAsync("cart", string.Join(",", values), cart.Context);
        }
        Assert.Equal(["milk", "tea"], (await client.GetAsync("cart")).Text!.Split(',').Order());
    }

    [Fact]
    public async Task A_counter_counts_and_conditions_hold()
    {
        await cluster.LevelRisen();
        await using var client = await KvClient.ConnectAsync([cluster.ContactPoint(0)], SmallCluster.Patient);
        var visits = await client.IncrementAsync("visits");                         // visits.Value is the sum
        var first = await client.PutIfAbsentAsync("owner", "anna");                 // Mismatch if there is a value
        var owner = await client.GetAsync("owner");
        var next = await client.PutIfUnchangedAsync("owner", "ben", owner.Context); // Mismatch if somebody has written since
        Assert.Equal((1, true, true), (visits.Value, first.IsDone, next.IsDone));
    }

    [Fact]
    public async Task A_hash_and_a_leaderboard_are_kept()
    {
        await cluster.LevelRisen();
        await using var client = await KvClient.ConnectAsync([cluster.ContactPoint(0)], SmallCluster.Patient);
        var user = client.Hash("user:1");
        await user.SetManyAsync([("name", "Anna"), ("city", "Oslo")]);
        var name = await user.GetAsync("name");                     // name.Value is null if there is no such field
        await user.ExpireAsync(TimeSpan.FromHours(1));
        await foreach (var (field, value) in user.ReadAllAsync()) Console.WriteLine($"{field}: {value}");

        var board = client.SortedSet("scores");
        await board.IncrementAsync("anna", 10);
        var best = await board.RangeAsync(0, 9, descending: true);
        Assert.Equal("Anna", name.Value?.Text);
        Assert.Equal([("anna", 10)], best.Value);
    }

    [Fact]
    public async Task A_lock_is_taken_once()
    {
        await using var client = await KvClient.ConnectAsync([cluster.ContactPoint(0)]);
        await client.CreateBucketAsync(BucketName.Create("locks"), BucketPolicy.Strong);
        var locks = client.Strong(BucketName.Create("locks"));
        var door = await locks.GetAsync("door");
        var mine = await locks.CompareAndSetAsync("door", door.Version, "anna");     // Mismatch if somebody was faster
        Assert.True(mine.IsDone);
    }

    [Fact]
    public async Task A_lock_goes_by_itself_or_with_who_has_it()
    {
        await cluster.LevelRisen();
        await using var client = await KvClient.ConnectAsync([cluster.ContactPoint(0)]);
        await client.CreateBucketAsync(BucketName.Create("gates"), BucketPolicy.Strong);
        var locks = client.Strong(BucketName.Create("gates"));
        var terms = new StrongPutOptions { OnlyIfAbsent = true, ExpiresAt = DateTimeOffset.UtcNow.AddSeconds(30) };
        var held = await locks.WriteAsync(Key.Of("gate"), "anna"u8.ToArray(), terms);  // Mismatch if somebody has it
        Assert.True(held.IsDone);
        Assert.False((await locks.WriteAsync(Key.Of("gate"), "ben"u8.ToArray(), terms)).IsDone);
        await locks.DeleteAsync("gate", held.Version);                              // only if it is still that one
        Assert.True((await locks.WriteAsync(Key.Of("gate"), "ben"u8.ToArray(), terms)).IsDone);
    }

    [Fact]
    public void They_are_the_programs_of_the_manual()
    {
        var here = File.ReadAllLines(Here()).Select(line => line.Trim()).ToHashSet();
        var page = File.ReadAllText(Path.Combine(Path.GetDirectoryName(Here())!, "..", "..", "docs", "clients", "dotnet.md"));
        var shown = Program().Matches(page).SelectMany(program => program.Groups[1].Value.Split('\n'))
            .Select(line => Addresses().Replace(line.Trim(), "nodes")).Where(line => line.Length > 0 && !line.StartsWith('#')).ToList();
        Assert.True(shown.Count > 10, $"{shown.Count} lines are too few to be all");
        Assert.Empty(shown.Except(here).Except(["using KvStore.Client;"]));
    }

    private static string Here([CallerFilePath] string here = "") => here;

    [GeneratedRegex("^```csharp\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Program();

    [GeneratedRegex(@"\[""127[^\]]*\]")]
    private static partial Regex Addresses();
}
