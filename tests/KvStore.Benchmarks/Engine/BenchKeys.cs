using System.Buffers.Binary;

namespace KvStore.Benchmarks.Engine;

/// <summary>
/// Generates keys and values like db_bench. A key is its number in eight big-endian bytes, padded with '0'. Values are slices of
/// 1 MiB of data that compresses to half. A key always has the same value, so reads can be verified.
/// </summary>
internal sealed class BenchKeys(int keySize, int valueSize)
{
    /// <summary>The shortest key that can hold a number.</summary>
    public const int SmallestKeySize = 8;

    // As in db_bench, each piece consists of random bytes and one repetition of them.
    private const int NoiseBits = 20, PieceSize = 100;

    private readonly byte[] _noise = Noise(valueSize);

    public int KeySize => keySize;

    public int ValueSize => valueSize;

    /// <summary>Writes the number's eight bytes; the rest of the key is what the caller filled it with.</summary>
    public static void WriteNumber(Span<byte> key, long number) => BinaryPrimitives.WriteInt64BigEndian(key, number);

    /// <summary>The number in a key of at least eight bytes.</summary>
    public static long NumberOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64BigEndian(key);

    public ReadOnlySpan<byte> Value(long number)
    {
        int at = (int)((ulong)number * 0x9E3779B97F4A7C15 >> (64 - NoiseBits));
        return _noise.AsSpan(at, valueSize);
    }

    private static byte[] Noise(int valueSize)
    {
        var noise = new byte[(1 << NoiseBits) + valueSize + PieceSize];
        var random = new Random(301);
        for (int at = 0; at + PieceSize <= noise.Length; at += PieceSize)
        {
            Span<byte> half = noise.AsSpan(at, PieceSize / 2);
            foreach (ref byte letter in half) letter = (byte)random.Next(' ', '~' + 1);
            half.CopyTo(noise.AsSpan(at + half.Length));
        }
        return noise;
    }
}
