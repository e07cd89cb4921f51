using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Arrays;

/// <summary>
/// The cells of an array: an element under its big-endian index, and the cursor, which is the next index to insert at, under the
/// empty name. A cursor of 0 needs no cell.
/// </summary>
internal static class ArrayCells
{
    public static Member Element(ulong index, ReadOnlyMemory<byte> value) => new(NameOf(index), value);

    public static Member Cursor(ulong next) => new(default, NameOf(next));

    public static bool IsCursor(Member cell) => cell.Name.IsEmpty;

    /// <summary>Returns an element's index, or the cursor's value.</summary>
    public static ulong IndexOf(Member cell) =>
        BinaryPrimitives.ReadUInt64BigEndian(IsCursor(cell) ? cell.Value.Span : cell.Name.Span);

    public static string TextOf(ulong index) => index.ToString(CultureInfo.InvariantCulture);

    public static byte[] NameOf(ulong index)
    {
        var name = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(name, index);
        return name;
    }

    /// <summary>The integers of a reply are signed, so a higher index is a big number.</summary>
    public static Reply ReplyOf(ulong index) => index <= long.MaxValue
        ? new Reply.Integer((long)index)
        : new Reply.Marked(ReplyMark.BigNumber, new Reply.Bytes(Encoding.ASCII.GetBytes(TextOf(index))));

    public static Reply PairOf(Member element) => new Reply.List([ReplyOf(IndexOf(element)), new Reply.Bytes(element.Value)]);
}
