using KvStore.Transport.Loop;

namespace KvStore.Listeners.Resp;

/// <summary>
/// Tracks the memory that one connection holds, and makes its reader wait at the limit.
/// <para>Owner: one connection. Its reader calls <see cref="Take"/> sequentially; any thread may call
/// <see cref="Change"/>.</para>
/// Invariants:
/// <list type="number">
/// <item>A reservation never takes the total over the caller's limit, unless it is the only one.</item>
/// <item>A waiter always proceeds once all bytes are released.</item>
/// </list>
/// </summary>
/// <param name="queue">Resumes the reader as deferred work, so that it then finds room for many commands.</param>
internal sealed class ByteBudget(IWorkQueue queue)
{
    private readonly Lock _lock = new();
    private long _held;
    private (long Bytes, long Most) _wanted;
    private Waiter? _waiting;

    /// <summary>Reserves bytes, waiting until they fit or nothing else is held.</summary>
    /// <param name="bytes">The number of bytes to reserve.</param>
    /// <param name="most">The limit on the total, including the bytes already held.</param>
    /// <param name="closed">Signals that the client has disconnected.</param>
    public ValueTask Take(long bytes, long most, CancellationToken closed)
    {
        if (TryTake(bytes, most)) return ValueTask.CompletedTask;
        lock (_lock)
        {
            var waiter = new Waiter();
            _wanted = (bytes, most);
            // Either a concurrent change sees the waiter, or this sees the change.
            Interlocked.Exchange(ref _waiting, waiter);
            if (!TryTake(bytes, most)) return new ValueTask(waiter.Task.WaitAsync(closed));
            _waiting = null;
            return ValueTask.CompletedTask;
        }
    }

    /// <summary>Adjusts the total when a reservation turns out to be larger or smaller.</summary>
    public void Change(long by)
    {
        Interlocked.Add(ref _held, by);
        if (Volatile.Read(ref _waiting) is null) return;
        lock (_lock)
        {
            if (_waiting is null || !TryTake(_wanted.Bytes, _wanted.Most)) return;
            queue.Defer(_waiting);
            _waiting = null;
        }
    }

    /// <summary>Like <see cref="Take"/>, but returns false instead of waiting.</summary>
    public bool TryTake(long bytes, long most)
    {
        var held = Volatile.Read(ref _held);
        if (held > 0 && held + bytes > most) return false;
        Interlocked.Add(ref _held, bytes);
        return true;
    }

    private sealed class Waiter : TaskCompletionSource, IThreadPoolWorkItem
    {
        public void Execute()
        {
            StageMeter.Enter(Stage.Port);
            SetResult();
        }
    }
}
