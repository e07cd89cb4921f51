namespace KvStore.Cli.Transfer;

/// <summary>
/// Keeps many requests in flight and delivers their results in start order, so that a single position describes the progress. Not
/// thread-safe.
/// </summary>
/// <param name="rate">Limits the requests that are started per second; null for no limit.</param>
/// <param name="take">Receives each result.</param>
internal sealed class RequestWindow<T>(RateLimit? rate, Func<T, Task> take)
{
    public const int MaxRequests = 256;

    /// <summary>The limit on bytes in flight, well below what a connection to a node may queue.</summary>
    public const long MaxBytes = 16 << 20;

    private readonly Queue<(Task<T> Result, long Bytes)> _open = new();
    private long _bytes;

    /// <summary>Starts a request once the rate limit and the window allow it.</summary>
    public async Task Start(long bytes, Func<Task<T>> request, CancellationToken cancelled)
    {
        if (rate is not null) await rate.Wait(1, cancelled);
        while (_open.TryPeek(out var first)
            && (first.Result.IsCompleted || _open.Count >= MaxRequests || _bytes + bytes > MaxBytes))
            await TakeFirst();
        _bytes += bytes;
        _open.Enqueue((request(), bytes));
    }

    /// <summary>Like <see cref="Start"/>, for a result that needs no request.</summary>
    public Task Add(long bytes, T result, CancellationToken cancelled) =>
        rate is null && _open.Count == 0 ? take(result) : Enqueue(bytes, Task.FromResult(result), cancelled);

    public async Task Finish()
    {
        while (_open.Count > 0) await TakeFirst();
    }

    /// <summary>Waits for a task that starts requests, and then for those requests, even if the task was canceled.</summary>
    public async Task FinishAfter(Task starting)
    {
        try
        {
            await starting;
        }
        catch (OperationCanceledException)
        {
            await Finish();
            throw;
        }
        await Finish();
    }

    private async Task Enqueue(long bytes, Task<T> result, CancellationToken cancelled)
    {
        await Start(bytes, () => result, cancelled);
        while (_open.TryPeek(out var first) && first.Result.IsCompleted) await TakeFirst();
    }

    private async Task TakeFirst()
    {
        // A failed request stays first, so that no later result is delivered in its place.
        var result = await _open.Peek().Result;
        _bytes -= _open.Dequeue().Bytes;
        await take(result);
    }
}
