using KvStore.Core.Causality;

namespace KvStore.Core.AntiEntropy;

/// <summary>
/// Limits the states in one exchange message, because a link drops messages that are larger than its queue.
/// </summary>
internal static class StateBatchLimit
{
    /// <summary>As many as fit into a message of the usual size. A larger message has no more time for their cells.</summary>
    public const int MaxLargeObjects = 32;

    /// <summary>
    /// The digest of a large object is small, but its receiver fetches the cells before it continues. Thousands in one message
    /// would outlast the exchange's timeout.
    /// </summary>
    private const int LargeObjectCharge = 32 << 10;

    /// <summary>
    /// Returns the number of leading states that fit into <c>bytes</c>. The first state always fits, and empty states take no
    /// space.
    /// </summary>
    public static int CountThatFit(IEnumerable<KeyState> states, long bytes)
    {
        var count = 0;
        var size = 0L;
        var largeObjects = 0;
        foreach (var state in states)
        {
            size += SizeOf(state);
            if (state.Set.Cells.IsLarge)
                largeObjects++;
            var isFull = size > bytes || largeObjects > MaxLargeObjects;
            if (count > 0 && isFull)
                break;
            count++;
        }

        return count;
    }

    /// <summary>Returns the approximate encoded size in bytes, and more for a large object; 0 for an empty state.</summary>
    public static long SizeOf(KeyState state)
    {
        if (state.Set.IsEmpty)
            return 0;
        var encoded = state.Key.Key.Length + SiblingSetCodec.MaxSize(state.Set);
        return state.Set.Cells.IsLarge ? encoded + LargeObjectCharge : encoded;
    }
}
