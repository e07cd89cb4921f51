using KvStore.Core;

namespace KvStore.Node.Calls;

/// <summary>
/// Counts and limits the requests that a coordinator has in flight. Only the coordinator takes slots; any thread may release one.
/// It survives a restart of the coordinator, whose old children release their slots when they stop.
/// </summary>
internal sealed class RequestCapacity(int count)
{
    private int _taken;

    public int Limit => count;

    public bool IsFull => Volatile.Read(ref _taken) >= count;

    public void Take() => Interlocked.Increment(ref _taken);

    public void Release() => Invariant.Check(Interlocked.Decrement(ref _taken) >= 0);
}
