using KvStore.Transfer;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Transfer.Loading;

public sealed class RetryPolicySpec
{
    [Fact]
    public async Task A_failed_request_is_repeated()
    {
        var replies = new Queue<string>(["No node answers.", ""]);
        Assert.Equal("", await Until(() => Task.FromResult(replies.Dequeue())));
    }

    [Fact]
    public async Task An_exception_is_not_repeated()
    {
        var sent = 0;
        await Assert.ThrowsAsync<IOException>(() => Until(() => Task.FromException<string>(new IOException($"{++sent}"))));
        Assert.Equal(1, sent);
    }

    [Fact]
    public async Task After_the_timeout_the_first_sentence_is_reported()
    {
        var policy = new RetryPolicy(TimeSpan.FromTicks(1), CancellationToken.None);
        var aborted = await Assert.ThrowsAsync<TransferAbortedException>(
            () => policy.Until(() => Task.FromResult("No node answers. Read the key."), reply => reply));
        Assert.Equal("No node answers", aborted.Message);
    }

    [Fact]
    public async Task Cancellation_keeps_a_success_and_ends_the_retries()
    {
        Assert.Equal("", await CancelledDuring(""));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => CancelledDuring("No node answers."));
    }

    private static async Task<string> CancelledDuring(string reply)
    {
        using var stop = new CancellationTokenSource();
        return await Until(Request, stop.Token);

        async Task<string> Request()
        {
            await stop.CancelAsync();
            return reply;
        }
    }

    private static Task<string> Until(Func<Task<string>> request, CancellationToken cancelled = default) =>
        new RetryPolicy(TimeSpan.FromMinutes(1), cancelled).Until(request, reply => reply);
}
