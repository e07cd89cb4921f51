using Akka.Actor;

namespace KvStore.Client.Connection;

/// <summary>
/// Receives the one reply of the client's actor to a message. Unlike <c>Ask</c>, it takes its timer from a provider, and can
/// outlast a pause of the process. Thread-safe.
/// </summary>
internal sealed class AwaitedReply<T> : MinimalActorRef
{
    private readonly TaskCompletionSource<T> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IActorRef _actor;
    private readonly CancellationTokenRegistration _canceling;
    private readonly ITimer _timer;
    private CancellationTokenRegistration _stopping;
    private int _graceSeconds;

    /// <param name="actor">The actor that will reply.</param>
    /// <param name="timers">Provides the timer.</param>
    /// <param name="timeout">The time after which the grace period begins.</param>
    /// <param name="graceSeconds">The further wait. It is counted in timer ticks, so any pause uses up only one.</param>
    /// <param name="cancelled">Ends the wait.</param>
    public AwaitedReply(IActorRef actor, TimeProvider timers, TimeSpan timeout, int graceSeconds, CancellationToken cancelled)
    {
        (_actor, _graceSeconds) = (actor, graceSeconds);
        _canceling = cancelled.UnsafeRegister(
            static (reply, token) => ((TaskCompletionSource<T>)reply!).TrySetCanceled(token), _reply);
        // Started only when the field is set, because the callback reads it.
        _timer = timers.CreateTimer(
            static self => ((AwaitedReply<T>)self!).OnTick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(timeout, TimeSpan.FromSeconds(1));
    }

    /// <summary>Fails with <see cref="AskTimeoutException"/> if no reply arrives in time.</summary>
    public Task<T> Task => _reply.Task;

    public override ActorPath Path => _actor.Path / "reply";

    public override IActorRefProvider Provider => ((IInternalActorRef)_actor).Provider;

    /// <summary>Fails the wait if the actor stops without a reply. Call it before the message is sent.</summary>
    public void FailWhen(CancellationToken stopped) => _stopping = stopped.UnsafeRegister(
        static reply => ((TaskCompletionSource<T>)reply!).TrySetException(new ObjectDisposedException(nameof(KvClient))), _reply);

    protected override void TellInternal(object message, IActorRef? sender)
    {
        _timer.Dispose();
        _canceling.Unregister();
        _stopping.Unregister();
        if (message is Status.Failure failure) _reply.TrySetException(failure.Cause);
        else _reply.TrySetResult((T)message);
    }

    private void OnTick()
    {
        if (Interlocked.Decrement(ref _graceSeconds) < 0)
            TellInternal(new Status.Failure(new AskTimeoutException("No reply arrived in time.")), sender: null);
    }
}
