using System.Runtime.ExceptionServices;

namespace KvStore.Transfer.Loading;

/// <summary>
/// Keeps many requests in flight and delivers their results in start order, so that a single position describes the progress. Not
/// thread-safe.
/// <para>Invariant: once a request or its delivery has failed, no later result is delivered.</para>
/// </summary>
/// <param name="size">The limits on the requests in flight.</param>
/// <param name="take">Receives each result.</param>
internal sealed class RequestWindow<T>(WindowSize size, Func<T, Task> take)
{
    private readonly Queue<(Task<T> Result, long Weight)> _open = new();
    private long _weight;
    private ExceptionDispatchInfo? _failure;

    /// <summary>Delivers the results that are ready, and waits for more until another request fits.</summary>
    public async Task WaitForRoom(long weight)
    {
        _failure?.Throw();
        while (_open.TryPeek(out var first) && (first.Result.IsCompleted || !HasRoomFor(weight))) await TakeFirst();
    }

    /// <summary>Adds a request that was started after <see cref="WaitForRoom"/>.</summary>
    public void Add(long weight, Task<T> request)
    {
        _weight += weight;
        _open.Enqueue((request, weight));
    }

    /// <summary>Adds a result that needs no request. It is delivered after those of the requests in flight.</summary>
    public async Task AddResult(long weight, T result)
    {
        await WaitForRoom(weight);
        if (_open.Count == 0) await Deliver(result);
        else Add(weight, Task.FromResult(result));
    }

    /// <summary>Delivers all results.</summary>
    public async Task Finish()
    {
        _failure?.Throw();
        while (_open.Count > 0) await TakeFirst();
    }

    private bool HasRoomFor(long weight) => _open.Count < size.Requests && weight <= size.Weight - _weight;

    private async Task TakeFirst()
    {
        // A failed request stays first, so that no later result is delivered in its place.
        var result = await _open.Peek().Result;
        _weight -= _open.Dequeue().Weight;
        await Deliver(result);
    }

    private async ValueTask Deliver(T result)
    {
        try
        {
            await take(result);
        }
        catch (Exception problem)
        {
            _failure = ExceptionDispatchInfo.Capture(problem);
            throw;
        }
    }
}
