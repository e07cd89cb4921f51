namespace KvStore.Core.PartitionLogs;

/// <summary>Limits the fetches of all logs of a node, and so the memory of their replies. Thread-safe.</summary>
internal sealed class FetchBudget(int limit)
{
    private int _taken;

    public bool TryTake()
    {
        if (Interlocked.Increment(ref _taken) <= limit) return true;
        Release();
        return false;
    }

    public void Release() => Invariant.Check(Interlocked.Decrement(ref _taken) >= 0);
}
