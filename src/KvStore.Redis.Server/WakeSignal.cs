using System.Threading.Tasks.Sources;
using KvStore.Transport.Loop;

namespace KvStore.Redis.Server;

/// <summary>
/// An auto-reset event for one asynchronous waiter, which allocates nothing. The waiter resumes as deferred work, so it handles
/// all that has happened meanwhile at once. Any thread may set it.
/// </summary>
internal sealed class WakeSignal(IWorkQueue queue) : IValueTaskSource, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<bool> _completion;
    private State _state;

    private enum State
    {
        Clear,
        Set,
        Waiting,
    }

    public void Set()
    {
        if (Interlocked.Exchange(ref _state, State.Set) == State.Waiting) queue.Defer(this);
    }

    /// <summary>Completes once the signal has been set since the previous wait ended.</summary>
    public ValueTask Wait()
    {
        _completion.Reset();
        var waiting = new ValueTask(this, _completion.Version);
        if (Interlocked.CompareExchange(ref _state, State.Waiting, State.Clear) == State.Clear) return waiting;
        Interlocked.Exchange(ref _state, State.Clear);
        return default;
    }

    void IThreadPoolWorkItem.Execute()
    {
        StageMeter.Enter(Stage.Port);
        Interlocked.Exchange(ref _state, State.Clear);
        _completion.SetResult(true);
    }

    void IValueTaskSource.GetResult(short token) => _completion.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);
}
