using System.Runtime.CompilerServices;

namespace KvStore.Storage.Tables;

/// <summary>
/// The 64-bit hash of a user key, used by Bloom filters. It is part of the SSTable format: never change it. Each 16 bytes are
/// folded in by one 64x64-bit multiplication whose halves are XORed, and all bits of the result are usable. Words are read
/// little-endian. It does not resist deliberate collisions, which cost extra reads but never cause wrong results.
/// </summary>
internal static unsafe class UserKeyHash
{
    private const ulong Seed0 = 0x9E3779B97F4A7C15; // 2^64 / golden ratio
    private const ulong Seed1 = 0xD6E8FEB86659FD93;
    private const ulong Seed2 = 0xA0761D6478BD642F;

    public static ulong Of(ReadOnlySpan<byte> key)
    {
        fixed (byte* start = key)
            return Of(start, key.Length);
    }

    /// <summary>Hashes <paramref name="length"/> bytes at <paramref name="key"/>, which may be null when the length is
    /// 0.</summary>
    public static ulong Of(byte* key, int length)
    {
        ulong state = Seed0 ^ ((ulong)(uint)length * Seed2);
        byte* last = key + length;
        while (last - key > 16)
        {
            state = Fold(Word(key) ^ Seed1, Word(key + 8) ^ state);
            key += 16;
        }

        int rest = (int)(last - key);
        ulong low, high;
        if (rest >= 8)
        {
            low = Word(key);
            high = Word(last - 8);
        }
        else if (rest >= 4)
        {
            low = HalfWord(key);
            high = HalfWord(last - 4);
        }
        else if (rest > 0)
        {
            low = key[0] | ((ulong)key[rest >> 1] << 8) | ((ulong)last[-1] << 16);
            high = 0;
        }
        else
        {
            low = 0;
            high = 0;
        }

        return Fold(Fold(low ^ Seed1, high ^ state) ^ Seed2, state ^ Seed1);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Fold(ulong left, ulong right)
    {
        ulong high = Math.BigMul(left, right, out ulong low);
        return high ^ low;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Word(byte* at)
    {
        ulong word = Unsafe.ReadUnaligned<ulong>(at);
        return BitConverter.IsLittleEndian ? word : System.Buffers.Binary.BinaryPrimitives.ReverseEndianness(word);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong HalfWord(byte* at)
    {
        uint word = Unsafe.ReadUnaligned<uint>(at);
        return BitConverter.IsLittleEndian ? word : System.Buffers.Binary.BinaryPrimitives.ReverseEndianness(word);
    }
}
