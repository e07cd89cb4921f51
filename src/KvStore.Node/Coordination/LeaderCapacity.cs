namespace KvStore.Node.Coordination;

/// <summary>Counts and limits the commands that wait at the leaders of a node. Thread-safe.</summary>
internal sealed class LeaderCapacity(int count)
{
    private int _taken;

    public bool TryTake()
    {
        if (Interlocked.Increment(ref _taken) <= count) return true;
        Interlocked.Decrement(ref _taken);
        return false;
    }

    public void Release(int slots) => Interlocked.Add(ref _taken, -slots);
}
