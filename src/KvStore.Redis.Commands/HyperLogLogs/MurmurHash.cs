using System.Buffers.Binary;

namespace KvStore.Redis.Commands.HyperLogLogs;

/// <summary>Austin Appleby's MurmurHash64A, with the seed of Redis's HyperLogLogs.</summary>
internal static class MurmurHash
{
    private const ulong Seed = 0xadc83b19, Factor = 0xc6a4a7935bd1e995;

    public static ulong Of(ReadOnlySpan<byte> bytes)
    {
        var hash = Seed ^ ((ulong)bytes.Length * Factor);
        for (; bytes.Length >= 8; bytes = bytes[8..])
            hash = (hash ^ (Fold(BinaryPrimitives.ReadUInt64LittleEndian(bytes) * Factor) * Factor)) * Factor;
        for (var i = 0; i < bytes.Length; i++) hash ^= (ulong)bytes[i] << (8 * i);
        if (!bytes.IsEmpty) hash *= Factor;
        return Fold(Fold(hash) * Factor);
    }

    private static ulong Fold(ulong value) => value ^ (value >> 47);
}
