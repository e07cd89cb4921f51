using System.Text;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// The hash slots of the Redis Cluster specification: the low 14 bits of the CRC-16 (XMODEM) of a key's tag. Cluster clients
/// compute the same value.
/// </summary>
internal static class HashSlot
{
    public const int Bits = 14;

    public const int Count = 1 << Bits;

    private const int Polynomial = 0x1021;

    private static readonly ushort[] Remainders = [.. Enumerable.Range(0, 256).Select(RemainderOf)];

    public static int Of(ReadOnlySpan<byte> key)
    {
        var sum = 0;
        var remainders = Remainders;
        foreach (var next in TagOf(key))
            sum = (sum << 8) ^ remainders[(byte)((sum >> 8) ^ next)];
        return sum & (Count - 1);
    }

    /// <summary>Returns the slot of all keys in a bucket whose placement is <c>Together</c>.</summary>
    public static int Of(BucketName bucket)
    {
        Span<byte> name = stackalloc byte[BucketName.MaxLength];
        return Of(name[..Encoding.ASCII.GetBytes(bucket.Value, name)]);
    }

    /// <summary>Returns the slot of all keys that begin with a prefix, or null if it has no whole tag.</summary>
    public static int? OfPrefix(ReadOnlySpan<byte> prefix) => TagOf(prefix).Length < prefix.Length ? Of(prefix) : null;

    /// <summary>Returns the first token of a slot.</summary>
    public static Token StartOf(int slot) => new((ulong)slot << (64 - Bits));

    /// <summary>Returns the bytes between the first <c>{</c> and the next <c>}</c>, or the whole key if there are none.</summary>
    public static ReadOnlySpan<byte> TagOf(ReadOnlySpan<byte> key)
    {
        var start = key.IndexOf((byte)'{') + 1;
        if (start == 0) return key;
        var length = key[start..].IndexOf((byte)'}');
        return length > 0 ? key.Slice(start, length) : key;
    }

    private static ushort RemainderOf(int value)
    {
        var rest = value << 8;
        for (var bit = 0; bit < 8; bit++)
            rest = (rest & 0x8000) == 0 ? rest << 1 : (rest << 1) ^ Polynomial;
        return (ushort)rest;
    }
}
