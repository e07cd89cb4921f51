using System.Globalization;
using System.Numerics;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// The position of a scan over all keys. Keys are scanned in token order, and the position is the first 52 bits of the next
/// token. It has 52 bits so that clients that store numbers as floating point keep it exactly. Zero is the start.
/// </summary>
internal readonly record struct ScanPosition : IComparable<ScanPosition>
{
    private const int Bits = 52;
    private const int Dropped = 64 - Bits;

    public const ulong MaxValue = (1UL << Bits) - 1;

    /// <summary>Before all keys.</summary>
    public static readonly ScanPosition Start;

    /// <exception cref="ArgumentOutOfRangeException">The value is above <see cref="MaxValue"/>.</exception>
    public ScanPosition(ulong value)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value, MaxValue);
        Value = value;
    }

    /// <summary>The numeric value, used in cursors.</summary>
    public ulong Value { get; }

    /// <summary>The first token that has not been scanned.</summary>
    public Token First => new(Value << Dropped);

    public static ScanPosition Of(Token token) => new(token.Value >> Dropped);

    /// <summary>Returns the first position of a partition.</summary>
    public static ScanPosition Of(PartitionId partition, int partitionCount) =>
        new((ulong)partition.Value << (Bits - BitOperations.Log2((uint)partitionCount)));

    public int CompareTo(ScanPosition other) => Value.CompareTo(other.Value);

    public static bool operator <(ScanPosition a, ScanPosition b) => a.Value < b.Value;

    public static bool operator >(ScanPosition a, ScanPosition b) => a.Value > b.Value;

    public static bool operator <=(ScanPosition a, ScanPosition b) => a.Value <= b.Value;

    public static bool operator >=(ScanPosition a, ScanPosition b) => a.Value >= b.Value;

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}
