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
internal sealed class ThreadPoolQueue : IWorkQueue
{
    public static readonly ThreadPoolQueue Instance = new();

    public void Post(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    public void Defer(IThreadPoolWorkItem work) => Post(work);
}
