using KvStore.Core;

namespace KvStore.Node.Calls;

/// <summary>
/// Counts and limits the requests that a node's coordinators have in flight. Each checks before it takes a slot, so each further
/// coordinator can exceed the limit by one. It survives their restarts: old children release their slots when they stop.
/// Thread-safe.
/// </summary>
internal sealed class RequestCapacity(int count)
{
    private int _taken;

    public int Limit => count;

    public bool IsFull => Volatile.Read(ref _taken) >= count;

    public void Take() => Interlocked.Increment(ref _taken);

    public void Release(int slots = 1) => Invariant.Check(Interlocked.Add(ref _taken, -slots) >= 0);
}
