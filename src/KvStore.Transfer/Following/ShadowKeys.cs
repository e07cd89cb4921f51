using System.Buffers.Binary;
using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>The keys in the engine of a <see cref="Shadow"/>. Each begins with a letter for its kind.</summary>
internal static class ShadowKeys
{
    public const byte Shards = (byte)'s', Changes = (byte)'c', Doubts = (byte)'d', Skips = (byte)'x';

    private const byte Records = (byte)'r', Pages = (byte)'p';

    private const int RecordPrefixBytes = 1 + 2 * sizeof(int);

    public static byte[] Shard(int shard) => [Shards, .. Number(shard)];

    public static byte[] RecordsOf(int shard) => [Records, .. Number(shard)];

    public static byte[] RecordsOf(int shard, int database) => [.. RecordsOf(shard), .. Number(database)];

    public static byte[] Record(int shard, SourceKey key) => [.. RecordsOf(shard, key.Database), .. key.Name.Span];

    /// <summary>The name may be too long for the engine.</summary>
    public static byte[] Skipped(int shard, SourceKey key) =>
        [Skips, .. Number(shard), .. Number(key.Database), .. StableHash.Xxh128(key.Name.Span)];

    public static SourceKey KeyOfRecord(ReadOnlySpan<byte> record) =>
        new(BinaryPrimitives.ReadInt32BigEndian(record[(1 + sizeof(int))..]), record[RecordPrefixBytes..].ToArray());

    public static byte[] Page(int shard, int database, Key name, long page) =>
        [Pages, .. Number(shard), .. Number(database), .. Number(name.Length), .. name.Span, .. Number(page)];

    public static byte[] Entry(byte queue, long number) => [queue, .. Number(number)];

    public static long NumberOfEntry(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt64BigEndian(entry[1..]);

    private static byte[] Number(int value)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }

    private static byte[] Number(long value)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        return bytes;
    }
}
