using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Changes;
using KvStore.Core.Identity;

namespace KvStore.Benchmarks.Requests;

/// <summary>Measures what a change feed costs its writers, and how fast a reader gets the changes.</summary>
internal sealed class FeedPart(RequestsPlan plan, NodeGroup nodes, Subject cluster, KvClient client)
{
    private const int WritesPerSecond = 2000, WritesAtOnce = 20, Writers = 10, Fields = 1_000_000;

    private static readonly BucketPolicy[] Policies = [BucketPolicy.Siblings, BucketPolicy.Strong];

    public static void Print(Testbed testbed)
    {
        using var nodes = testbed.StartCluster(testbed.Plan.App, 3);
        Testbed.WaitUntilServing(nodes);
        var client = DotnetLoad.Connect(nodes);
        var cluster = Subject.Of(Testbed.ThisBuild, testbed.Plan, nodes);
        new FeedPart(testbed.Plan, nodes, cluster, client).Run().GetAwaiter().GetResult();
        client.DisposeAsync().AsTask().GetAwaiter().GetResult();
        Report.Errors(cluster);
    }

    private static string NameOf(BucketPolicy policy, bool hasFeed) => $"{PolicyNames.Of(policy)}{(hasFeed ? "-feed" : "")}";

    private static Workload Writes(Workload load, BucketPolicy policy, bool hasFeed) =>
        load.Only(CommandTemplate.Set) with { Bucket = NameOf(policy, hasFeed) };

    private async Task Run()
    {
        foreach (var policy in Policies)
        {
            await client.CreateBucketAsync(BucketName.Create(NameOf(policy, hasFeed: false)), policy);
            await client.CreateBucketAsync(BucketName.Create(NameOf(policy, hasFeed: true)), policy);
            await client.SetChangeFeedAsync(BucketName.Create(NameOf(policy, hasFeed: true)), TimeSpan.FromDays(1));
        }
        CompareWrites();
        Report.Heading($"A .NET reader; the delay is from sending a write to its event, at {WritesPerSecond:N0} writes/s");
        Report.Row("policy", "snapshot, keys/s", "delay p50, ms", "delay p99, ms", "response for one field of a million, bytes");
        Report.Row("---", "--:", "--:", "--:", "--:");
        foreach (var policy in Policies)
        {
            var bucket = NameOf(policy, hasFeed: true);
            await SnapshotRate(bucket);
            var rate = await SnapshotRate(bucket);
            await Delays(bucket, Math.Max(1, plan.WarmUp / 5));
            var delays = await Delays(bucket, plan.Rounds * plan.Seconds);
            var bytes = await BytesOfOneField(bucket);
            Report.Row(
                PolicyNames.Of(policy), $"{rate:N0}", $"{delays[delays.Count / 2]:N0}", $"{delays[delays.Count * 99 / 100]:N0}",
                $"{bytes}");
        }
    }

    private void CompareWrites()
    {
        var loads = from policy in Policies
                    from load in (Workload[])[Workload.Concurrent, Workload.Pipelined]
                    select (Followed: Writes(load, policy, hasFeed: true), Plain: Writes(load, policy, hasFeed: false));
        cluster.WarmUp([.. loads.SelectMany(static pair => (Workload[])[pair.Followed, pair.Plain])], plan.WarmUp);
        Report.ComparisonHead("`SET` without a reader; the target for the rate is 0.9", "with a feed", "without");
        foreach (var (followed, plain) in loads)
        {
            var pair = Rounds.Alternate(plan.Rounds, () => cluster.Measure(followed), () => cluster.Measure(plain));
            Report.Compare($"{plain.Bucket}, {plain.Title}", Figure.Rate, pair);
            Report.Compare("", Figure.Cpu, pair);
        }
    }

    private async Task<double> SnapshotRate(string bucket)
    {
        var clock = Stopwatch.StartNew();
        var keys = 0;
        await foreach (var batch in client.Bucket<byte[]>(bucket).ReadChangesAsync(new FeedOptions()))
        {
            keys += batch.Events.Count;
            if (batch.IsCurrent) break;
        }
        return keys / clock.Elapsed.TotalSeconds;
    }

    /// <summary>Returns the milliseconds until the first event of each write, in ascending order.</summary>
    private async Task<List<double>> Delays(string bucket, int seconds)
    {
        var prefix = $"{Guid.NewGuid():N}:";
        Dictionary<string, double> delays = [];
        Task? writing = null;
        await foreach (var batch in client.Bucket<long>(bucket).ReadChangesAsync(new FeedOptions { Start = FeedStart.Now }))
        {
            writing ??= StartWriters(bucket, prefix, seconds);
            foreach (var change in batch.Events.Where(change => change.Name.StartsWith(prefix, StringComparison.Ordinal)))
                delays.TryAdd(change.Name, Stopwatch.GetElapsedTime(change.Value).TotalMilliseconds);
            if (delays.Count == seconds * WritesPerSecond || writing.IsFaulted) break;
        }
        await writing!;
        return [.. delays.Values.Order()];
    }

    /// <summary>One connection alone would wait for each reply, and could not keep the rate.</summary>
    private Task StartWriters(string bucket, string prefix, int seconds)
    {
        var began = Stopwatch.GetTimestamp();
        var shares = Enumerable.Range(0, seconds * WritesPerSecond).Chunk(WritesAtOnce)
            .GroupBy(static numbers => numbers[0] / WritesAtOnce % Writers);
        return Task.WhenAll(shares.Select(share => Task.Factory.StartNew(
            () => WriteTimes(bucket, prefix, share, began), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default)));
    }

    /// <summary>Each value is the time at which its write was due, so a slow reply cannot hide a delay.</summary>
    private void WriteTimes(string bucket, string prefix, IEnumerable<int[]> pipelines, long began)
    {
        using var connection = Connect(bucket);
        foreach (var numbers in pipelines)
        {
            var due = began + (numbers[0] * Stopwatch.Frequency / WritesPerSecond);
            var early = -Stopwatch.GetElapsedTime(due);
            if (early > TimeSpan.Zero) Thread.Sleep(early);
            foreach (var number in numbers) connection.Write("SET", $"{prefix}{number}", $"{due}");
            connection.Flush();
            foreach (var _ in numbers) connection.Expect("+OK\r\n"u8);
        }
    }

    private async Task<int> BytesOfOneField(string bucket)
    {
        using var connection = Connect(bucket);
        foreach (var fields in Enumerable.Range(0, Fields).Chunk(10_000))
            connection.Require(["HSET", "large", .. fields.SelectMany(static field => (string[])[$"field{field}", "value"])]);
        await Task.Delay(TimeSpan.FromSeconds(2));
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{nodes[1].Ports.Http}/v1/buckets/{bucket}/") };
        var position = (await http.GetFromJsonAsync<JsonElement>("changes?from=now")).GetProperty("position");
        connection.Require("HSET", "large", "field7", "changed");
        return (await http.GetByteArrayAsync(new Uri($"changes?position={position}&wait=5s", UriKind.Relative))).Length;
    }

    private RespConnection Connect(string bucket)
    {
        var connection = new RespConnection(cluster.Endpoints[0]) { ReplyWithin = TimeSpan.FromSeconds(30) };
        connection.Require("KV.USE", bucket);
        return connection;
    }
}
