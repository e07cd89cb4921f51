namespace KvStore.Redis.Commands.Dumps;

/// <summary>The checksum of DUMP payloads and RDB files: CRC-64 with Jones's polynomial, lowest bit first.</summary>
internal static class Crc64
{
    private static readonly ulong[] Remainders =
        [.. Enumerable.Range(0, 256).Select(
            first => Enumerable.Range(0, 8).Aggregate((ulong)first, (crc, _) => crc >> 1 ^ (crc & 1) * 0x95AC9329AC4BC9B5))];

    /// <summary>Continues a checksum, which starts at 0.</summary>
    public static ulong Append(ulong crc, ReadOnlySpan<byte> bytes)
    {
        foreach (var next in bytes) crc = Remainders[(crc ^ next) & 0xFF] ^ crc >> 8;
        return crc;
    }
}
