using System.Buffers;
using System.Buffers.Text;
using System.Diagnostics;
using System.Text;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Server;

/// <summary>Writes replies in the version of RESP that the connection speaks.</summary>
internal static class RespWriter
{
    /// <summary>The maximum length of a status or error line, in characters.</summary>
    private const int MaxLine = 2048;

    /// <summary>A bound on the length of a line with a number.</summary>
    private const int MaxNumber = 24;

    /// <summary>The marker, six digits and line breaks of a string within <see cref="PackedStrings.MaxBytes"/>.</summary>
    private const int MaxPackedFraming = 11;

    private static ReadOnlySpan<byte> NewLine => "\r\n"u8;

    public static void Write(IBufferWriter<byte> output, RespReply reply, RespVersion version)
    {
        switch (reply)
        {
            case RespReply.Simple simple:
                Line(output, (byte)'+', simple.Text);
                break;
            case RespReply.Error error:
                Line(output, (byte)'-', error.Text.Length == 0 ? error.Code : $"{error.Code} {error.Text}");
                break;
            case RespReply.Integer integer:
                Number(output, (byte)':', integer.Value);
                break;
            case RespReply.Nothing nothing:
                output.Write(TextOf(nothing, version));
                break;
            case RespReply.Bulk bulk:
                Counted(output, (byte)'$', bulk.Bytes.Span);
                break;
            case RespReply.Verbatim verbatim when version == RespVersion.Resp3:
                Counted(output, (byte)'=', Encoding.UTF8.GetBytes($"txt:{verbatim.Text}"));
                break;
            case RespReply.Verbatim verbatim:
                Counted(output, (byte)'$', Encoding.UTF8.GetBytes(verbatim.Text));
                break;
            case RespReply.Array array:
                WriteCount(output, array);
                WriteItems(output, array.Items, version);
                break;
            case RespReply.Push push:
                Number(output, version == RespVersion.Resp3 ? (byte)'>' : (byte)'*', push.Items.Count);
                foreach (var item in push.Items) Write(output, item, version);
                break;
            case RespReply.Encoded encoded:
                output.Write(encoded.Bytes.Span);
                break;
            case RespReply.Map map:
                WriteMap(output, map, version);
                break;
            case RespReply.Marked marked:
                if (version != RespVersion.Resp3 || !TryWriteMarked(output, marked)) Write(output, marked.Plain, version);
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Writes OK, a string, a null or an integer, if it fits. Returns its length, or 0 if it wrote nothing.</summary>
    public static int TryWriteScalar(Span<byte> target, RespReply reply, RespVersion version)
    {
        if (target.Length < MaxNumber) return 0;
        if (reply is RespReply.Bulk bulk)
        {
            var bytes = bulk.Bytes.Span;
            return bytes.Length > target.Length - MaxNumber ? 0 : FormatBulk(target, bytes);
        }
        if (reply is RespReply.Integer integer) return Format(target, (byte)':', integer.Value);
        var text = ReferenceEquals(reply, RespReply.Ok) ? "+OK\r\n"u8
            : reply is RespReply.Nothing nothing ? TextOf(nothing, version)
            : default;
        text.CopyTo(target);
        return text.Length;
    }

    /// <summary>Begins an array, whose items follow one by one.</summary>
    public static void WriteCount(IBufferWriter<byte> output, RespReply.Array array) =>
        Number(output, (byte)'*', array.Items.Count);

    /// <summary>Begins a bulk string. Its bytes and <see cref="WriteEnd"/> follow.</summary>
    public static void WriteLength(IBufferWriter<byte> output, RespReply.Bulk bulk) =>
        Number(output, (byte)'$', bulk.Bytes.Length);

    public static void WriteEnd(IBufferWriter<byte> output) => output.Write(NewLine);

    private static void WriteItems(IBufferWriter<byte> output, IReadOnlyList<RespReply> items, RespVersion version)
    {
        if (items is PackedBulks bulks)
        {
            WriteBulks(output, bulks.Strings);
            return;
        }
        foreach (var item in items) Write(output, item, version);
    }

    private static void WriteBulks(IBufferWriter<byte> output, PackedStrings strings)
    {
        var target = output.GetSpan(strings.ValueBytes + (strings.Count * MaxPackedFraming));
        var encoded = strings.Encoded.Span;
        var length = 0;
        while (PackedStrings.TryTake(ref encoded, out var value)) length += FormatBulk(target[length..], value);
        output.Advance(length);
    }

    private static int FormatBulk(Span<byte> target, ReadOnlySpan<byte> bytes)
    {
        var head = Format(target, (byte)'$', bytes.Length);
        bytes.CopyTo(target[head..]);
        NewLine.CopyTo(target[(head + bytes.Length)..]);
        return head + bytes.Length + 2;
    }

    private static void WriteMap(IBufferWriter<byte> output, RespReply.Map map, RespVersion version)
    {
        if (version == RespVersion.Resp3) Number(output, (byte)'%', map.Entries.Count);
        else Number(output, (byte)'*', 2 * map.Entries.Count);
        foreach (var (name, value) in map.Entries)
        {
            Write(output, name, version);
            Write(output, value, version);
        }
    }

    private static bool TryWriteMarked(IBufferWriter<byte> output, RespReply.Marked marked)
    {
        switch (marked)
        {
            case (ReplyMark.Truth, RespReply.Integer truth):
                output.Write(truth.Value == 0 ? "#f\r\n"u8 : "#t\r\n"u8);
                return true;
            case (ReplyMark.Fraction or ReplyMark.BigNumber, RespReply.Bulk digits):
                Line(
                    output, marked.Mark == ReplyMark.Fraction ? (byte)',' : (byte)'(',
                    Encoding.UTF8.GetString(digits.Bytes.Span));
                return true;
            case (ReplyMark.Verbatim, RespReply.Bulk text):
                Counted(output, (byte)'=', [.. "txt:"u8, .. text.Bytes.Span]);
                return true;
            case (ReplyMark.Pairs or ReplyMark.Members, RespReply.Array array):
                if (marked.Mark == ReplyMark.Pairs) Number(output, (byte)'%', array.Items.Count / 2);
                else Number(output, (byte)'~', array.Items.Count);
                WriteItems(output, array.Items, RespVersion.Resp3);
                return true;
            case (ReplyMark.Keyed, RespReply.Array array):
                Number(output, (byte)'%', array.Items.Count);
                foreach (var item in array.Items.Cast<RespReply.Array>().SelectMany(couple => couple.Items))
                    Write(output, item, RespVersion.Resp3);
                return true;
            case (ReplyMark.Couples, RespReply.Array array):
                Number(output, (byte)'*', array.Items.Count / 2);
                foreach (var couple in array.Items.Chunk(2)) Write(output, new RespReply.Array(couple), RespVersion.Resp3);
                return true;
            default:
                return false;
        }
    }

    private static void Line(IBufferWriter<byte> output, byte type, string text)
    {
        // An error may quote an argument that is megabytes long.
        if (text.Length > MaxLine) text = $"{text.AsSpan(0, MaxLine)}...";
        // A line break inside would end the reply early and make the rest of the text a reply of its own.
        var line = text.AsSpan().ContainsAny('\r', '\n') ? text.Replace('\r', ' ').Replace('\n', ' ') : text;
        var span = output.GetSpan(Encoding.UTF8.GetMaxByteCount(line.Length) + 3);
        span[0] = type;
        var length = Encoding.UTF8.GetBytes(line, span[1..]);
        NewLine.CopyTo(span[(1 + length)..]);
        output.Advance(length + 3);
    }

    private static void Counted(IBufferWriter<byte> output, byte type, ReadOnlySpan<byte> bytes)
    {
        Number(output, type, bytes.Length);
        output.Write(bytes);
        output.Write(NewLine);
    }

    private static ReadOnlySpan<byte> TextOf(RespReply.Nothing nothing, RespVersion version) =>
        version == RespVersion.Resp3 ? "_\r\n"u8 : nothing.IsArray ? "*-1\r\n"u8 : "$-1\r\n"u8;

    private static void Number(IBufferWriter<byte> output, byte type, long value) =>
        output.Advance(Format(output.GetSpan(MaxNumber), type, value));

    private static int Format(Span<byte> target, byte type, long value)
    {
        target[0] = type;
        Utf8Formatter.TryFormat(value, target[1..], out var length);
        NewLine.CopyTo(target[(1 + length)..]);
        return length + 3;
    }
}

/// <summary>The protocol version that a connection has negotiated with HELLO. The default is RESP2.</summary>
internal enum RespVersion : byte
{
    Resp2 = 2,
    Resp3 = 3,
}
