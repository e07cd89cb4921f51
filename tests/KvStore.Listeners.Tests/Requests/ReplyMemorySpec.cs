using KvStore.Node.Memory;
using KvStore.Ports.Requests;

namespace KvStore.Listeners.Tests.Requests;

public sealed class ReplyMemorySpec
{
    [Fact]
    public async Task A_bounded_wait_is_refused_and_returns_the_memory_that_is_granted_later()
    {
        var connection = new FullConnection();

        Assert.False(await connection.WaitingAtMost(TimeSpan.Zero, TimeProvider.System).Reserve(100, 1, TimeProvider.System));
        connection.Granted.SetResult(true);

        Assert.Equal(100L * RequestMemory.CopiesOfReply, await connection.Returned.Task);
    }

    private sealed class FullConnection : ReplyMemory
    {
        public TaskCompletionSource<bool> Granted { get; } = new();

        public TaskCompletionSource<long> Returned { get; } = new();

        protected override bool Continues(int refusals) => true;

        protected override Task<bool> Take(long bytes) => Granted.Task;

        protected override void Return(long taken, long kept) => Returned.SetResult(taken - kept);
    }
}
