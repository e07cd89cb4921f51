namespace KvStore.Transfer.Loading;

/// <summary>The size of a batch, or of one of its elements.</summary>
/// <param name="Count">The values, items or rows.</param>
/// <param name="Bytes">Their bytes.</param>
internal readonly record struct BatchSize(long Count = long.MaxValue, long Bytes = long.MaxValue)
{
    public static BatchSize OfOne(long bytes) => new(Count: 1, bytes);

    public BatchSize Plus(BatchSize other) => new(Count + other.Count, Bytes + other.Bytes);

    public bool Exceeds(BatchSize limit) => Count > limit.Count || Bytes > limit.Bytes;
}

/// <summary>Groups consecutive elements into batches.</summary>
internal static class Batching
{
    /// <summary>Keeps the order of the elements. Only a batch of one element exceeds the limit.</summary>
    /// <param name="elements">The elements.</param>
    /// <param name="sizeOf">Returns the size of an element.</param>
    /// <param name="limit">The largest batch.</param>
    /// <param name="mayJoin">Whether an element may join the batch that begins with another; null if any may.</param>
    public static IEnumerable<List<T>> Batches<T>(
        this IEnumerable<T> elements, Func<T, BatchSize> sizeOf, BatchSize limit, Func<T, T, bool>? mayJoin = null)
    {
        var batch = new List<T>();
        var total = default(BatchSize);
        foreach (var element in elements)
        {
            var size = sizeOf(element);
            var isForeign = batch.Count > 0 && mayJoin is not null && !mayJoin(batch[0], element);
            var overflows = batch.Count > 0 && total.Plus(size).Exceeds(limit);
            if (isForeign || overflows)
            {
                yield return batch;
                batch = [];
                total = default;
            }
            batch.Add(element);
            total = total.Plus(size);
        }
        if (batch.Count > 0) yield return batch;
    }
}
