using System.Buffers;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Unicode;
using KvStore.Core.Causality;

namespace KvStore.Redis.Commands.Codecs;

/// <summary>
/// Encodes a reply for transfer or storage: <c>kind (1 byte) | fields</c>. Strings are prefixed with their length and lists with
/// their count. Numbers are varints as in <see cref="ClockCodec"/>, zigzag-encoded if signed. The encoding is canonical. A kind
/// is never reused, and an unknown kind fails to decode.
/// </summary>
internal static class ReplyCodec
{
    internal const byte Bytes = 4;

    private const byte Status = 1, Error = 2, Integer = 3, Nothing = 5, List = 6, Map = 7, Marked = 8;

    /// <summary>Whether an error says that nothing was changed, as Redis's own do not. The format has no flag for it.</summary>
    public static bool StatesOutcome(Reply.Error error) => error.Text.Contains("nothing was", StringComparison.OrdinalIgnoreCase);

    public static void Write(IBufferWriter<byte> target, Reply reply)
    {
        switch (reply)
        {
            case Reply.Status status:
                Begin(target, Status);
                WriteText(target, status.Word);
                break;
            case Reply.Error error:
                Begin(target, Error);
                WriteText(target, error.Code);
                WriteText(target, error.Text);
                break;
            case Reply.Integer integer:
                Begin(target, Integer);
                WriteNumber(target, (ulong)(integer.Value << 1 ^ integer.Value >> 63));
                break;
            case Reply.Bytes bytes:
                Begin(target, Bytes);
                WriteNumber(target, (ulong)bytes.Value.Length);
                target.Write(bytes.Value.Span);
                break;
            case Reply.Nothing:
                Begin(target, Nothing);
                break;
            case Reply.List list:
                Begin(target, List);
                WriteNumber(target, (ulong)list.Items.Count);
                WriteItems(target, list.Items);
                break;
            case Reply.Map map:
                Begin(target, Map);
                WriteNumber(target, (ulong)map.Entries.Count);
                foreach (var (name, value) in map.Entries)
                {
                    WriteText(target, name);
                    Write(target, value);
                }
                break;
            case Reply.Marked marked:
                Begin(target, Marked);
                WriteNumber(target, (ulong)marked.Mark);
                Write(target, marked.Plain);
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>
    /// Decodes a reply, whose bytes share the memory of <paramref name="source"/>. Returns false if the bytes are truncated, have
    /// trailing data, are of an unknown kind, or exceed <see cref="CommandLimits"/>.
    /// </summary>
    public static bool TryRead(ReadOnlyMemory<byte> source, [NotNullWhen(true)] out Reply? reply)
    {
        reply = null;
        var rest = source.Span;
        if (source.Length > CommandLimits.MaxBytes || !TryRead(source, ref rest, CommandLimits.MaxDepth, out var read)
            || !rest.IsEmpty)
            return false;
        reply = read;
        return true;
    }

    private static bool TryRead(
        ReadOnlyMemory<byte> source, ref ReadOnlySpan<byte> rest, int depth, [NotNullWhen(true)] out Reply? reply)
    {
        reply = null;
        if (rest.IsEmpty || depth == 0) return false;
        var kind = rest[0];
        rest = rest[1..];
        reply = kind switch
        {
            Status when TryReadText(source, ref rest, out var keyword) => new Reply.Status(keyword),
            Error when TryReadText(source, ref rest, out var code) && TryReadText(source, ref rest, out var text) =>
                new Reply.Error(code, text),
            Integer when ClockCodec.TryReadVarint(ref rest, out var folded) =>
                new Reply.Integer((long)(folded >> 1) ^ -(long)(folded & 1)),
            Bytes when Fields.TryReadBytes(source, ref rest, CommandLimits.MaxBytes, out var bytes) => new Reply.Bytes(bytes),
            Nothing => Reply.None,
            List => ReadList(source, ref rest, depth - 1),
            Map => ReadMap(source, ref rest, depth - 1),
            Marked when ClockCodec.TryReadVarint(ref rest, out var mark) && mark <= (ulong)ReplyMark.Keyed
                && TryRead(source, ref rest, depth - 1, out var plain) => new Reply.Marked((ReplyMark)mark, plain),
            _ => null,
        };
        return reply is not null;
    }

    private static Reply.List? ReadList(ReadOnlyMemory<byte> source, ref ReadOnlySpan<byte> rest, int depth)
    {
        if (!ClockCodec.TryReadVarint(ref rest, out var count) || count > (ulong)rest.Length) return null;
        if (depth > 0 && PackedStrings.TryRead(source[^rest.Length..], (int)count) is { } strings)
        {
            rest = rest[strings.Encoded.Length..];
            return new Reply.List(strings);
        }
        var items = new Reply[count];
        for (var i = 0; i < items.Length; i++)
        {
            if (!TryRead(source, ref rest, depth, out var item)) return null;
            items[i] = item;
        }
        return new Reply.List(items);
    }

    private static Reply.Map? ReadMap(ReadOnlyMemory<byte> source, ref ReadOnlySpan<byte> rest, int depth)
    {
        // Each entry takes at least two bytes: its name's length and its value's kind.
        if (!ClockCodec.TryReadVarint(ref rest, out var count) || count > (ulong)(rest.Length / 2)) return null;
        var entries = new KeyValuePair<string, Reply>[count];
        for (var i = 0; i < entries.Length; i++)
        {
            if (!TryReadText(source, ref rest, out var name) || !TryRead(source, ref rest, depth, out var value)) return null;
            entries[i] = KeyValuePair.Create(name, value);
        }
        return new Reply.Map(entries);
    }

    private static bool TryReadText(
        ReadOnlyMemory<byte> source, ref ReadOnlySpan<byte> rest, [NotNullWhen(true)] out string? text)
    {
        text = Fields.TryReadBytes(source, ref rest, CommandLimits.MaxBytes, out var bytes) && Utf8.IsValid(bytes.Span)
            ? Encoding.UTF8.GetString(bytes.Span)
            : null;
        return text is not null;
    }

    private static void WriteItems(IBufferWriter<byte> target, IReadOnlyList<Reply> items)
    {
        if (items is PackedStrings strings)
        {
            var encoded = strings.Encoded.Span;
            encoded.CopyTo(target.GetSpan(encoded.Length));
            target.Advance(encoded.Length);
            return;
        }
        foreach (var item in items) Write(target, item);
    }

    private static void Begin(IBufferWriter<byte> target, byte kind)
    {
        target.GetSpan(1)[0] = kind;
        target.Advance(1);
    }

    private static void WriteNumber(IBufferWriter<byte> target, ulong value) =>
        target.Advance(ClockCodec.WriteVarint(target.GetSpan(ClockCodec.MaxVarint), value));

    private static void WriteText(IBufferWriter<byte> target, string text)
    {
        WriteNumber(target, (ulong)Encoding.UTF8.GetByteCount(text));
        target.Advance(Encoding.UTF8.GetBytes(text, target.GetSpan(Encoding.UTF8.GetByteCount(text))));
    }
}
