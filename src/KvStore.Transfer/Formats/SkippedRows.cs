namespace KvStore.Transfer.Formats;

/// <summary>Keeps a skipped row from leaving a key without some of its members or siblings.</summary>
internal static class SkippedRows
{
    private const string Incomplete = "A skipped row next to it may be one of its rows.";

    /// <summary>Marks the keys of several rows that an unreadable row may belong to as refused.</summary>
    /// <param name="rows">The rows of a file, with null for each unreadable one.</param>
    public static IEnumerable<FileRow> RefuseNeighbors(IEnumerable<FileRow?> rows)
    {
        FileRow? held = null;
        var isAfterGap = false;
        foreach (var row in rows)
        {
            if (row is null)
            {
                isAfterGap = true;
                if (held is { Sibling: > 0 }) held = held with { Refusal = Incomplete };
                continue;
            }
            if (held is not null) yield return held;
            var isSameKey = held is not null && (held.Bucket, held.Key) == (row.Bucket, row.Key);
            held = isAfterGap && row.Sibling > 1 ? row with { Refusal = Incomplete, Sibling = isSameKey ? row.Sibling : 1 } : row;
            isAfterGap = false;
        }
        if (held is not null) yield return held;
    }
}
