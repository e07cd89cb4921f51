namespace KvStore.Transport.Loop;

/// <summary>The work queue of a process without an <see cref="EventLoop"/>.</summary>
internal sealed class ThreadPoolQueue : IWorkQueue
{
    public static readonly ThreadPoolQueue Instance = new();

    public void Post(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    public void Defer(IThreadPoolWorkItem work) => Post(work);
}
