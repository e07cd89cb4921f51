using System.Buffers.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Transfer.Keys;

/// <summary>
/// Puts the small keys of an import into the order in which nodes store them, so that their batches are sorted ranges. All other
/// keys come first, in the order of the file.
/// <para>Invariant: the same file and buckets give the same order, so an import can resume after a number of keys.</para>
/// </summary>
/// <param name="ring">Places the keys.</param>
/// <param name="buckets">The buckets whose keys are sorted.</param>
/// <param name="runBytes">The memory for sorting.</param>
internal sealed class ImportOrder(Ring ring, BucketDefinition[] buckets, int runBytes = 64 << 20)
{
    private const int FromKeysPerPartition = 64;

    /// <summary>Whether an import is large enough to gain from sorting, and the temporary files have room.</summary>
    public static bool Suits(ImportPlan plan, Ring ring) => plan.Keys >= FromKeysPerPartition * ring.PartitionCount
        && new DriveInfo(Path.GetTempPath()).AvailableFreeSpace > 2 * plan.Bytes;

    /// <param name="entries">The entries in the order of the file.</param>
    /// <param name="onRead">Called for each of them.</param>
    public IEnumerable<ImportEntry> Sort(IEnumerable<ImportEntry> entries, Action onRead)
    {
        using var sorter = new RecordSorter(runBytes);
        var numbers = buckets.Index().ToDictionary(bucket => bucket.Item.Name, bucket => bucket.Index);
        var order = new byte[sizeof(int) + Key.MaxLength];
        foreach (var entry in entries)
        {
            onRead();
            if (!entry.IsSmall || !numbers.TryGetValue(entry.Bucket, out var number))
            {
                yield return entry;
                continue;
            }
            var key = entry.Rows[0].Key;
            BinaryPrimitives.WriteInt32BigEndian(
                order, (ring.PartitionOf(buckets[number].TokenOf(key)).Value * buckets.Length) + number);
            key.Span.CopyTo(order.AsSpan(sizeof(int)));
            sorter.Add(order.AsSpan(0, sizeof(int) + key.Length), ImportEntryCodec.Encode(entry).Span);
        }
        foreach (var (place, bytes) in sorter.Records())
        {
            var bucket = buckets[BinaryPrimitives.ReadInt32BigEndian(place.Span) % buckets.Length];
            yield return ImportEntryCodec.Decode(bucket.Name, bytes);
        }
    }
}
