using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace KvStore.Redis.Commands.Streams;

/// <summary>The ID of a stream entry: a time in Unix milliseconds and a sequence number, ordered in that way.</summary>
internal readonly record struct StreamId(ulong Milliseconds, ulong Sequence) : IComparable<StreamId>
{
    /// <summary>The length of the binary form, in bytes.</summary>
    public const int Size = 16;

    public static readonly StreamId Zero, Highest = new(ulong.MaxValue, ulong.MaxValue);

    /// <summary>The following ID, or null for <see cref="Highest"/>.</summary>
    public StreamId? Next => this == Highest ? null : Of(Number + 1);

    /// <summary>The preceding ID, or null for <see cref="Zero"/>.</summary>
    public StreamId? Previous => this == Zero ? null : Of(Number - 1);

    private UInt128 Number => new(Milliseconds, Sequence);

    public static bool operator <(StreamId a, StreamId b) => a.Number < b.Number;

    public static bool operator >(StreamId a, StreamId b) => a.Number > b.Number;

    public static bool operator <=(StreamId a, StreamId b) => a.Number <= b.Number;

    public static bool operator >=(StreamId a, StreamId b) => a.Number >= b.Number;

    public static StreamId Max(StreamId a, StreamId b) => a > b ? a : b;

    /// <summary>Reads the binary form: both numbers in big-endian order, as in Redis, so that the bytes sort as IDs do.</summary>
    public static StreamId Read(ReadOnlySpan<byte> bytes) => Of(BinaryPrimitives.ReadUInt128BigEndian(bytes));

    /// <summary>Parses <c>milliseconds[-sequence]</c>. Returns null for any other text.</summary>
    public static StreamId? Parse(ReadOnlySpan<byte> text, ulong missingSequence = 0)
    {
        const NumberStyles Styles = NumberStyles.AllowLeadingWhite | NumberStyles.AllowLeadingSign;
        const int MaxLength = 127;
        var dash = text.IndexOf((byte)'-');
        var sequence = missingSequence;
        return text.Length <= MaxLength
            && ulong.TryParse(dash < 0 ? text : text[..dash], Styles, CultureInfo.InvariantCulture, out var milliseconds)
            && (dash < 0 || ulong.TryParse(text[(dash + 1)..], Styles, CultureInfo.InvariantCulture, out sequence))
            ? new StreamId(milliseconds, sequence)
            : null;
    }

    public int CompareTo(StreamId other) => Number.CompareTo(other.Number);

    /// <summary>Returns the binary form.</summary>
    public byte[] ToBytes()
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, Number);
        return bytes;
    }

    /// <summary>Returns the form that clients see.</summary>
    public byte[] ToText() => Encoding.ASCII.GetBytes(ToString());

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Milliseconds}-{Sequence}");

    private static StreamId Of(UInt128 number) => new((ulong)(number >> 64), (ulong)(number & ulong.MaxValue));
}
