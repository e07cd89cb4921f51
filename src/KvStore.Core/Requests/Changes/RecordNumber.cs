using KvStore.Core.Binary;

namespace KvStore.Core.Changes;

/// <summary>
/// The number of a record in a node's change list. A crash can lose records that a reader has seen, so each start of the node
/// continues above all numbers of the earlier ones. The default precedes every record.
/// </summary>
/// <param name="Start">The node's start number.</param>
/// <param name="Counter">Counts the records of all buckets since that start.</param>
internal readonly record struct RecordNumber(uint Start, ulong Counter) : IComparable<RecordNumber>
{
    public static RecordNumber Read(ref FieldReader reader) => new((uint)reader.Count(uint.MaxValue), reader.Number());

    public static bool operator <(RecordNumber a, RecordNumber b) => a.CompareTo(b) < 0;

    public static bool operator >(RecordNumber a, RecordNumber b) => a.CompareTo(b) > 0;

    public static bool operator <=(RecordNumber a, RecordNumber b) => a.CompareTo(b) <= 0;

    public static bool operator >=(RecordNumber a, RecordNumber b) => a.CompareTo(b) >= 0;

    public int CompareTo(RecordNumber other) => (Start, Counter).CompareTo((other.Start, other.Counter));

    public void Write(FieldBuffer fields)
    {
        fields.Number(Start);
        fields.Number(Counter);
    }
}
