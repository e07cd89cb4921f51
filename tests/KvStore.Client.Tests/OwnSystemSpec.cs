using KvStore.Transport.Loop;

namespace KvStore.Client.Tests;

/// <summary>The actor system that a client creates for itself.</summary>
[Collection(nameof(SharedNodes))]
public sealed class OwnSystemSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    [Fact]
    public async Task A_reply_needs_no_thread_of_the_pool_where_the_event_loop_is_supported()
    {
        await using var client = await Connect();
        var observer = new PostObserver();

        // A reply that arrives before its continuation is registered is not posted by the client's thread.
        while (!observer.IsOnPool.Task.IsCompleted) await observer.Await(client.GetAsync("missing"));

        Assert.Equal(!EventLoop.IsSupported, await observer.IsOnPool.Task);
    }

    private sealed class PostObserver : SynchronizationContext
    {
        public TaskCompletionSource<bool> IsOnPool { get; } = new();

        public Task Await(Task reply)
        {
            var callers = Current;
            var continued = new TaskCompletionSource();
            SetSynchronizationContext(this);
            reply.GetAwaiter().OnCompleted(continued.SetResult);
            SetSynchronizationContext(callers);
            return continued.Task;
        }

        public override void Post(SendOrPostCallback d, object? state)
        {
            if (Current != this) IsOnPool.TrySetResult(Thread.CurrentThread.IsThreadPoolThread);
            base.Post(d, state);
        }
    }
}
