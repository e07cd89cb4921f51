using System.Runtime.CompilerServices;
using KvStore.Transport.Loop;

namespace KvStore.Transport.Delays;

/// <summary>Continues the method that awaits it on a work queue, so that a reader does not hold the clock's thread.</summary>
internal sealed class WorkQueueSwitch(IWorkQueue work) : INotifyCompletion, IThreadPoolWorkItem
{
    private Action? _continuation;

    public bool IsCompleted { get; private set; }

    public WorkQueueSwitch GetAwaiter() => this;

    public void GetResult() => IsCompleted = true;

    public void OnCompleted(Action continuation)
    {
        _continuation = continuation;
        work.Post(this);
    }

    void IThreadPoolWorkItem.Execute() => _continuation!();
}
