namespace KvStore.Backups.Restore;

/// <summary>Reads a sequence one chunk ahead on another thread, so that a backup's copies are decompressed in parallel.</summary>
internal static class ReadAhead
{
#pragma warning disable RS0030 // A simulation reads inline.
    /// <param name="nextChunk">Returns an empty list at the end. No call overlaps another, or outlives the sequence.</param>
    /// <param name="isInline">Whether to read on the caller's thread instead.</param>
    public static IEnumerable<T> Of<T>(Func<List<T>> nextChunk, bool isInline = false)
    {
        for (var chunk = nextChunk(); chunk.Count > 0;)
        {
            var next = isInline ? Task.FromResult(nextChunk()) : Task.Run(nextChunk);
            try
            {
                foreach (var item in chunk) yield return item;
            }
            finally
            {
                ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
            }
            chunk = next.GetAwaiter().GetResult();
        }
    }
#pragma warning restore RS0030
}
