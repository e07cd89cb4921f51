using KvStore.Transport.Loop;

namespace KvStore.Redis.Server.Pushes;

/// <summary>
/// The unsent pushes of one connection. Any thread may add one; the connection's reply writer takes them.
/// <para>Invariants: (1) a push follows the replies to the commands that were in the pipeline when it was added, and precedes all
/// later replies, except that it does not wait for a blocked command; (2) no push is dropped while the connection stays
/// open.</para>
/// </summary>
/// <param name="limits">The connection's limits.</param>
/// <param name="queue">Runs the reply writer.</param>
/// <param name="onOverflow">Closes the connection.</param>
internal sealed class PushQueue(RespLimits limits, IWorkQueue queue, Action onOverflow)
{
    /// <summary>The memory of an entry, including the queue's spare capacity.</summary>
    private const int EntrySize = 32;

    /// <summary>An empty queue keeps at most this capacity.</summary>
    private const int IdleCapacity = 1024;

    private readonly Lock _lock = new();
    private Queue<(EncodedPush Push, long After)>? _entries;
    private long _bytes, _commands, _lastAfter;
    private bool _isClosed;

    /// <summary>Wakes the reply writer.</summary>
    public WakeSignal HasOutput { get; } = new(queue);

    /// <inheritdoc cref="RespSession.NoEvict"/>
    public bool IsEvictedLast { get; set; }

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Counts a command that enters the pipeline. Only the connection's reader calls it.</summary>
    public void OnCommand() => Volatile.Write(ref _commands, _commands + 1);

    /// <summary>Returns false if the connection is closed, or is being closed because it is too far behind.</summary>
    public bool Add(EncodedPush push)
    {
        long before, charged;
        lock (_lock)
        {
            if (_isClosed) return false;
            if (_entries is null) limits.Pushes?.Add(this);
            before = Interlocked.Add(ref _bytes, push.Size) - push.Size;
            _lastAfter = Volatile.Read(ref _commands);
            (_entries ??= new()).Enqueue((push, _lastAfter));
            charged = EntrySize + push.Hold();
        }
        limits.Pushes?.Change(charged);
        if (before + push.Size > limits.MaxPushBytes)
        {
            Overflow();
            return false;
        }
        // Behind an earlier push, the writer is either awake or waits for a reply, which wakes it.
        if (before == 0) HasOutput.Set();
        return true;
    }

    /// <summary>Whether a push is not due yet once this many replies have been written.</summary>
    public bool HasLaterThan(long replies)
    {
        lock (_lock) return _entries is { Count: > 0 } && _lastAfter > replies;
    }

    /// <summary>Moves the next pushes that are due to a list: one of any size, or several up to a total size.</summary>
    /// <param name="batch">An empty list.</param>
    /// <param name="maxBytes">The total size.</param>
    /// <param name="replies">The number of replies that have been written.</param>
    /// <param name="next">The command whose reply is next, if any.</param>
    public void Take(List<EncodedPush> batch, int maxBytes, long replies, PipelinedCommand? next)
    {
        long taken = 0, released = 0;
        lock (_lock)
        {
            if (_entries is null) return;
            // Read under the lock, so that no push that a later command has caused can be in the queue yet.
            if (next is { IsBlocked: true }) replies = long.MaxValue;
            while (_entries.TryPeek(out var entry) && entry.After <= replies
                && (taken == 0 || taken + entry.Push.Size <= maxBytes))
            {
                batch.Add(_entries.Dequeue().Push);
                taken += entry.Push.Size;
                released += EntrySize + entry.Push.Release();
            }
            Volatile.Write(ref _bytes, _bytes - taken);
            if (_entries is { Count: 0, Capacity: > IdleCapacity }) _entries.TrimExcess();
        }
        if (released > 0) limits.Pushes?.Change(-released);
    }

    /// <summary>Discards the pushes and closes the connection.</summary>
    public void Overflow()
    {
        if (Close()) onOverflow();
    }

    /// <summary>Discards the pushes, and accepts no more. Returns false if the queue was already closed.</summary>
    public bool Close()
    {
        long released;
        lock (_lock)
        {
            if (_isClosed) return false;
            _isClosed = true;
            if (_entries is null) return true;
            released = _entries.Sum(entry => EntrySize + entry.Push.Release());
            _entries = null;
            Volatile.Write(ref _bytes, 0);
        }
        limits.Pushes?.Remove(this);
        limits.Pushes?.Change(-released);
        return true;
    }
}
