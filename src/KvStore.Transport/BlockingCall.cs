using System.Threading.Channels;

namespace KvStore.Transport;

/// <summary>
/// Runs an asynchronous call on the thread that waits for it. Its continuations would otherwise need a thread of the pool, and
/// all of those may be blocked in such calls. Thread-safe.
/// </summary>
internal sealed class BlockingCall : SynchronizationContext
{
    private readonly Channel<(SendOrPostCallback Callback, object? State)> _continuations =
        Channel.CreateUnbounded<(SendOrPostCallback, object?)>(new() { AllowSynchronousContinuations = true });

    private BlockingCall()
    {
    }

    /// <summary>Returns the call's task when it has ended.</summary>
    /// <param name="call">It must end when its token is canceled.</param>
    /// <param name="patience">The longest wait for a continuation, after which the token is canceled. The call's own timers
    /// cannot end it, because they need the pool too.</param>
    public static TTask Run<TTask>(Func<CancellationToken, TTask> call, TimeSpan patience)
        where TTask : Task
    {
        var callers = Current;
        var context = new BlockingCall();
        using var timeout = new CancellationTokenSource();
        SetSynchronizationContext(context);
        try
        {
            var task = call(timeout.Token);
            while (!task.IsCompleted)
            {
                var hasRun = context.RunNext(task, patience);
                if (!hasRun) timeout.Cancel();
            }
            return task;
        }
        finally
        {
            SetSynchronizationContext(callers);
            context.Close();
        }
    }

    /// <summary>Work that has outlived the call continues on the pool.</summary>
    public override void Post(SendOrPostCallback d, object? state)
    {
        var isQueued = _continuations.Writer.TryWrite((d, state));
        if (!isQueued) base.Post(d, state);
    }

    /// <summary>Returns false after a timeout. Waiting for tasks lets the pool add a thread, if the call needs one.</summary>
    private bool RunNext(Task call, TimeSpan patience)
    {
        var hasWork = Task.WaitAny([_continuations.Reader.WaitToReadAsync().AsTask(), call], patience) >= 0;
        if (_continuations.Reader.TryRead(out var next)) next.Callback(next.State);
        return hasWork;
    }

    private void Close()
    {
        _continuations.Writer.Complete();
        while (_continuations.Reader.TryRead(out var left)) base.Post(left.Callback, left.State);
    }
}
