namespace KvStore.Benchmarks.Capacity;

/// <summary>Runs blocking work on dedicated threads.</summary>
internal static class Threads
{
    public static Task<T> Start<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static T[] Run<T>(int count, Func<int, T> work) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(number => Start(() => work(number)))).GetAwaiter().GetResult();
}
