using KvStore.Transport.Loop;

namespace KvStore.Listeners.Tests.Requests;

/// <summary>An event loop that the test runs.</summary>
internal sealed class ManualQueue : IWorkQueue
{
    private readonly Queue<IThreadPoolWorkItem> _work = new();

    public void Post(IThreadPoolWorkItem work) => _work.Enqueue(work);

    public void Defer(IThreadPoolWorkItem work) => Post(work);

    public bool RunOne()
    {
        if (!_work.TryDequeue(out var work)) return false;
        work.Execute();
        return true;
    }

    public void RunAll()
    {
        while (_work.Count > 0) RunOne();
    }
}
