namespace KvStore.Storage.Format;

/// <summary>The user keys from <paramref name="Begin"/> (inclusive) to <paramref name="End"/> (exclusive).</summary>
internal readonly record struct UserKeyRange(byte[] Begin, byte[] End)
{
    /// <summary>An internal key before all entries of the range.</summary>
    internal byte[] SeekKey => InternalKey.ToArray(Begin, SequenceNumber.Max, ValueKind.Lookup);

    /// <summary>Whether everything in a table is before a key. The end of a range tombstone is not in its table.</summary>
    internal static bool EndsBefore(TableInfo table, ReadOnlySpan<byte> key)
    {
        int order = InternalKey.UserKey(table.Largest).SequenceCompareTo(key);
        return order < 0 || (order == 0 && InternalKey.Kind(table.Largest) == ValueKind.RangeDelete);
    }

    internal bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Begin) >= 0 && key.SequenceCompareTo(End) < 0;

    internal bool Contains(TableInfo table) =>
        InternalKey.UserKey(table.Smallest).SequenceCompareTo(Begin) >= 0 && EndsBefore(table, End);

    /// <summary>Whether the bounds of a table reach into the range. The table need not have anything in it.</summary>
    internal bool Intersects(TableInfo table) =>
        InternalKey.UserKey(table.Smallest).SequenceCompareTo(End) < 0 && !EndsBefore(table, Begin);

    internal bool Intersects(byte[] begin, byte[] end) =>
        ByteOrder.Instance.Compare(begin, End) < 0 && ByteOrder.Instance.Compare(end, Begin) > 0;

    /// <summary>Returns the parts of range tombstones that are within the range.</summary>
    internal IEnumerable<RangeTombstone> Inside(IEnumerable<RangeTombstone> tombstones)
    {
        foreach (RangeTombstone tombstone in tombstones)
        {
            if (Intersects(tombstone.Begin, tombstone.End))
                yield return tombstone with { Begin = Later(tombstone.Begin, Begin), End = Earlier(tombstone.End, End) };
        }
    }

    /// <summary>Returns the parts of range tombstones that are outside the range.</summary>
    internal IEnumerable<RangeTombstone> Outside(IEnumerable<RangeTombstone> tombstones)
    {
        foreach (RangeTombstone tombstone in tombstones)
        {
            if (ByteOrder.Instance.Compare(tombstone.Begin, Begin) < 0)
                yield return tombstone with { End = Earlier(tombstone.End, Begin) };
            if (ByteOrder.Instance.Compare(tombstone.End, End) > 0)
                yield return tombstone with { Begin = Later(tombstone.Begin, End) };
        }
    }

    private static byte[] Earlier(byte[] a, byte[] b) => ByteOrder.Instance.Compare(a, b) <= 0 ? a : b;

    private static byte[] Later(byte[] a, byte[] b) => ByteOrder.Instance.Compare(a, b) >= 0 ? a : b;
}
