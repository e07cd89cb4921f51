using KvStore.Core.Causality;

namespace KvStore.Redis.Commands.Codecs;

/// <summary>Helpers shared by the codecs.</summary>
internal static class Fields
{
    /// <summary>
    /// Reads length-prefixed bytes without copying, and advances <paramref name="rest"/>, which must be a suffix of
    /// <paramref name="source"/>.
    /// </summary>
    public static bool TryReadBytes(
        ReadOnlyMemory<byte> source, ref ReadOnlySpan<byte> rest, int max, out ReadOnlyMemory<byte> bytes)
    {
        bytes = default;
        if (!ClockCodec.TryReadVarint(ref rest, out var length) || length > (ulong)Math.Min(max, rest.Length)) return false;
        bytes = source.Slice(source.Length - rest.Length, (int)length);
        rest = rest[(int)length..];
        return true;
    }
}
