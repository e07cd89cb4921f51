using KvStore.Core.Rows;

namespace KvStore.Core.Journals;

/// <summary>
/// Finds the last offset of an index. A tag may name a person, so one without entries keeps its counter under a hash. Its offsets
/// still continue, because readers have saved them.
/// </summary>
internal static class IndexCounter
{
    /// <summary>One of the areas of <see cref="BucketRows"/>.</summary>
    private const byte EmptyTagsArea = 0x09;

    /// <summary>Reads any row, and also finds a hidden counter under its original key.</summary>
    public static bool TryGet(IRowReader rows, byte[] key, out ReadOnlyMemory<byte> value) =>
        rows.TryGet(key, out value) || (IsOfTag(key) && rows.TryGet(HiddenKey(key), out value));

    /// <summary>Whether a row key is that of a tag's counter.</summary>
    public static bool IsOfTag(byte[] key) =>
        BucketRows.WithinBucket(key) is [BucketRows.SortedArea, var high, var low, .. var index, JournalKeys.CounterArea]
        && index.Length == (high << 8) + low && index.StartsWith(JournalKeys.TagPrefix);

    /// <summary>
    /// Hides the counter of a tag without entries. It looks only above the offset at which the tag was last empty, because a scan
    /// is slowed by every deleted row that it passes.
    /// </summary>
    public static void HideIfEmpty(RowDraft rows, byte[] prefix)
    {
        byte[] key = [.. prefix, .. JournalKeys.Counter];
        if (!rows.TryGet(key, out var counter)) return;
        var emptyAt = rows.TryGet(HiddenKey(key), out var earlier) ? JournalKeys.ReadCounter(earlier) : 0;
        var since = new RowRange([.. prefix, .. JournalKeys.Chunk(emptyAt)], [.. prefix, JournalKeys.ChunkArea + 1]);
        if (rows.Scan(since, descending: true).Any()) return;
        rows.Put(HiddenKey(key), counter);
        rows.Delete(key);
    }

    /// <summary>Undoes <see cref="HideIfEmpty"/> for an import, whose entries may lie below the counter.</summary>
    public static void Reveal(RowDraft rows, byte[] key)
    {
        if (!IsOfTag(key) || rows.TryGet(key, out _) || !rows.TryGet(HiddenKey(key), out var counter)) return;
        rows.Put(key, counter);
        rows.Delete(HiddenKey(key));
    }

    private static byte[] HiddenKey(byte[] key)
    {
        var within = BucketRows.WithinBucket(key);
        return [.. key.AsSpan(..^within.Length), EmptyTagsArea, .. JournalKeys.HashOf(within)];
    }
}
