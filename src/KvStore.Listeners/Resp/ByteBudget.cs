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
        lock (_lock)
        {
            if (TryTake(bytes, most)) return ValueTask.CompletedTask;
            _wanted = (bytes, most);
            _waiting = new Waiter();
            return new ValueTask(_waiting.Task.WaitAsync(closed));
        }
    }

    /// <summary>Adjusts the total when a reservation turns out to be larger or smaller.</summary>
    public void Change(long by)
    {
        lock (_lock)
        {
            _held += by;
            if (_waiting is null || !TryTake(_wanted.Bytes, _wanted.Most)) return;
            queue.Defer(_waiting);
            _waiting = null;
        }
    }

    private bool TryTake(long bytes, long most)
    {
        if (_held > 0 && _held + bytes > most) return false;
        _held += bytes;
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
