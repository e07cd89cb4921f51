using KvStore.Node.Memory;

namespace KvStore.Node.Tests.Memory;

public sealed class ReadMemorySpec
{
    [Fact]
    public async Task A_wait_that_has_timed_out_reports_no_reservation()
    {
        var node = RequestMemory.OfNode(1 << 20);
        var memory = new ReadMemory(node, within: TimeSpan.FromSeconds(1));

        Assert.False(await memory.Reserve(100_000, refusals: 1, new ExpiredTimers()));

        Assert.Equal(0, node.Held);
    }

    /// <summary>Fires each timer before its creator continues, as if that thread had been descheduled.</summary>
    private sealed class ExpiredTimers : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
