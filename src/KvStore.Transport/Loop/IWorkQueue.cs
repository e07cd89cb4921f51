namespace KvStore.Transport.Loop;

/// <summary>Runs short work items on other threads, or later on the calling one. Thread-safe.</summary>
internal interface IWorkQueue
{
    /// <summary>Queues an item behind those that are ready to run.</summary>
    void Post(IThreadPoolWorkItem work);

    /// <summary>Queues an item that ends a batch. It runs as late as the queue allows, so that the batch can grow.</summary>
    void Defer(IThreadPoolWorkItem work);
}

/// <summary>The work queue of a process without an <see cref="EventLoop"/>.</summary>
/// <param name="onFailure">Is given an item that has thrown. If null, the exception ends the process.</param>
internal sealed class ThreadPoolQueue(Action<IThreadPoolWorkItem, Exception>? onFailure = null) : IWorkQueue
{
    public static readonly ThreadPoolQueue Instance = new();

    public void Post(IThreadPoolWorkItem work) =>
        ThreadPool.UnsafeQueueUserWorkItem(onFailure is null ? work : new Guarded(work, onFailure), preferLocal: false);

    public void Defer(IThreadPoolWorkItem work) => Post(work);

    private sealed class Guarded(IThreadPoolWorkItem work, Action<IThreadPoolWorkItem, Exception> onFailure) : IThreadPoolWorkItem
    {
        public void Execute()
        {
            try
            {
                work.Execute();
            }
            catch (Exception failure)
            {
                onFailure(work, failure);
            }
        }
    }
}
