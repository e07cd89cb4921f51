namespace KvStore.Transport.Tests;

/// <summary>A blocking call continues on its caller's thread, and ends even if no timer fires.</summary>
public sealed class BlockingCallSpec
{
    [Fact]
    public async Task Every_continuation_runs_on_the_waiting_thread()
    {
        var callers = SynchronizationContext.Current;

        var threads = BlockingCall.Run(_ => CallerContext.Without(Threads), Timeout.InfiniteTimeSpan);

        Assert.Same(callers, SynchronizationContext.Current);
        Assert.Equal([Environment.CurrentManagedThreadId], await threads);

        static async Task<HashSet<int>> Threads()
        {
            HashSet<int> seen = [];
            for (var step = 0; step < 100; step++)
            {
                var reply = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                new Thread(reply.SetResult).Start();
                await reply.Task;
                seen.Add(Environment.CurrentManagedThreadId);
            }
            return seen;
        }
    }

    [Fact]
    public void A_call_without_a_reply_is_canceled()
    {
        var never = new TaskCompletionSource();

        var ended = BlockingCall.Run(async cancelled => await never.Task.WaitAsync(cancelled), TimeSpan.Zero);

        Assert.True(ended.IsCanceled);
    }

    [Fact]
    public async Task Work_that_outlives_the_call_continues()
    {
        var reply = new TaskCompletionSource<int>();
        var outliving = BlockingCall.Run(_ => Task.FromResult(Later()), Timeout.InfiniteTimeSpan);

        reply.SetResult(7);

        Assert.Equal(7, await await outliving);

        async Task<int> Later() => await reply.Task;
    }
}
