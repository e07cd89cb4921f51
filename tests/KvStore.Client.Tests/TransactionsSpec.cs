using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Client.Tests;

/// <summary>The transactions of <see cref="Bucket{T}"/>, on three nodes.</summary>
[Collection(nameof(SharedNodes))]
public sealed class TransactionsSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    private static readonly BucketOptions<int> OneRun = new() { ConflictTimeout = TimeSpan.Zero };

    public static TheoryData<BucketPolicy> Policies() => [.. Enum.GetValues<BucketPolicy>()];

    [Theory]
    [InlineData(BucketPolicy.Siblings, "{oversized}")]
    [InlineData(BucketPolicy.Siblings, "oversized-")]
    [InlineData(BucketPolicy.Strong, "{oversized}")]
    [InlineData(BucketPolicy.Strong, "oversized-")]
    public async Task A_value_that_only_the_nodes_refuse_fails_the_whole_transaction(BucketPolicy policy, string prefix)
    {
        await using var generous = await Connect(Options with { MaxValueBytes = 8 << 20 });
        var values = generous.Bucket<byte[]>((await BucketOf<byte[]>(policy)).Name);

        var refusal = await Assert.ThrowsAsync<KvException>(() => values.TransactAsync(keys =>
        {
            keys.Put($"{prefix}small", [1]);
            keys.Put($"{prefix}large", new byte[(4 << 20) + 1]);
            return Task.CompletedTask;
        }));

        Assert.Contains("value-bytes", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(WriteStatus.NotDone, refusal.Status);
        Assert.Null(await values.GetAsync($"{prefix}small"));
    }

    [Fact]
    public async Task A_body_may_use_its_transaction_from_several_threads()
    {
        var numbers = await BucketOf<int>(BucketPolicy.Strong);
        var names = Enumerable.Range(0, 100).Select(i => $"{{parallel}}{i}").ToList();

        for (var round = 0; round < 20; round++)
        {
            await numbers.TransactAsync(keys => Task.WhenAll(
                names.Select(name => Task.Run(async () => keys.Put(name, await keys.GetAsync(name) + 1)))));
        }

        Assert.Equal(names.ToDictionary(name => name, _ => 20), await numbers.GetManyAsync(names));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task Concurrent_transfers_are_each_applied_once_and_readers_see_a_constant_sum(BucketPolicy policy)
    {
        var accounts = await BucketOf<int>(policy);
        await accounts.SetAsync("{bank}anna", 100);

        var sums = await Task.WhenAll(Enumerable.Range(0, 12).Select(async _ =>
        {
            await accounts.TransactAsync(async keys =>
            {
                keys.Put("{bank}anna", await keys.GetAsync("{bank}anna") - 5);
                keys.Put("{bank}ben", await keys.GetAsync("{bank}ben") + 5);
            });
            var sum = 0;
            await accounts.TransactAsync(
                async keys => sum = await keys.GetAsync("{bank}anna") + await keys.GetAsync("{bank}ben"));
            return sum;
        }));

        Assert.All(sums, sum => Assert.Equal(100, sum));
        Assert.Equal((40, 60), (await accounts.GetAsync("{bank}anna"), await accounts.GetAsync("{bank}ben")));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task The_body_runs_again_if_a_key_that_it_only_read_has_changed(BucketPolicy policy)
    {
        var numbers = await BucketOf<int>(policy);
        var seen = new List<int>();

        await numbers.TransactAsync(async keys =>
        {
            seen.Add(await keys.GetAsync("{again}source"));
            if (seen.Count == 1) await numbers.SetAsync("{again}source", 7);
            keys.Put("{again}copy", seen[^1]);
        });

        Assert.Equal([0, 7], seen);
        Assert.Equal(7, await numbers.GetAsync("{again}copy"));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_conflict_after_the_timeout_throws_and_writes_nothing(BucketPolicy policy)
    {
        var numbers = await BucketOf(policy, OneRun);
        await numbers.SetAsync("{conflict}a", 1);

        var problem = await Assert.ThrowsAsync<KvException>(() => numbers.TransactAsync(async keys =>
        {
            keys.Put("{conflict}b", await keys.GetAsync("{conflict}a"));
            await numbers.SetAsync("{conflict}a", 1); // A write of the same value is a change too.
        }));

        Assert.Equal(WriteStatus.Mismatch, problem.Status);
        Assert.False((await numbers.TryGetAsync("{conflict}b")).Found);
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task An_expired_key_is_absent_and_causes_no_conflict(BucketPolicy policy)
    {
        var numbers = await BucketOf<int>(policy);
        var bucket = BucketName.Create(numbers.Name);
        var key = Key.Of("expired");
        if (policy == BucketPolicy.Strong)
            (await Client.Strong(bucket).WriteAsync(key, "5"u8.ToArray(), new() { ExpiresAt = DateTimeOffset.UnixEpoch }))
                .EnsureDone();
        else
            (await Client.OverwriteAsync(key, "5"u8.ToArray(), new() { Bucket = bucket, ExpiresAt = DateTimeOffset.UnixEpoch }))
                .EnsureDone();

        Assert.Equal(1, await numbers.UpdateAsync("expired", n => n + 1));
        Assert.Equal(1, await numbers.GetAsync("expired"));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_key_that_expires_during_the_body_is_a_conflict(BucketPolicy policy)
    {
        var numbers = await BucketOf<int>(policy);
        var key = new BucketKey(BucketName.Create(numbers.Name), Key.Of("expiring"));
        var runs = 0;
        await numbers.SetAsync("expiring", 5);

        await numbers.TransactAsync(async keys =>
        {
            keys.Put("expiring", await keys.GetAsync("expiring") + 1);
            if (runs++ == 0) await Expire(key);
        });

        Assert.Equal(1, await numbers.GetAsync("expiring"));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task An_expired_key_of_another_type_can_be_updated(BucketPolicy policy)
    {
        var numbers = await BucketOf<int>(policy);
        var key = new BucketKey(BucketName.Create(numbers.Name), Key.Of("expired-hash"));
        Assert.True((await Client.Hash("expired-hash", key.Bucket).SetAsync("field", "v")).IsDone);
        await Expire(key);

        Assert.Equal(1, await numbers.UpdateAsync("expired-hash", n => n + 1));
    }

    [Fact]
    public async Task A_transaction_reads_its_own_writes_and_cannot_be_used_after_its_body()
    {
        var texts = Client.Bucket<string>();
        var kept = default(IBucketTransaction<string>);
        await texts.SetAsync("{own}old", "old");

        await texts.TransactAsync(async keys =>
        {
            kept = keys;
            keys.Put("{own}new", "new");
            keys.Delete("{own}old");
            Assert.Equal(("new", null), (await keys.GetAsync("{own}new"), await keys.GetAsync("{own}old")));
            Assert.Null(await texts.GetAsync("{own}new"));
        });

        Assert.Equal(("new", null), (await texts.GetAsync("{own}new"), await texts.GetAsync("{own}old")));
        Assert.Throws<InvalidOperationException>(() => kept!.Put("{own}new", "late"));
    }

    [Fact]
    public async Task An_exception_of_the_body_writes_nothing_and_is_thrown_only_if_its_reads_were_consistent()
    {
        var numbers = Client.Bucket<int>();
        var runs = 0;

        var problem = await Assert.ThrowsAsync<InvalidDataException>(() => numbers.TransactAsync(async keys =>
        {
            keys.Put("{throws}c", await keys.GetAsync("{throws}a") + await keys.GetAsync("{throws}b"));
            if (++runs == 1) await numbers.SetAsync("{throws}a", 1);
            throw new InvalidDataException($"run {runs}");
        }));

        Assert.Equal("run 2", problem.Message);
        Assert.False((await numbers.TryGetAsync("{throws}c")).Found);
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task Keys_without_a_common_hash_tag_change_together(BucketPolicy policy)
    {
        var numbers = await BucketOf<int>(policy);
        string[] names = [.. Enumerable.Range(0, 6).Select(i => $"apart-{i}")];

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => numbers.TransactAsync(async keys =>
        {
            var values = new List<int>();
            foreach (var name in names) values.Add(await keys.GetAsync(name));
            foreach (var name in names) keys.Put(name, values.Distinct().Single() + 1);
        })));

        foreach (var name in names) Assert.Equal(4, await numbers.GetAsync(name));
    }

    [Theory]
    [MemberData(nameof(Policies))]
    public async Task A_change_of_a_key_without_the_tag_is_a_conflict_in_the_same_partition_or_another(BucketPolicy policy)
    {
        var numbers = await BucketOf(policy, OneRun);
        var ring = await Client.RequireRing(isFresh: true, default);
        PartitionId PartitionOf(string key) => ring.PartitionOf(new BucketKey(BucketName.Create(numbers.Name), Key.Of(key)));
        var others = Enumerable.Range(0, 9999).Select(i => $"read-{i}");

        foreach (var read in others.DistinctBy(key => PartitionOf(key) == PartitionOf("unwritten")).Take(2))
        {
            var problem = await Assert.ThrowsAsync<KvException>(() => numbers.TransactAsync(async keys =>
            {
                keys.Put("unwritten", await keys.GetAsync(read));
                await numbers.SetAsync(read, 1);
            }));
            Assert.Equal(WriteStatus.Mismatch, problem.Status);
        }

        Assert.False((await numbers.TryGetAsync("unwritten")).Found);
    }

    [Fact]
    public async Task A_transaction_that_is_canceled_before_its_commit_writes_nothing()
    {
        var numbers = Client.Bucket<int>();
        using var cancel = new CancellationTokenSource();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => numbers.TransactAsync(
            async keys =>
            {
                keys.Put("canceled", 1);
                await cancel.CancelAsync();
            },
            cancel.Token));

        Assert.False((await numbers.TryGetAsync("canceled")).Found);
    }

    /// <summary>Lets a key expire. An expiry in the past would delete it instead.</summary>
    private async Task Expire(BucketKey key)
    {
        Assert.True((await Client.Invoke(key, ObjectCalls.Of("PEXPIRE", key.Key, ArgumentParser.OfInteger(20)), default)).IsDone);
        using var timeout = new CancellationTokenSource(Timeout);
        while ((await Client.ReadExpiry(key, timeout.Token)).Number != -2)
        {
        }
    }
}
