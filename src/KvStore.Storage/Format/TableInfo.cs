namespace KvStore.Storage.Format;

/// <summary>
/// The metadata of a finished table, kept in the manifest so that it is available without opening the file. Immutable, except for
/// what is cached about the file.
/// </summary>
internal sealed class TableInfo
{
    public required FileNumber Number { get; init; }

    /// <summary>Bytes of the file.</summary>
    public required long FileSize { get; init; }

    /// <summary>Internal key at or before everything in the table, range tombstones included.</summary>
    public required byte[] Smallest { get; init; }

    /// <summary>
    /// An internal key at or after everything in the table. If a range tombstone reaches furthest, this is (its end,
    /// <see cref="SequenceNumber.Max"/>, <see cref="ValueKind.RangeDelete"/>), and the end key itself is not in the table.
    /// </summary>
    public required byte[] Largest { get; init; }

    public required SequenceNumber SmallestSequence { get; init; }

    public required SequenceNumber LargestSequence { get; init; }

    /// <summary>The number of entries, including point tombstones but not range tombstones.</summary>
    public required long Entries { get; init; }

    public required long Tombstones { get; init; }

    public required long RangeTombstones { get; init; }

    /// <summary>The size of all keys and values before prefix and block compression.</summary>
    public required long RawBytes { get; init; }

    /// <summary>The size of the largest value, if this process has written the table; otherwise 0.</summary>
    internal int LargestValue;

    /// <summary>The open table. Only the table cache uses this field.</summary>
    internal object? CacheSlot;

    /// <summary>The table's range tombstones, cut into fragments at the first read that needs them.</summary>
    internal Memory.RangeTombstoneSet? RangeSet;

    /// <summary>The range tombstones as they were written or read, which replace a damaged block of them.</summary>
    internal IReadOnlyList<RangeTombstone>? KnownRanges;

    /// <summary>Whether the metadata is damaged in a way that opening the table does not detect.</summary>
    internal bool NeedsSalvage;

    /// <summary>Whether this process has written the table to remove a replaced range from another.</summary>
    internal bool IsRemainder;
}
