using Akka.Actor;

namespace KvStore.Client.Connection;

/// <summary>
/// A question to the client's actor, with the task of its reply. Unlike <c>Ask</c>, it takes its timer from a provider, and can
/// outlast a pause of the process. Thread-safe.
/// </summary>
internal sealed class AwaitedReply<T> : IQuestion
{
    private readonly TaskCompletionSource<T> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenRegistration _canceling;
    private readonly ITimer _timer;
    private CancellationTokenRegistration _stopping;
    private int _graceSeconds;

    /// <param name="subject">What is asked.</param>
    /// <param name="timers">Provides the timer.</param>
    /// <param name="timeout">The time after which the grace period begins.</param>
    /// <param name="graceSeconds">The further wait. It is counted in timer ticks, so any pause uses up only one.</param>
    /// <param name="cancelled">Ends the wait.</param>
    public AwaitedReply(object subject, TimeProvider timers, TimeSpan timeout, int graceSeconds, CancellationToken cancelled)
    {
        Subject = subject;
        _graceSeconds = graceSeconds;
        _canceling = cancelled.UnsafeRegister(
            static (reply, token) => ((TaskCompletionSource<T>)reply!).TrySetCanceled(token), _reply);
        // Started only when the field is set, because the callback reads it.
        _timer = timers.CreateTimer(
            static self => ((AwaitedReply<T>)self!).OnTick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(timeout, TimeSpan.FromSeconds(1));
    }

    /// <summary>Fails with <see cref="AskTimeoutException"/> if no reply arrives in time.</summary>
    public Task<T> Task => _reply.Task;

    public object Subject { get; }

    /// <summary>Fails the wait if the actor stops without a reply. Call it before the message is sent.</summary>
    public void FailWhen(CancellationToken stopped) => _stopping = stopped.UnsafeRegister(
        static reply => ((TaskCompletionSource<T>)reply!).TrySetException(new ObjectDisposedException(nameof(KvClient))), _reply);

    public void Answer(object result)
    {
        StopWaiting();
        _reply.TrySetResult((T)result);
    }

    public void Fail(Exception cause)
    {
        StopWaiting();
        _reply.TrySetException(cause);
    }

    private void StopWaiting()
    {
        _timer.Dispose();
        _canceling.Unregister();
        _stopping.Unregister();
    }

    private void OnTick()
    {
        var secondsLeft = Interlocked.Decrement(ref _graceSeconds);
        if (secondsLeft < 0) Fail(new AskTimeoutException("No reply arrived in time."));
    }
}
