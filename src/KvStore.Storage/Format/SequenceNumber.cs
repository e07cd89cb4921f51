namespace KvStore.Storage.Format;

/// <summary>
/// The position of a write in a store's write order. The first write is 1, later writes are higher, and 0 precedes all writes.
/// Numbers fit in 56 bits, so that a number and its <see cref="ValueKind"/> share eight bytes (<see cref="InternalKey"/>). A read
/// at number n sees exactly the writes 1..n.
/// </summary>
public readonly record struct SequenceNumber(ulong Value) : IComparable<SequenceNumber>
{
    /// <summary>Before every write.</summary>
    internal static readonly SequenceNumber Zero = new(0);

    /// <summary>Above every write: a read at this number sees all there is.</summary>
    internal static readonly SequenceNumber Max = new((1UL << 56) - 1);

    public int CompareTo(SequenceNumber other) => Value.CompareTo(other.Value);

    public static bool operator <(SequenceNumber left, SequenceNumber right) => left.Value < right.Value;

    public static bool operator >(SequenceNumber left, SequenceNumber right) => left.Value > right.Value;

    public static bool operator <=(SequenceNumber left, SequenceNumber right) => left.Value <= right.Value;

    public static bool operator >=(SequenceNumber left, SequenceNumber right) => left.Value >= right.Value;

    public static SequenceNumber operator +(SequenceNumber left, ulong count) => new(left.Value + count);

    public static SequenceNumber Add(SequenceNumber left, ulong count) => left + count;

    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
