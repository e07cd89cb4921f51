using KvStore.Client;

namespace KvStore.TestSupport.InProcess;

/// <summary>Limits on waits for something that must happen. They only end a test that hangs, and assert no deadline.</summary>
internal static class HangGuard
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <summary>A stall can outlast a client's default timeouts, and a repeated write may have an unknown outcome.</summary>
    public static readonly KvClientOptions ClientOptions = new()
    {
        ConnectTimeout = Timeout,
        RequestTimeout = Timeout,
        AttemptTimeout = TimeSpan.FromSeconds(10),
    };

    public static Task Until(Func<bool> holds, string what) => Until(() => Task.FromResult(holds()), what);

    public static async Task Until(Func<Task<bool>> holds, string what)
    {
        using var tooLong = new CancellationTokenSource(Timeout);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!await holds())
        {
            if (tooLong.IsCancellationRequested) throw new TimeoutException($"Not within {Timeout.TotalSeconds} s: {what}.");
            await pace.WaitForNextTickAsync();
        }
    }
}
