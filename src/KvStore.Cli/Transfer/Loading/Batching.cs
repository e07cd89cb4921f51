namespace KvStore.Cli.Transfer.Journals;

/// <summary>Groups consecutive items up to a cost.</summary>
internal static class Batching
{
    /// <summary>Only a batch of one item exceeds the limit.</summary>
    public static IEnumerable<List<T>> Batches<T>(this IEnumerable<T> items, Func<T, long> costOf, long limit)
    {
        var batch = new List<T>();
        var total = 0L;
        foreach (var item in items)
        {
            var cost = costOf(item);
            if (batch.Count > 0 && total + cost > limit)
            {
                yield return batch;
                batch = [];
                total = 0;
            }
            batch.Add(item);
            total += cost;
        }
        if (batch.Count > 0) yield return batch;
    }
}
