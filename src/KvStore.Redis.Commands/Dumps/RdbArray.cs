using KvStore.Core.Objects;
using KvStore.Redis.Commands.Arrays;
using KvStore.Redis.Commands.Numbers;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>An array in the RDB format: <c>count (0 | 1 last-inserted) (index kind value)*</c>.</summary>
internal static class RdbArray
{
    private const int Text = 0, Integer = 1, Fraction = 2, ShortText = 3;

    public static IEnumerable<Member> Read(PayloadReader reader)
    {
        var left = reader.Length();
        if (reader.Length() != 0) yield return ArrayCells.Cursor(unchecked(reader.Unsigned() + 1));
        for (; left > 0; left--)
        {
            var index = reader.Unsigned();
            if (index == ulong.MaxValue) throw PayloadReader.Damaged();
            yield return ArrayCells.Element(index, reader.Length() switch
            {
                Text or ShortText => reader.Text(),
                Integer => reader.Digits(sizeof(long)),
                Fraction => TextOf(BitConverter.Int64BitsToDouble(reader.Number(sizeof(long)))),
                _ => throw PayloadReader.Damaged(),
            });
        }
    }

    /// <summary>The cells are in name order.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Write(IEnumerable<Member> cells, PayloadWriter output)
    {
        var next = cells.TakeWhile(ArrayCells.IsCursor).Select(ArrayCells.IndexOf).FirstOrDefault();
        output.Length(cells.SkipWhile(ArrayCells.IsCursor).LongCount());
        output.Length(next == 0 ? 0 : 1);
        if (next != 0) output.Unsigned(next - 1);
        foreach (var element in cells.SkipWhile(ArrayCells.IsCursor))
        {
            output.Unsigned(ArrayCells.IndexOf(element));
            output.Length(Text);
            output.Text(element.Value.Span);
            if (output.IsFull) yield return output.TakeChunk();
        }
    }

    /// <summary>Returns the element that Redis stores as this double.</summary>
    public static byte[] TextOf(double number) =>
        DoubleText.Write(number) is var text && text.AsSpan().ContainsAny(".en"u8) ? text : [.. text, .. ".0"u8];
}
