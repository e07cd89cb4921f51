namespace KvStore.Transport.Loop;

/// <summary>
/// Whether one direction of a socket may be ready, and the one work item that waits for it.
/// <para>Invariant: it is cleared before each system call, so an event that arrives during the call is not lost.</para>
/// </summary>
internal sealed class Readiness(EventLoop loop)
{
    private IThreadPoolWorkItem? _waiter;
    private State _state = State.Ready;

    private enum State
    {
        NotReady,
        Ready,
        Waiting,
    }

    /// <summary>Reports that a system call may now succeed or fail. Thread-safe.</summary>
    public void Signal()
    {
        if (Interlocked.Exchange(ref _state, State.Ready) == State.Waiting) loop.Post(_waiter!);
    }

    public void Clear() => Interlocked.Exchange(ref _state, State.NotReady);

    /// <summary>Posts the item to the loop once there has been a signal since <see cref="Clear"/>.</summary>
    public void Await(IThreadPoolWorkItem waiter)
    {
        _waiter = waiter;
        if (Interlocked.CompareExchange(ref _state, State.Waiting, State.NotReady) != State.NotReady) loop.Post(waiter);
    }
}
