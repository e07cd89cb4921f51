using KvStore.Core.Buckets;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;

namespace KvStore.Node.Counting;

/// <summary>
/// Keeps the <see cref="CountRecord"/> of each bucket in a partition equal to its count, so that counts survive a crash. Owned by
/// a <c>PartitionCounts</c>.
/// </summary>
internal sealed class CountRecords(PartitionId partition)
{
    /// <summary>The records that exist or are being written. Null marks one that is invalid.</summary>
    private readonly Dictionary<BucketName, (byte[] Key, CountRecord? Record)> _stored = [];

    public IReadOnlyList<BucketName> Buckets => [.. _stored.Keys];

    /// <summary>The size of the keys and values in all records.</summary>
    public long Bytes { get; private set; }

    /// <summary>Reads a partition's records. Returns null if they are unreadable. Runs on a reader.</summary>
    public static List<(BucketName Bucket, CountRecord? Record)>? Read(LsmStore store, PartitionId partition)
    {
        try
        {
            var records = new List<(BucketName, CountRecord?)>();
            using var all = store.NewIterator(new IterateOptions { Prefix = DataKeys.TotalsOf(partition).Begin });
            for (all.SeekToFirst(); all.Valid; all.Next())
            {
                if (DataKeys.TryReadTotal(all.Key, out var bucket)) records.Add((bucket, CountRecord.Read(all.Value)));
            }
            return records;
        }
        catch (StorageException)
        {
            return null;
        }
    }

    /// <summary>Replaces what is known of the records, and returns the counts of the buckets that still exist.</summary>
    public List<MaintainedCount> Load(IEnumerable<(BucketName Bucket, CountRecord? Record)> records, BucketCatalogue buckets)
    {
        _stored.Clear();
        Bytes = 0;
        var counts = new List<MaintainedCount>();
        foreach (var (name, record) in records)
        {
            _stored.Add(name, (DataKeys.Total(partition, name), record));
            Bytes += BytesOf(record);
            if (record is { } valid && buckets.Find(name) is { } bucket && bucket.CreatedAt == valid.CreatedAt)
                counts.Add(new MaintainedCount(bucket, valid.ToCount(), isComplete: true) { HasDueIndex = true });
        }
        return counts;
    }

    /// <summary>Returns the write that makes a bucket's record match a count, or null if it already does.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="kept">Its count. The record is deleted if there is none that could be resumed after a restart.</param>
    public StorageProtocol.DataWrite? Update(BucketName bucket, MaintainedCount? kept)
    {
        var isStored = _stored.TryGetValue(bucket, out var stored);
        if (kept is not { IsComplete: true, HasDueIndex: true })
        {
            if (!isStored) return null;
            _stored.Remove(bucket);
            Bytes -= BytesOf(stored.Record);
            return new StorageProtocol.DataWrite(stored.Key, Value: null);
        }

        var record = new CountRecord(kept.Bucket.CreatedAt, kept.Count.AsOf, kept.Count.Total);
        if (stored.Record == record) return null;
        var key = stored.Key ?? DataKeys.Total(partition, bucket);
        _stored[bucket] = (key, record);
        Bytes += BytesOf(record) - BytesOf(stored.Record);
        return new StorageProtocol.DataWrite(key, record.ToBytes());
    }

    private static long BytesOf(CountRecord? record) => record?.Total.Bytes ?? 0;
}
