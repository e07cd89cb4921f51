using KvStore.Client;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Tests.Feeds;

/// <summary>The events of a change feed, and the positions of its readers.</summary>
public sealed class FeedEventsSpec : FeedScript
{
    [Theory]
    [InlineData("siblings")]
    [InlineData("lww")]
    [InlineData("strong")]
    public void A_large_hash_arrives_in_pages_and_then_by_field_from_any_node(string policy) => Run(policy, async () =>
    {
        foreach (var fields in Enumerable.Range(0, 6000).Chunk(1000))
            await Ask($"HSET hash {string.Join(' ', fields.Select(field => $"f{field} value{field}"))}");
        await Wait(1);
        await AssertEqual();
        Assert.Contains(Consumer.Events, static item => item.HasMore);
        var earlier = Consumer.Events.Count;

        await Crash(1);
        await Ask("HSET hash f7 changed");
        await Ask("HDEL hash f5000");
        await Restart(1);
        await Wait(20);

        await AssertEqual();
        var later = Consumer.Events[earlier..];
        Assert.All(later, static item => Assert.Equal(FeedEventKind.Members, item.Kind));
        Assert.All(later, static item => Assert.InRange(item.Bytes, 1, 100));
    });

    [Theory]
    [InlineData("siblings", 1)]
    [InlineData("siblings", 2)]
    [InlineData("strong", 3)]
    [InlineData("strong", 4)]
    public void No_write_is_missed_while_the_feed_is_turned_on(string policy, ulong seed)
    {
        Retention = TimeSpan.Zero;
        Run(policy, seed: seed, script: async () =>
        {
            Nodes.Machine(2).SyncDelay = TimeSpan.FromMilliseconds(200);
            var begun = new TaskCompletionSource();
            var written = 0;
            var writers = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Redis.Repeat(begun.Task, Bucket, WriteOne)));
            await Application.Client.SetChangeFeedAsync(BucketName.Create(Bucket), TimeSpan.FromHours(1));
            await Consumer.Step();
            begun.SetResult();
            await Consumer.CatchUp();
            await writers;

            await AssertEqual();

            Task WriteOne(RedisConnection connection) => Task.WhenAll(connection.Ask($"SET key{++written} v"), Redis.Think(20));
        });
    }

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public void A_write_that_no_other_follows_arrives_within_200_ms(string policy) => Run(policy, async () =>
    {
        await Consumer.CatchUp();
        await Ask("SET only value");
        var acknowledged = World.Now;

        while (!Consumer.Copy.Keys.Any()) await Consumer.Step();

        Assert.InRange((World.Now - acknowledged).TotalMilliseconds, 0, 200);
    });

    [Fact]
    public void Emptying_the_bucket_makes_the_consumer_start_again() => Run("siblings", async () =>
    {
        await Write("before", keys: 3);
        await Consumer.CatchUp();
        await Ask("FLUSHDB");
        await Write("after", keys: 3);

        await AssertEqual(snapshots: 2);
    });

    [Fact]
    public void A_named_reader_continues_after_its_commit_and_displaces_another_of_its_name() => Run("siblings", async () =>
    {
        var bucket = Application.Client.Bucket<int>(Bucket);
        await using var first = bucket.ReadChangesAsync(new FeedOptions { Reader = "index", Start = FeedStart.Now })
            .GetAsyncEnumerator();
        await (await Next(first)).CommitAsync();
        await bucket.SetAsync("count", 7);
        await using var second = bucket.ReadChangesAsync("index").GetAsyncEnumerator();

        var batch = await Next(second);
        await batch.CommitAsync();

        Assert.Equal([("count", 7)], batch.Events.Select(static change => (change.Name, change.Value)));
        await bucket.SetAsync("count", 8);
        var refusal = await Assert.ThrowsAsync<KvException>(async () => await (await Next(first)).CommitAsync());
        Assert.Contains("Another reader", refusal.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_bucket_without_a_feed_is_refused() => Run("siblings", async () =>
    {
        await using var batches = Application.Client.Bucket<int>().ReadChangesAsync("index").GetAsyncEnumerator();

        var refusal = await Assert.ThrowsAsync<KvException>(() => Next(batches));

        Assert.Contains("kv bucket change default --changes", refusal.Message, StringComparison.Ordinal);
    });

    private static async Task<FeedBatch<int>> Next(IAsyncEnumerator<FeedBatch<int>> batches)
    {
        Assert.True(await batches.MoveNextAsync());
        return batches.Current;
    }
}
