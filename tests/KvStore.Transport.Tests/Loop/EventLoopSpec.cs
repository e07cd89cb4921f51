using KvStore.Transport.Loop;

namespace KvStore.Transport.Tests.Loop;

public sealed class EventLoopSpec
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task Done => _done.Task.WaitAsync(TestSystem.Timeout);

    [Fact]
    public async Task Deferred_work_runs_after_ready_work_that_was_queued_later()
    {
        using var loop = new EventLoop(threads: 1);
        var readyOn = 0;
        var deferredAfterReady = true;
        var postedOn = 0;
        var deferredOn = 0;
        loop.Post(new Work(() =>
        {
            postedOn = Environment.CurrentManagedThreadId;
            loop.Defer(new Work(() =>
            {
                deferredOn = Environment.CurrentManagedThreadId;
                deferredAfterReady = Volatile.Read(ref readyOn) != 0;
                _done.SetResult();
            }));
            loop.Post(new Work(() => Volatile.Write(ref readyOn, Environment.CurrentManagedThreadId)));
        }));

        await Done;
        // The order holds within one thread. If this machine pauses it, the watchdog adds another.
        Assert.True(deferredAfterReady || deferredOn != postedOn);
    }

    [Fact]
    public async Task An_item_that_throws_is_reported_and_the_loop_goes_on()
    {
        var reported = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var loop = new EventLoop(threads: 1) { OnFailure = (_, failure) => reported.SetResult(failure) };
        var planted = new InvalidOperationException("planted");

        loop.Post(new Work(() => throw planted));

        Assert.Same(planted, await reported.Task.WaitAsync(TestSystem.Timeout));
        loop.Post(new Work(_done.SetResult));
        await Done;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task Every_item_runs_once_however_the_loop_sleeps_and_wakes(int threads)
    {
        const int producers = 4, rounds = 2_000, fanOut = 40;
        using var loop = new EventLoop(threads);
        var runs = 0;

        await Task.WhenAll(Enumerable.Range(0, producers).Select(_ => Task.Run(Produce))).WaitAsync(TestSystem.Timeout);

        Assert.Equal(producers * rounds * fanOut, runs);

        // Each round waits for its last item, so a lost wake-up would stop it.
        async Task Produce()
        {
            for (var round = 0; round < rounds; round++)
            {
                var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                var left = fanOut;
                var item = new Work(() =>
                {
                    Interlocked.Increment(ref runs);
                    if (Interlocked.Decrement(ref left) == 0) ended.SetResult();
                });
                loop.Post(new Work(() =>
                {
                    for (var i = 1; i < fanOut; i++) loop.Post(item);
                }));
                loop.Defer(item);
                await ended.Task;
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Blocked_items_do_not_hold_up_the_others(bool announces)
    {
        const int blocked = 5;
        using var loop = new EventLoop(threads: 1);
        using var arrived = new CountdownEvent(blocked);
        var left = blocked;
        for (var i = 0; i < blocked; i++)
        {
            loop.Post(new Work(() =>
            {
                if (announces) EventLoop.BeforeBlocking();
                arrived.Signal();
                if (arrived.Wait(TestSystem.Timeout) && Interlocked.Decrement(ref left) == 0)
                    loop.Defer(new Work(_done.SetResult));
            }));
        }

        await Done;
        Assert.Equal(0, left);
    }

    [Fact]
    public async Task Endless_ready_work_does_not_starve_deferred_work()
    {
        using var loop = new EventLoop(threads: 1);
        Work? endless = null;
        endless = new Work(() =>
        {
            if (!_done.Task.IsCompleted) loop.Post(endless!);
        });
        loop.Post(endless);
        loop.Post(endless);
        loop.Defer(new Work(_done.SetResult));

        await Done;
        Assert.True(_done.Task.IsCompletedSuccessfully);
    }
}
