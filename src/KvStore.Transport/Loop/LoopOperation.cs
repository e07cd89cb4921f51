using System.Threading.Tasks.Sources;

namespace KvStore.Transport.Loop;

/// <summary>
/// An asynchronous read or write of a <see cref="LoopStream"/>. It is reused for each operation, whose continuation runs on the
/// loop.
/// </summary>
internal abstract class LoopOperation(Readiness ready, Stage stage) : IValueTaskSource<int>, IValueTaskSource, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<int> _completion;
    private CancellationToken _cancelled;
    private CancellationTokenRegistration _registration;

    protected Readiness Ready => ready;

    public int GetResult(short token) => _completion.GetResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _completion.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);

    void IValueTaskSource.GetResult(short token) => _completion.GetResult(token);

    void IThreadPoolWorkItem.Execute()
    {
        StageMeter.Enter(stage);
        int? result;
        try
        {
            result = Attempt();
        }
        catch (Exception problem)
        {
            // Whatever has failed, the connection that awaits the operation must learn of it, and close.
            _registration.Unregister();
            _completion.SetException(problem);
            return;
        }
        if (result is null)
        {
            ready.Await(this);
            return;
        }
        _registration.Unregister();
        _completion.SetResult(result.Value);
    }

    /// <summary>Clears the readiness, and makes a system call. Returns null if it must wait for the socket.</summary>
    protected abstract int? Transfer();

    protected int? Attempt()
    {
        _cancelled.ThrowIfCancellationRequested();
        var result = Transfer();

        // The transfer may have cleared the signal of a cancellation.
        if (result is null) _cancelled.ThrowIfCancellationRequested();
        return result;
    }

    /// <summary>Sets the cancellation token of the next operation.</summary>
    protected void Use(CancellationToken cancelled) => _cancelled = cancelled;

    /// <summary>Continues the operation on the loop, once the socket is ready. Returns the token of its value task.</summary>
    protected short Suspend()
    {
        _completion.Reset();
        var version = _completion.Version;
        _registration = _cancelled.UnsafeRegister(static ready => ((Readiness)ready!).Signal(), ready);
        ready.Await(this);
        return version;
    }
}
