using KvStore.Storage.Format;

namespace KvStore.Storage.Commits;

/// <summary>
/// The threads that wait for another thread's sync. Each waits on its own object, so a sync wakes only the writers that it
/// covered, plus one to run the next sync. Used under the store's gate, except where noted.
/// </summary>
internal sealed class WaitingWriters(StoreContext context)
{
    [ThreadStatic]
    private static Waiter? _own;

    private readonly Stack<List<Waiter>> _lists = new();
    private List<Waiter> _waiting = [];

    internal bool IsEmpty => _waiting.Count == 0;

    /// <summary>Registers the calling thread as a waiter. It must then call <see cref="Await"/>, outside the gate.</summary>
    internal void Join(SequenceNumber sequence)
    {
        context.CheckGate();
        Waiter own = _own ??= new Waiter();
        own.Sequence = sequence;
        own.Called = false;
        _waiting.Add(own);
    }

    /// <summary>Blocks until the calling thread is woken. Called outside the gate.</summary>
    internal void Await()
    {
        Waiter own = _own!;
        lock (own)
        {
            while (!own.Called)
                context.Scheduler.Wait(own, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>
    /// Removes the waiters whose writes are visible, or all of them. Also removes one more, placed first, to run the next sync.
    /// </summary>
    /// <returns>The list to pass to <see cref="Call"/>, outside the gate, and then to <see cref="Recycle"/>.</returns>
    internal List<Waiter> TakeDue(ulong visible, bool all)
    {
        List<Waiter> due = _lists.TryPop(out List<Waiter>? list) ? list : [];
        List<Waiter> rest = _lists.TryPop(out list) ? list : [];
        bool led = false;
        foreach (Waiter waiter in _waiting)
        {
            if (all || waiter.Sequence.Value <= visible)
            {
                due.Add(waiter);
            }
            else if (!led)
            {
                due.Insert(0, waiter);
                led = true;
            }
            else
            {
                rest.Add(waiter);
            }
        }

        _waiting.Clear();
        _lists.Push(_waiting);
        _waiting = rest;
        return due;
    }

    internal void Call(List<Waiter> due)
    {
        foreach (Waiter waiter in due)
        {
            lock (waiter)
            {
                waiter.Called = true;
                context.Scheduler.Wake(waiter);
            }
        }
    }

    internal void Recycle(List<Waiter> due)
    {
        due.Clear();
        _lists.Push(due);
    }

    internal sealed class Waiter
    {
        internal SequenceNumber Sequence;
        internal bool Called;
    }
}
