using System.Buffers.Text;
using System.Runtime.CompilerServices;
using System.Text;

namespace KvStore.TestSupport.Redis;

/// <summary>One scalar of a reply, or the header of an aggregate.</summary>
/// <param name="Length">Its encoded bytes.</param>
/// <param name="TextStart">The offset of a scalar's text; 0 for a null or an aggregate.</param>
/// <param name="Items">The values that follow as part of it.</param>
internal readonly record struct RespToken(int Length, int TextStart, int Items)
{
    public Range Text => TextStart..(Length - 2);

    /// <summary>Returns false if the first token of the input is incomplete.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryParse(ReadOnlySpan<byte> input, out RespToken token)
    {
        token = default;
        var line = input.IndexOf((byte)'\n') + 1;
        if (line == 0) return false;
        if (line < 3 || input[line - 2] != '\r') throw Malformed(input[..line]);
        token = (char)input[0] switch
        {
            '+' or '-' or ':' or ',' or '#' or '(' => new(line, 1, 0),
            '$' or '=' => CountIn(input[..line]) switch
            {
                < 0 => new(line, 0, 0),
                var bytes => new(line + bytes + 2, line, 0),
            },
            '*' or '~' or '>' => new(line, 0, Math.Max(0, CountIn(input[..line]))),
            '%' => new(line, 0, 2 * CountIn(input[..line])),
            '_' => new(line, 0, 0),
            _ => throw Malformed(input[..line]),
        };
        return token.Length <= input.Length;
    }

    public static RespToken Parse(ReadOnlySpan<byte> input) => TryParse(input, out var token) ? token : throw Malformed(input);

    private static int CountIn(ReadOnlySpan<byte> line) =>
        Utf8Parser.TryParse(line[1..], out int count, out var digits) && digits == line.Length - 3
            ? count
            : throw Malformed(line);

    private static InvalidDataException Malformed(ReadOnlySpan<byte> line) =>
        new($"No reply begins with '{Encoding.Latin1.GetString(line)}'.");
}
