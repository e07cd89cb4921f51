using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// Runs programs written for Redis's data types concurrently on three nodes. They connect to two nodes, and the third is killed.
/// Each program has enough keys for that node to be the leader of some.
/// </summary>
[Trait("Part", "programs")]
public sealed class TypeProgramsSpec(ITestOutputHelper output)
{
    private const int Users = 10;

    /// <summary>Enough members to make a leaderboard or a queue larger than one record.</summary>
    private const int Crowd = 1000;

    private static readonly int Steps = TestLength.Of(10, 200);

    private readonly ConcurrentBag<string> _errors = [];

    [Fact]
    public async Task Caches_sessions_leaderboards_and_queues_lose_nothing_when_a_node_is_killed()
    {
        await using var cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(TypeProgramsSpec)));
        await using var site = await StartSite(cluster.RespPort(1));
        await using var redis = await ConnectionMultiplexer.ConnectAsync(Address(cluster.RespPort(2)));
        using var express = Process.Start(
            new ProcessStartInfo(
                "node", [Path.Combine(Programs.Root, "artifacts/real-clients/sessions.mjs"), $"{cluster.RespPort(2)}"])
            {
                RedirectStandardOutput = true,
            })!;
        var browsers = Enumerable.Range(0, Users).Select(_ => new HttpClient(new SocketsHttpHandler { UseProxy = false }))
            .ToList();
        try
        {
            var expressUrl = await express.StandardOutput.ReadLineAsync();
            var store = redis.GetDatabase();
            for (var user = 0; user < Users; user++) await Prepare(store, user);
            List<Counting> all = [.. browsers.SelectMany((browser, user) => new Counting[]
            {
                new(
                    $"cache {user}", () => Cache(site.Services.GetRequiredService<IDistributedCache>(), $"page:{user}"),
                    WritesTwice: true),
                new($"ASP.NET Core session {user}", () => Visit(browser, site.Urls.Single()), WritesTwice: true),
                new($"express session {user}", () => Visit(browser, expressUrl!), WritesTwice: true),
                new($"leaderboard {user}", () => Play(store, user)),
                new($"queue {user}", () => Work(store, user)),
            })];

            var killed = new TaskCompletionSource();
            var running = all.ConvertAll(one => Count(one, killed.Task));
            await Waiting.Until(
                () => Task.FromResult(all.TrueForAll(one => one.Last >= Steps) || running.Exists(one => one.IsFaulted)),
                "all programs are at work");
            await cluster.Kill(3);
            killed.SetResult();
            await Task.WhenAll(running);

            for (var user = 0; user < Users; user++)
            {
                RedisValue[] jobs =
                    [.. await store.ListRangeAsync($"{{q{user}}}taken"), .. await store.ListRangeAsync($"{{q{user}}}waiting")];
                Assert.Equal(Enumerable.Range(1, jobs.Length), jobs.Select(job => (int)job));
                Assert.Equal(RedisType.Hash, await store.KeyTypeAsync($"page:{user}"));
                Assert.NotNull(await store.KeyTimeToLiveAsync($"page:{user}"));
                Assert.Equal(CrowdOf(user) + 1, await store.SortedSetScanAsync($"board:{user}").Distinct().CountAsync());
            }
            output.WriteLine(
                $"{all.Sum(one => one.Last)} steps, {_errors.Count} errors: {string.Join("; ", _errors.Distinct())}");
        }
        finally
        {
            express.Kill();
            browsers.ForEach(browser => browser.Dispose());
        }
    }

    /// <summary>
    /// Counts until a few steps after an event. Each step returns one more than the last, except that a step that failed with
    /// UNKNOWN may also have counted.
    /// </summary>
    private async Task Count(Counting one, Task after)
    {
        var waited = Stopwatch.StartNew();
        for (int left = Steps, unknown = 0; left > 0;)
        {
            try
            {
                var told = await one.Step();
                Assert.True(
                    told > one.Last && told <= one.Last + 1 + unknown,
                    $"{one.Name}: {told} after {one.Last} and {unknown} unknown steps");
                one.Last = told;
                unknown = 0;
                waited.Restart();
                if (after.IsCompleted) left--;
            }
            catch (RedisServerException e) when (TransientErrors.Includes(e.Message) && waited.Elapsed.TotalMinutes < 2)
            {
                _errors.Add(e.Message);
                if (TransientErrors.IsUnknown(e.Message) || one.WritesTwice) unknown++;
            }
        }
    }

    private static int CrowdOf(int user) => user % 2 == 0 ? Crowd : 3;

    private static async Task Prepare(IDatabase store, int user)
    {
        await store.SortedSetAddAsync(
            $"board:{user}", [.. Enumerable.Range(0, CrowdOf(user)).Select(i => new SortedSetEntry($"player {i}", i + 0.5))]);
        await store.ListRightPushAsync(
            $"{{q{user}}}waiting", [.. Enumerable.Range(1, CrowdOf(user)).Select(job => (RedisValue)job)]);
    }

    private static async Task<long> Play(IDatabase store, int user)
    {
        if (await store.SortedSetScoreAsync($"board:{user}", "ann") is { } score)
        {
            var ahead = Math.Max(0, CrowdOf(user) - (long)score);
            Assert.Equal(ahead, await store.SortedSetRankAsync($"board:{user}", "ann", Order.Descending));
            Assert.Equal(
                "ann",
                $"{Assert.Single(await store.SortedSetRangeByRankAsync($"board:{user}", ahead, ahead, Order.Descending))}");
        }
        return (long)await store.SortedSetIncrementAsync($"board:{user}", "ann", 1);
    }

    private static async Task<long> Work(IDatabase store, int user)
    {
        var waiting = $"{{q{user}}}waiting";
        await store.ListRightPushAsync(waiting, (long)await store.ListGetByIndexAsync(waiting, -1) + 1);
        return (long)await store.ListMoveAsync(waiting, $"{{q{user}}}taken", ListSide.Left, ListSide.Right);
    }

    private static async Task<long> Cache(IDistributedCache cache, string key)
    {
        var count = long.Parse(await cache.GetStringAsync(key) ?? "0") + 1;
        await cache.SetStringAsync(
            key, $"{count}", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) });
        return count;
    }

    private static async Task<long> Visit(HttpClient browser, string site)
    {
        using var response = await browser.GetAsync(new Uri($"{site}/session"));
        var text = await response.Content.ReadAsStringAsync();
        if (!response.IsSuccessStatusCode) throw new RedisServerException(RedisErrorKind.Unknown, CommandFlags.None, text);
        return long.Parse(text);
    }

    private static async Task<WebApplication> StartSite(int port)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddStackExchangeRedisCache(options => options.Configuration = Address(port)).AddSession();
        builder.Services.AddDataProtection().UseEphemeralDataProtectionProvider();
        // Data protection would still open a folder of keys in the user's home.
        builder.Services.RemoveAll<IHostedService>();
        var site = builder.Build();
        site.UseSession().Run(async context =>
        {
            try
            {
                // By default, the session middleware only logs the store's errors.
                await context.Session.LoadAsync();
                context.Session.SetInt32("views", (context.Session.GetInt32("views") ?? 0) + 1);
                await context.Session.CommitAsync();
                await context.Response.WriteAsync($"{context.Session.GetInt32("views")}");
            }
            catch (RedisServerException e)
            {
                context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
                await context.Response.WriteAsync(e.Message);
            }
        });
        await site.StartAsync();
        return site;
    }

    private static string Address(int port) => $"127.0.0.1:{port},connectTimeout=60000,asyncTimeout=60000";

    /// <summary>A step that writes twice, such as a value and then its expiry, may have counted after any error.</summary>
    private sealed record Counting(string Name, Func<Task<long>> Step, bool WritesTwice = false)
    {
        public long Last { get; set; }
    }
}
