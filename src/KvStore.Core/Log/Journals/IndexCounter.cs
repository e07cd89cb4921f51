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

    public static void Hide(RowDraft rows, byte[] key)
    {
        if (!rows.TryGet(key, out var counter)) return;
        rows.Put(HiddenKey(key), counter);
        rows.Delete(key);
    }

    private static byte[] HiddenKey(byte[] key)
    {
        var within = BucketRows.WithinBucket(key);
        return [.. key.AsSpan(..^within.Length), EmptyTagsArea, .. JournalKeys.HashOf(within)];
    }
}
