using System.Threading.Tasks.Sources;

namespace KvStore.Transport.Loop;

/// <summary>
/// One direction of a <see cref="LoopStream"/>: whether the socket may be ready, and the one operation that waits for it. It is
/// reused for each operation, whose continuation runs on the loop.
/// <para>Invariant: the state is cleared before each attempt, so an event that arrives during the attempt is not lost.</para>
/// </summary>
internal abstract class LoopOperation(EventLoop loop, Stage stage) : IValueTaskSource<int>, IValueTaskSource, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<int> _completion;
    private CancellationToken _cancelled;
    private CancellationTokenRegistration _registration;
    private State _state = State.Ready;

    private enum State
    {
        NotReady,
        Ready,
        Waiting,
    }

    /// <summary>Reports that an attempt may now succeed or fail. Thread-safe.</summary>
    public void Signal()
    {
        if (Interlocked.Exchange(ref _state, State.Ready) == State.Waiting) loop.Post(this);
    }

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
            AwaitSignal();
            return;
        }
        _registration.Unregister();
        _completion.SetResult(result.Value);
    }

    /// <summary>Makes a non-blocking system call. Returns null if the operation must wait for the socket.</summary>
    protected abstract int? Transfer();

    protected int? Attempt()
    {
        Interlocked.Exchange(ref _state, State.NotReady);
        if (_cancelled.IsCancellationRequested)
        {
            // The cleared signal may also have stood for data, which the next operation must find.
            Signal();
            throw new OperationCanceledException(_cancelled);
        }
        StageMeter.CountSystemCall();
        return Transfer();
    }

    /// <summary>Sets the cancellation token of the next operation.</summary>
    protected void Use(CancellationToken cancelled) => _cancelled = cancelled;

    /// <summary>Continues the operation on the loop, once the socket is ready. Returns the token of its value task.</summary>
    protected short Suspend()
    {
        _completion.Reset();
        var version = _completion.Version;
        _registration = _cancelled.UnsafeRegister(static operation => ((LoopOperation)operation!).Signal(), this);
        AwaitSignal();
        return version;
    }

    private void AwaitSignal()
    {
        if (Interlocked.CompareExchange(ref _state, State.Waiting, State.NotReady) != State.NotReady) loop.Post(this);
    }
}
