namespace KvStore.Storage.Compactions;

/// <summary>A range of keys in which scans have stepped over deleted or overwritten entries. Not thread-safe.</summary>
internal sealed class DeadRange(ReadOnlySpan<byte> key)
{
    internal byte[] First { get; private set; } = key.ToArray();

    internal byte[] Last { get; private set; } = key.ToArray();

    /// <summary>The number of steps. An entry counts once for each scan.</summary>
    internal long Steps { get; private set; }

    internal void Add(ReadOnlySpan<byte> key, long steps)
    {
        if (key.SequenceCompareTo(First) < 0)
            First = key.ToArray();
        if (key.SequenceCompareTo(Last) > 0)
            Last = key.ToArray();
        Steps += steps;
    }

    internal void Add(DeadRange other)
    {
        Add(other.First, other.Steps);
        Add(other.Last, steps: 0);
    }

    internal bool Overlaps(DeadRange other) =>
        First.AsSpan().SequenceCompareTo(other.Last) <= 0 && other.First.AsSpan().SequenceCompareTo(Last) <= 0;
}
