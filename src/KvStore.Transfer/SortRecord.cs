namespace KvStore.Transfer;

/// <summary>A record of a <see cref="RecordFile"/> or a <see cref="RecordSorter"/>, ordered by the bytes of its key.</summary>
internal readonly record struct SortRecord(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value) : IComparable<SortRecord>
{
    public int CompareTo(SortRecord other) => Key.Span.SequenceCompareTo(other.Key.Span);
}
