using System.Text;
using KvStore.Core.Causality;

namespace KvStore.Commands.Codecs;

/// <summary>
/// The bytes of a command that travels, or is remembered: <c>format (1 byte) | name | arguments (varint) | argument...</c>, each after its length. Numbers are
/// varints as in <see cref="ClockCodec"/>. One command has one encoding.
/// </summary>
public static class InvocationCodec
{
    /// <summary>The format. Never reused for another.</summary>
    public const byte Format = 1;

    /// <summary>A bound on the encoded size, in bytes.</summary>
    public static long MaxSize(Invocation invocation) =>
        1 + 2 * ClockCodec.MaxVarint + invocation.Name.Length + invocation.Arguments.Sum(argument => (long)ClockCodec.MaxVarint + argument.Length);

    /// <summary>A command's bytes, in memory of their own.</summary>
    public static ReadOnlyMemory<byte> Encode(Invocation invocation)
    {
        var bytes = new byte[MaxSize(invocation)];
        return bytes.AsMemory(0, Write(bytes, invocation));
    }

    /// <summary>Writes a command; returns its length, at most <see cref="MaxSize"/>.</summary>
    public static int Write(Span<byte> target, Invocation invocation)
    {
        target[0] = Format;
        var length = 1 + ClockCodec.WriteVarint(target[1..], (ulong)invocation.Name.Length);
        length += Encoding.ASCII.GetBytes(invocation.Name, target[length..]);
        length += ClockCodec.WriteVarint(target[length..], (ulong)invocation.Arguments.Count);
        foreach (var argument in invocation.Arguments)
        {
            length += ClockCodec.WriteVarint(target[length..], (ulong)argument.Length);
            argument.Span.CopyTo(target[length..]);
            length += argument.Length;
        }
        return length;
    }

    /// <summary>
    /// Reads a command; its arguments share the memory of <paramref name="source"/>. False when the bytes are no command of this format: cut short, with
    /// something left over, or beyond <see cref="CommandLimits"/>. That there is a command of that name is not said.
    /// </summary>
    public static bool TryRead(ReadOnlyMemory<byte> source, out Invocation invocation)
    {
        invocation = default;
        var rest = source.Span;
        if (source.Length is 0 or > CommandLimits.MaxBytes || rest[0] != Format) return false;
        rest = rest[1..];
        if (!Fields.TryReadBytes(source, ref rest, CommandLimits.MaxName, out var name) || !IsName(name.Span)) return false;
        // Each argument has a length at least.
        if (!ClockCodec.TryReadVarint(ref rest, out var count) || count > CommandLimits.MaxArguments || count > (ulong)rest.Length) return false;
        var arguments = new ReadOnlyMemory<byte>[count];
        for (var i = 0; i < arguments.Length; i++)
        {
            if (!Fields.TryReadBytes(source, ref rest, CommandLimits.MaxBytes, out arguments[i])) return false;
        }
        if (!rest.IsEmpty) return false;
        invocation = new Invocation(Encoding.ASCII.GetString(name.Span), arguments);
        return true;
    }

    private static bool IsName(ReadOnlySpan<byte> name) => name.Length > 0 && !name.ContainsAnyExceptInRange((byte)'!', (byte)'~');
}
