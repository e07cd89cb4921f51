using System.Net;
using System.Net.Sockets;

namespace KvStore.Transport.Tests;

/// <summary>An unresponsive name server delays only the connection attempt that queried it.</summary>
public sealed class NameLookupSpec
{
    private static readonly IPAddress[] Found = [IPAddress.Loopback];
    private static readonly TimeSpan Timeout = HangGuard.Timeout;

    [Fact]
    public async Task A_lookup_holds_no_thread_of_the_pool()
    {
        bool? onPool = null;
        IPAddress[] Ask(string host)
        {
            onPool = Thread.CurrentThread.IsThreadPoolThread;
            return Found;
        }

        Assert.Equal(Found, await NameLookup.Find("n4", Ask, CancellationToken.None));
        Assert.False(onPool);
    }

    [Fact]
    public async Task A_lookup_without_an_answer_can_be_given_up_and_the_next_one_does_not_wait_for_it()
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var answer = new TaskCompletionSource<IPAddress[]>();
        IPAddress[] Silent(string host)
        {
            asked.SetResult();
            return answer.Task.Result;
        }

        using var connect = new CancellationTokenSource();
        var first = NameLookup.Find("n4", Silent, connect.Token);
        await asked.Task.WaitAsync(Timeout);
        await connect.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first.WaitAsync(Timeout));
        Assert.Equal(Found, await NameLookup.Find("n4", _ => Found, CancellationToken.None).WaitAsync(Timeout));
        answer.SetResult(Found);
    }

    [Fact]
    public async Task A_name_that_is_not_known_fails_with_the_reason_of_the_machine()
    {
        var unknown = new SocketException((int)SocketError.HostNotFound);

        Assert.Same(
            unknown,
            await Assert.ThrowsAsync<SocketException>(() => NameLookup.Find("n4", _ => throw unknown, CancellationToken.None)));
    }
}
