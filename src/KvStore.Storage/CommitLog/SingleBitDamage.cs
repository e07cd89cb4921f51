using System.Buffers.Binary;
using System.Numerics;
using KvStore.Storage.Format;

namespace KvStore.Storage.CommitLog;

/// <summary>
/// Distinguishes a flipped bit from a torn write. A record at the end of a log that fails its checksum is usually torn. But if
/// flipping one bit would make it valid, it was once complete, and the disk has corrupted it since. A torn record passes this
/// test by chance with probability bits / 2^32, so records larger than <see cref="MaxBytes"/> are not tested.
/// </summary>
internal static class SingleBitDamage
{
    internal const int MaxBytes = 64 * 1024;

    private const int SectorBytes = 512;

    /// <summary>Returns whether flipping one bit, in the bytes or in the stored checksum, would make them match.</summary>
    /// <param name="seed">The checksum's initial value.</param>
    /// <param name="stored">The stored, masked checksum.</param>
    internal static bool Explains(ReadOnlySpan<byte> bytes, uint seed, uint stored) => Locate(bytes, seed, stored) >= 0;

    /// <summary>
    /// Like <see cref="Explains"/>, unless a sector that was never written explains the bit too: the record's part of that sector
    /// is zero, or so short that the old data of a recycled file resembles it.
    /// </summary>
    /// <param name="record">The stored checksum, followed by the bytes that it covers.</param>
    /// <param name="at">The record's offset in its file.</param>
    /// <param name="seed">The checksum's initial value.</param>
    internal static bool IsOnlyExplanation(ReadOnlySpan<byte> record, int at, uint seed)
    {
        int flipped = Locate(record[sizeof(uint)..], seed, BinaryPrimitives.ReadUInt32LittleEndian(record));
        if (flipped < 0)
            return false;
        int sector = flipped - ((at + flipped) % SectorBytes);
        ReadOnlySpan<byte> part = record[Math.Max(sector, 0)..Math.Min(sector + SectorBytes, record.Length)];
        return part.Length >= sizeof(uint) && part.ContainsAnyExcept((byte)0);
    }

    /// <summary>Returns the index of the byte with that bit, counting the stored checksum first; -1 if there is none.</summary>
    private static int Locate(ReadOnlySpan<byte> bytes, uint seed, uint stored)
    {
        if (bytes.Length > MaxBytes)
            return -1;
        uint actual = Crc32C.Append(seed, bytes);
        if (BitOperations.IsPow2(Crc32C.Mask(actual) ^ stored))
            return BitOperations.Log2(Crc32C.Mask(actual) ^ stored) / 8;

        // A CRC is linear: flipping one bit changes it by a pattern that depends only on the number of bits that follow. Try the
        // patterns from the last bit to the first; each is the previous one shifted through the polynomial.
        const uint polynomial = 0x82F6_3B78;
        uint difference = actual ^ Crc32C.Unmask(stored);
        uint pattern = 1;
        for (long bit = 8L * bytes.Length; bit > 0; bit--)
        {
            pattern = (pattern & 1) != 0 ? (pattern >> 1) ^ polynomial : pattern >> 1;
            if (pattern == difference)
                return sizeof(uint) + (int)((bit - 1) / 8);
        }

        return -1;
    }
}
