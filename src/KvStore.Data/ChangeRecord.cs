using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>
/// A record of a bucket's change list, as specified in docs/internals/formats/node-data.md. Each one names its predecessor, so a
/// reader notices the records that were trimmed, or dropped with a damaged block.
/// </summary>
/// <param name="Number">Its number, which is part of its key.</param>
/// <param name="Previous">The record before it.</param>
/// <param name="WrittenAt">The node's time, in milliseconds since 1970.</param>
/// <param name="TotalBytes">The size of all records that the list has ever had, up to this one.</param>
internal readonly record struct ChangeRecord(RecordNumber Number, RecordNumber Previous, long WrittenAt, long TotalBytes)
{
    /// <summary>What a record counts toward the size of its list, beside its entries.</summary>
    public const int Overhead = 48;

    private const int NumberSize = sizeof(uint) + sizeof(ulong);

    /// <summary>Whether earlier entries are lost, although their records may seem complete.</summary>
    public bool IsGap { get; init; }

    /// <summary>Encoded <see cref="ChangeEntry"/> values.</summary>
    public ReadOnlyMemory<byte> Entries { get; init; }

    /// <summary>Returns the prefix of a bucket's records.</summary>
    public static byte[] PrefixOf(BucketName bucket) => [.. DataKeys.ChangeLists(), .. Encoding.ASCII.GetBytes(bucket.Value), 0];

    public static byte[] KeyOf(BucketName bucket, RecordNumber number)
    {
        byte[] key = [.. PrefixOf(bucket), .. new byte[NumberSize]];
        BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(^NumberSize), number.Start);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(^sizeof(ulong)), number.Counter);
        return key;
    }

    /// <summary>Returns the first key after that of a record.</summary>
    public static byte[] KeyAfter(BucketName bucket, RecordNumber number) => [.. KeyOf(bucket, number), 0];

    /// <summary>Enumerates a bucket's records from a key on.</summary>
    /// <exception cref="StorageException">A record cannot be read.</exception>
    public static IEnumerable<ChangeRecord> From(LsmStore store, BucketName bucket, byte[]? first, bool fillsCache)
    {
        var options = new IterateOptions { Prefix = PrefixOf(bucket), LowerBound = first, FillCache = fillsCache };
        using var records = store.NewIterator(options);
        for (records.SeekToFirst(); records.Valid; records.Next()) yield return Read(records.Key, records.Value);
    }

    /// <summary>Enumerates the last record of each bucket.</summary>
    /// <exception cref="StorageException">A record cannot be read.</exception>
    public static IEnumerable<(BucketName Bucket, ChangeRecord Last)> LastOfEach(LsmStore store)
    {
        using var records = store.NewIterator(new IterateOptions { Prefix = DataKeys.ChangeLists(), FillCache = false });
        for (records.SeekToLast(); records.Valid;)
        {
            var name = Encoding.ASCII.GetString(records.Key[DataKeys.ChangeLists().Length..^(1 + NumberSize)]);
            var bucket = BucketName.Create(name);
            yield return (bucket, Read(records.Key, records.Value));
            records.SeekForPrev(PrefixOf(bucket));
        }
    }

    public void AddTo(WriteBatch batch, BucketName bucket)
    {
        var fields = new FieldBuffer(Overhead + Entries.Length);
        Previous.Write(fields);
        fields.Count(WrittenAt);
        fields.Count(TotalBytes);
        fields.Flag(IsGap);
        fields.Bytes(Entries.Span);
        batch.Put(KeyOf(bucket, Number), fields.Written.Span);
    }

    private static ChangeRecord Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var number = new RecordNumber(
            BinaryPrimitives.ReadUInt32BigEndian(key[^NumberSize..]),
            BinaryPrimitives.ReadUInt64BigEndian(key[^sizeof(ulong)..]));
        var reader = new FieldReader(value.ToArray());
        var record = new ChangeRecord(number, RecordNumber.Read(ref reader), reader.Time(), reader.Count(long.MaxValue))
        {
            IsGap = reader.Flag(),
            Entries = reader.Bytes(),
        };
        return reader.IsDone ? record : throw new StorageException("a record of a change list is malformed");
    }
}
