using System.Text;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Redis.Commands.Codecs;

/// <summary>
/// Encodes a command for transfer or storage: <c>format (1 byte) | name | arguments (varint) | argument...</c>. The name and each
/// argument are length-prefixed. Numbers are varints as in <see cref="ClockCodec"/>. The encoding is canonical.
/// </summary>
internal static class InvocationCodec
{
    /// <summary>A bound on the encoded size, in bytes.</summary>
    public static long MaxSize(Invocation invocation)
    {
        long size = 1 + 2 * ClockCodec.MaxVarint + invocation.Name.Length;
        for (var i = 0; i < invocation.Arguments.Count; i++) size += ClockCodec.MaxVarint + invocation.Arguments[i].Length;
        return size;
    }

    /// <summary>Encodes a command into a new buffer.</summary>
    public static ReadOnlyMemory<byte> Encode(Invocation invocation)
    {
        var bytes = new byte[MaxSize(invocation)];
        return bytes.AsMemory(0, Write(bytes, invocation));
    }

    /// <summary>Writes a command; returns its length, at most <see cref="MaxSize"/>.</summary>
    public static int Write(Span<byte> target, Invocation invocation)
    {
        target[0] = InvocationFormat.Command;
        var length = 1 + ClockCodec.WriteVarint(target[1..], (ulong)invocation.Name.Length);
        length += Encoding.ASCII.GetBytes(invocation.Name, target[length..]);
        length += ClockCodec.WriteVarint(target[length..], (ulong)invocation.Arguments.Count);
        for (var i = 0; i < invocation.Arguments.Count; i++)
        {
            var argument = invocation.Arguments[i];
            length += ClockCodec.WriteVarint(target[length..], (ulong)argument.Length);
            argument.Span.CopyTo(target[length..]);
            length += argument.Length;
        }
        return length;
    }

    /// <summary>
    /// Decodes a command, whose arguments share the memory of <paramref name="source"/>. Returns false if the bytes have another
    /// format, are truncated, have trailing data, or exceed <see cref="CommandLimits"/>. It does not check that the command
    /// exists.
    /// </summary>
    public static bool TryRead(ReadOnlyMemory<byte> source, out Invocation invocation)
    {
        invocation = default;
        var rest = source.Span;
        if (source.Length is 0 or > CommandLimits.MaxBytes || rest[0] != InvocationFormat.Command) return false;
        rest = rest[1..];
        if (!Fields.TryReadBytes(source, ref rest, CommandLimits.MaxName, out var name) || !IsName(name.Span)) return false;
        // Each argument takes at least one byte, for its length.
        if (!ClockCodec.TryReadVarint(ref rest, out var count) || count > CommandLimits.MaxArguments
            || count > (ulong)rest.Length)
            return false;
        var arguments = new ReadOnlyMemory<byte>[count];
        for (var i = 0; i < arguments.Length; i++)
        {
            if (!Fields.TryReadBytes(source, ref rest, CommandLimits.MaxBytes, out arguments[i])) return false;
        }
        if (!rest.IsEmpty) return false;
        invocation = new Invocation(Encoding.ASCII.GetString(name.Span), arguments);
        return true;
    }

    /// <summary>Returns the name of an encoded command, or nothing if it is damaged.</summary>
    public static ReadOnlySpan<byte> NameOf(ReadOnlyMemory<byte> source)
    {
        var rest = source.IsEmpty ? [] : source.Span[1..];
        return Fields.TryReadBytes(source, ref rest, CommandLimits.MaxName, out var name) ? name.Span : [];
    }

    private static bool IsName(ReadOnlySpan<byte> name) =>
        name.Length > 0 && !name.ContainsAnyExceptInRange((byte)'!', (byte)'~');
}
