using System.Buffers.Binary;
using System.Globalization;

namespace KvStore.Core.Identity;

/// <summary>
/// A node's identity: 128 random bits generated at its first start and stored in its data set. It is independent of the address.
/// A node whose data set is lost or restored gets a new id. The order is arbitrary, but total and the same on every node.
/// </summary>
public readonly record struct NodeId(ulong High, ulong Low) : IComparable<NodeId>
{
    /// <summary>The size of an id in bytes.</summary>
    internal const int Size = 16;

    /// <summary>The absent id, which no node has.</summary>
    public static readonly NodeId None;

    /// <summary>Whether this is the absent id.</summary>
    public bool IsNone => High == 0 && Low == 0;

    /// <summary>Reads an id from <see cref="Size"/> bytes, big-endian.</summary>
    internal static NodeId Read(ReadOnlySpan<byte> source) =>
        new(BinaryPrimitives.ReadUInt64BigEndian(source), BinaryPrimitives.ReadUInt64BigEndian(source[8..]));

    /// <summary>Parses the 32 hexadecimal digits that <see cref="ToString"/> writes; the absent id is refused.</summary>
    public static bool TryParse(string? text, out NodeId id)
    {
        id = None;
        if (text is not { Length: 2 * Size })
            return false;
        if (!TryHex(text.AsSpan(0, 16), out var high) || !TryHex(text.AsSpan(16), out var low))
            return false;
        id = new NodeId(high, low);
        return !id.IsNone;
    }

    /// <summary>Writes the id as <see cref="Size"/> bytes, big-endian.</summary>
    internal void Write(Span<byte> target)
    {
        BinaryPrimitives.WriteUInt64BigEndian(target, High);
        BinaryPrimitives.WriteUInt64BigEndian(target[8..], Low);
    }

    // The generated equality calls a comparer for each field, which precompiled code does not inline.
    public bool Equals(NodeId other) => High == other.High && Low == other.Low;

    public override int GetHashCode() => unchecked((High.GetHashCode() * -1521134295) + Low.GetHashCode());

    public int CompareTo(NodeId other) => High != other.High ? High.CompareTo(other.High) : Low.CompareTo(other.Low);

    public static bool operator <(NodeId a, NodeId b) => a.CompareTo(b) < 0;

    public static bool operator >(NodeId a, NodeId b) => a.CompareTo(b) > 0;

    public static bool operator <=(NodeId a, NodeId b) => a.CompareTo(b) <= 0;

    public static bool operator >=(NodeId a, NodeId b) => a.CompareTo(b) >= 0;

    /// <summary>Returns all 32 digits. Use <see cref="Short"/> for display.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{High:x16}{Low:x16}");

    /// <summary>The first eight digits, for logs and consoles.</summary>
    internal string Short() => ToString()[..8];

    private static bool TryHex(ReadOnlySpan<char> digits, out ulong value) =>
        ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out value);
}
