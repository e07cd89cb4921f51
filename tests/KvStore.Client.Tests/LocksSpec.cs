using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>The client's locks, on three nodes. The simulator's <c>LeaseTimesSpec</c> checks their times.</summary>
[Collection(nameof(SharedNodes))]
public sealed class LocksSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    private static readonly LockOptions Long = new() { Duration = TimeSpan.FromHours(1) };
    private static readonly LockOptions Short = new() { Duration = TimeSpan.FromSeconds(1) };

    private StrongBucket Keys => Client.Strong(BucketName.Create(Long.Bucket));

    [Fact]
    public async Task Holders_exclude_each_other_and_their_fencing_tokens_rise()
    {
        await using var other = await Connect();
        var tokens = new List<ulong>();
        var holders = 0;

        await Task.WhenAll(Enumerable.Range(0, 8).Select(async i =>
        {
            await using var held = await (i % 2 == 0 ? Client : other).AcquireLockAsync("door", Long);
            Assert.Equal(1, Interlocked.Increment(ref holders));
            Assert.Null(await other.TryAcquireLockAsync("door", options: Long));
            tokens.Add(held.FencingToken);
            Interlocked.Decrement(ref holders);
        })).WaitAsync(Timeout);

        Assert.Equal(8, tokens.Count);
        Assert.Equal(tokens.Distinct().Order(), tokens);
    }

    [Fact]
    public async Task A_released_lock_is_free_at_once_and_a_second_release_leaves_the_next_holder_alone()
    {
        var first = await Client.AcquireLockAsync("released", Long);
        Assert.Equal(("released", true, false), (first.Name, first.IsHeld, first.Lost.IsCancellationRequested));

        await first.DisposeAsync();
        await using var second = await Client.TryAcquireLockAsync("released", options: Long);
        await first.DisposeAsync();

        Assert.Equal((false, true), (first.IsHeld, first.Lost.IsCancellationRequested));
        Assert.NotNull(second);
        Assert.Null(await Client.TryAcquireLockAsync("released", options: Long));
    }

    [Fact]
    public async Task A_callback_of_the_application_does_not_delay_the_release()
    {
        var held = await Client.AcquireLockAsync("callback", Long);
        var released = new TaskCompletionSource();
        held.Lost.Register(() => SpinWait.SpinUntil(() => released.Task.IsCompleted));
        try
        {
            await held.DisposeAsync().AsTask().WaitAsync(Timeout);
        }
        finally
        {
            released.SetResult();
        }
        Assert.Null((await Keys.GetAsync("callback")).EnsureDone().Data);
    }

    [Fact]
    public async Task A_holder_whose_lock_was_taken_loses_it_and_does_not_release_it()
    {
        var held = await Client.AcquireLockAsync("taken", Short);
        var lost = new TaskCompletionSource();
        held.Lost.Register(lost.SetResult);

        (await Keys.PutAsync("taken", "60000 rival")).EnsureDone();
        await lost.Task.WaitAsync(Timeout);

        Assert.False(held.IsHeld);
        await held.DisposeAsync();
        Assert.Equal("60000 rival", (await Keys.GetAsync("taken")).Text);
    }

    [Fact]
    public async Task The_wait_for_a_lock_can_be_canceled()
    {
        await using var held = await Client.AcquireLockAsync("awaited", Long);
        using var cancel = new CancellationTokenSource();
        var waiting = Client.AcquireLockAsync("awaited", Long, cancel.Token);

        await cancel.CancelAsync();

        Assert.Equal(cancel.Token, (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting)).CancellationToken);
    }

    [Fact]
    public async Task A_key_that_is_no_lock_an_eventual_bucket_and_an_invalid_duration_are_refused()
    {
        await Client.EnsureBucketAsync(Long.Bucket, BucketPolicy.Strong);
        (await Keys.PutAsync("text", "not a lock")).EnsureDone();

        var problem = await Assert.ThrowsAsync<KvException>(() => Client.AcquireLockAsync("text"));
        Assert.Equal(WriteStatus.WrongType, problem.Status);
        await Assert.ThrowsAsync<KvException>(() => Client.AcquireLockAsync("k", new LockOptions { Bucket = "default" }));
        await Assert.ThrowsAsync<ArgumentException>(() => Client.AcquireLockAsync("k", new() { Duration = TimeSpan.Zero }));
        Assert.Equal("not a lock", (await Keys.GetAsync("text")).Text);
    }
}
