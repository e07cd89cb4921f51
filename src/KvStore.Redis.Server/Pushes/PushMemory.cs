using System.Collections.Concurrent;
using KvStore.Node.Memory;

namespace KvStore.Redis.Server.Pushes;

/// <summary>
/// The memory of the unsent pushes of all connections, which is part of the node's <see cref="RequestMemory"/>. A message that
/// several connections hold counts once. Thread-safe.
/// <para>Invariant: pushes cannot wait for memory, so beyond <see cref="Limit"/> the connections that are furthest behind are
/// closed.</para>
/// </summary>
internal sealed class PushMemory(RequestMemory memory)
{
    /// <summary>The node's memory has one lock, so it is updated in steps of this size.</summary>
    private const int Step = 64 * 1024;

    private readonly RequestMemory.Share _share = memory.Open();
    private readonly ConcurrentDictionary<PushQueue, bool> _queues = new();
    private readonly Lock _lock = new();
    private long _held, _charged;
    private int _isEvicting;

    /// <summary>Half of the requests' memory, so that requests always proceed.</summary>
    public long Limit { get; } = memory.Limit / 2;

    public long Held => Volatile.Read(ref _held);

    public void Add(PushQueue queue) => _queues[queue] = true;

    public void Remove(PushQueue queue) => _queues.TryRemove(queue, out _);

    /// <summary>REQUIRES: the caller holds no queue's lock.</summary>
    public void Change(long by)
    {
        var held = Interlocked.Add(ref _held, by);
        var charged = Volatile.Read(ref _charged);
        if (by > 0 && held > Limit) Evict();
        if (Math.Abs(held - charged) < Step && (held > 0 || charged == 0)) return;
        lock (_lock)
        {
            held = Held;
            _share.Change(held - _charged);
            Volatile.Write(ref _charged, held);
        }
    }

    private void Evict()
    {
        if (Interlocked.Exchange(ref _isEvicting, 1) == 1) return;
        var behind = _queues.Keys.Where(queue => queue.Bytes > 0);
        foreach (var queue in behind.OrderBy(queue => queue.IsEvictedLast).ThenByDescending(queue => queue.Bytes))
        {
            if (Held <= Limit) break;
            queue.Overflow();
        }
        Volatile.Write(ref _isEvicting, 0);
    }
}
