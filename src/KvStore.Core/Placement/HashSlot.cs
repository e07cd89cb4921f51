using System.Text;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>The slots of Redis Cluster's specification: the CRC-16 (XMODEM) of a key's tag, in 14 bits. Its clients compute the same.</summary>
public static class HashSlot
{
    public const int Bits = 14;

    public const int Count = 1 << Bits;

    private const int Polynomial = 0x1021;

    private static readonly ushort[] Remainders = [.. Enumerable.Range(0, 256).Select(RemainderOf)];

    public static int Of(ReadOnlySpan<byte> key)
    {
        ushort sum = 0;
        foreach (var next in TagOf(key))
            sum = (ushort)((sum << 8) ^ Remainders[(sum >> 8) ^ next]);
        return sum % Count;
    }

    /// <summary>The slot of all keys of a bucket that keeps them together.</summary>
    public static int Of(BucketName bucket)
    {
        Span<byte> name = stackalloc byte[BucketName.MaxLength];
        return Of(name[..Encoding.ASCII.GetBytes(bucket.Value, name)]);
    }

    /// <summary>Where a slot begins on the ring.</summary>
    public static Token StartOf(int slot) => new((ulong)slot << (64 - Bits));

    /// <summary>What stands between the first <c>{</c> and the first <c>}</c> after it; the whole key where that is nothing.</summary>
    private static ReadOnlySpan<byte> TagOf(ReadOnlySpan<byte> key)
    {
        var start = key.IndexOf((byte)'{') + 1;
        return start > 0 && key[start..].IndexOf((byte)'}') is > 0 and var length ? key.Slice(start, length) : key;
    }

    private static ushort RemainderOf(int value)
    {
        var rest = value << 8;
        for (var bit = 0; bit < 8; bit++)
            rest = (rest & 0x8000) == 0 ? rest << 1 : (rest << 1) ^ Polynomial;
        return (ushort)rest;
    }
}
