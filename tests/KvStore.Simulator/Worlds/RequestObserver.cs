namespace KvStore.Simulator.Worlds;

/// <summary>
/// Tells a scenario when its clients have requests in flight. An observer follows the asynchronous flow of the work that it was
/// installed for, so clients that are shared between workloads need not know whom they work for.
/// </summary>
internal static class RequestObserver
{
    private static readonly AsyncLocal<Func<IDisposable>?> Current = new();

    /// <summary>Runs work. Each of its requests calls <paramref name="onRequest"/>, and later disposes the result.</summary>
    public static async Task Run(Func<IDisposable> onRequest, Func<Task> work)
    {
        Current.Value = onRequest;
        await work();
    }

    /// <summary>Begins a request, which ends when the result is disposed. Returns null if nobody observes it.</summary>
    public static IDisposable? Begin() => Current.Value?.Invoke();

    /// <summary>Observes a request that has just been sent.</summary>
    public static Task<T> Observe<T>(Task<T> reply) => Begin() is { } request ? End(request, reply) : reply;

    private static async Task<T> End<T>(IDisposable request, Task<T> reply)
    {
        using (request) return await reply;
    }
}
