using System.Buffers.Text;
using System.Text;

namespace KvStore.Redis.Commands;

/// <summary>Parses arguments as redis-server does.</summary>
internal static class ArgumentParser
{
    /// <summary>Parses a 64-bit decimal integer without a plus sign, whitespace or leading zeros.</summary>
    public static bool TryInteger(ReadOnlyMemory<byte> argument, out long value)
    {
        var bytes = argument.Span;
        if (!Utf8Parser.TryParse(bytes, out value, out var used) || used != bytes.Length) return false;
        Span<byte> same = stackalloc byte[20];
        return Utf8Formatter.TryFormat(value, same, out var length) && same[..length].SequenceEqual(bytes);
    }

    /// <summary>Formats an integer in the form that <see cref="TryInteger"/> accepts.</summary>
    public static ReadOnlyMemory<byte> OfInteger(long value)
    {
        var text = new byte[20];
        Utf8Formatter.TryFormat(value, text, out var length);
        return text.AsMemory(0, length);
    }

    /// <summary>Returns an option's name in upper case, truncated at a zero byte.</summary>
    public static string Option(ReadOnlyMemory<byte> argument) =>
        Encoding.Latin1.GetString(BeforeZero(argument.Span)).ToUpperInvariant();

    internal static ReadOnlySpan<byte> BeforeZero(ReadOnlySpan<byte> argument)
    {
        var end = argument.IndexOf((byte)0);
        return end >= 0 ? argument[..end] : argument;
    }
}
