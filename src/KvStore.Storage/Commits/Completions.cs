using KvStore.Storage.Format;

namespace KvStore.Storage.Commits;

/// <summary>
/// The callbacks of asynchronous writes that wait for a sync. Used under the store's gate, but callbacks run outside it.
/// <para>Invariants:
/// 1. Each callback is invoked once, in write order, by one thread at a time.
/// 2. A wait allocates nothing once the queues have grown to the number of concurrent writes.</para>
/// <para>Only the order is asserted. <c>NeverBlockingSpec</c> checks the rest.</para>
/// </summary>
internal sealed class Completions(StoreContext context)
{
    private readonly Queue<(SequenceNumber Sequence, Action<WriteCompletion> Callback)> _waiting = new();
    private readonly Queue<(WriteCompletion Completion, Action<WriteCompletion> Callback)> _due = new();
    private SequenceNumber _newest;
    private bool _calling;

    internal bool AnyWaiting => _waiting.Count > 0;

    internal bool AnyDue => _due.Count > 0;

    /// <summary>
    /// Whether no callback is waiting, due or running, so that a write may complete inline without overtaking an earlier one.
    /// </summary>
    internal bool IsIdle => _waiting.Count == 0 && _due.Count == 0 && !_calling;

    internal void Add(SequenceNumber sequence, Action<WriteCompletion> callback)
    {
        context.Health.Check(sequence > _newest, "Callbacks are added in write order, one for each write.");
        _newest = sequence;
        _waiting.Enqueue((sequence, callback));
    }

    /// <summary>Marks the callbacks of writes up to this visible sequence number as due.</summary>
    internal void Reached(ulong visible)
    {
        while (_waiting.TryPeek(out var first) && first.Sequence.Value <= visible)
        {
            _waiting.Dequeue();
            _due.Enqueue((new WriteCompletion(first.Sequence, null), first.Callback));
        }
    }

    internal void FailAll(Exception cause)
    {
        while (_waiting.TryDequeue(out var waiter))
            _due.Enqueue((new WriteCompletion(waiter.Sequence, cause), waiter.Callback));
    }

    /// <summary>
    /// Invokes the due callbacks without holding the gate. If another thread is already doing so, that thread invokes them all.
    /// </summary>
    internal void CallDue()
    {
        lock (context.Gate)
        {
            if (_calling)
                return;
            _calling = true;
        }

        while (true)
        {
            (WriteCompletion Completion, Action<WriteCompletion> Callback) next;
            lock (context.Gate)
            {
                if (!_due.TryDequeue(out next))
                {
                    _calling = false;
                    context.Scheduler.Wake(context.Gate);
                    return;
                }
            }

            try
            {
                next.Callback(next.Completion);
            }
            catch (InvariantViolationException bug)
            {
                // A callback may use the store. The other callbacks are still due, and closing waits for them.
                context.Health.Fail(bug);
            }
        }
    }

    /// <summary>Returns when every callback that is due has returned.</summary>
    internal void CallAll()
    {
        CallDue();
        lock (context.Gate)
        {
            while (_calling)
                context.Scheduler.Wait(context.Gate, Timeout.InfiniteTimeSpan);
        }
    }
}
