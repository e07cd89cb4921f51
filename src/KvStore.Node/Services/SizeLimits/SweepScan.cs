using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.SizeLimits;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.SizeLimits;

/// <summary>
/// Reads a piece of a bucket's due index in one partition: counts the tombstones, and finds the expired values. Neither counts
/// toward the limit, and neither is reaped while a primary is down. Runs on a scanner.
/// </summary>
internal sealed class SweepScan(IActorRef replyTo, BucketDefinition bucket, PartitionId partition, byte[]? from, long expiredBy)
    : DiskJob(replyTo, partition)
{
    private const int MaxEntries = 16_384, MaxKeys = 512, MaxBytes = 4 << 20;

    protected override (object, long) Run(LsmStore store)
    {
        var expired = new List<Victim>();
        var tombstones = 0;
        var (begin, end) = DataKeys.DueOf(Partition, bucket.Name);
        try
        {
            using var index =
                store.NewIterator(new IterateOptions { LowerBound = from ?? begin, UpperBound = end, FillCache = false });
            index.SeekToFirst();
            var bytes = 0;
            for (var entries = 0; index.Valid; entries++, index.Next())
            {
                if (entries == MaxEntries || expired.Count == MaxKeys || bytes >= MaxBytes)
                    return (new Result(expired, tombstones, index.Key.ToArray()), 0);
                if (!DataKeys.TryReadDue(index.Key, out var entry)) continue;
                if (!entry.IsDueAt(expiredBy)) break;
                if (entry.Second == 0) tombstones++;
                else if (store.Get(DataKeys.State(Partition, entry.Key)) is { } record)
                {
                    bytes += record.Length;
                    if (SiblingSetCodec.TryRead(record, out var state)
                        && Victim.Of(entry.Key.Key, state, bucket, expiredBy) is { IsExpired: true } victim)
                        expired.Add(victim);
                }
            }
        }
        catch (StorageException)
        {
            // The next sweep finds the rest, once the damage is healed.
        }
        return (new Result(expired, tombstones, Next: null), 0);
    }

    /// <summary>A stale entry may repeat a key. <c>Next</c> is the entry at which to continue, or null at the end.</summary>
    public sealed record Result(List<Victim> Expired, int Tombstones, byte[]? Next) : ILocalMessage;
}
