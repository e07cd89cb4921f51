using System.Runtime.InteropServices;
using KvStore.Core;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;

namespace KvStore.Transfer.Bulk;

/// <summary>Computes what a replica would otherwise have to scan the imported keys of a partition for. Not thread-safe.</summary>
/// <param name="partition">The partition.</param>
/// <param name="keys">The number of keys that will be added.</param>
/// <param name="now">The time as of which keys are counted, in Unix milliseconds.</param>
internal sealed class PartitionSummary(PartitionId partition, long keys, long now)
{
    private static readonly ReplicaOptions Limits = new();

    private readonly HashTree _tree = new(HashTree.DepthFor(keys));
    private readonly Dictionary<BucketName, MaintainedCount> _counts = [];

    /// <summary>Whether a replica would index the partition's names and leaves. Valid once all keys were added.</summary>
    public bool HasIndexes => Limits.IsLarge(keys, _counts.Values.Sum(kept => kept.Count.Total.Bytes));

    public void AddTotalsTo(ImportTally tally)
    {
        foreach (var (bucket, kept) in _counts) tally.Add(bucket, kept.Count.Total);
    }

    public void Add(BucketDefinition bucket, BucketKey name, SiblingSet state)
    {
        _tree.Update(Token.Of(name), before: 0, state.Hash);
        ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(_counts, bucket.Name, out _);
        count ??= new MaintainedCount(bucket, new KeyCount(now), isComplete: true) { HasDueIndex = true };
        var counted = CountedKey.Of(name.Key, state, bucket.Conflicts);
        count.Change(name.Key, before: default, counted, now);
        if (!counted.IsInDueIndex(name, state)) count.HasDueIndex = false;
    }

    public IEnumerable<SortRecord> Records()
    {
        Invariant.Check(_tree.Keys == keys, "all keys were added");
        foreach (var (key, value) in SavedTree.RecordsOf(partition, _tree)) yield return new SortRecord(key, value);
        yield return new SortRecord(DataKeys.DueIndexMark(partition), default);
        if (HasIndexes) yield return new SortRecord(DataKeys.NameIndexMark(partition), NameEntry.IndexMark);

        // A replica corrects a stored total by the due index. If that would miss a key, it must count the bucket itself.
        foreach (var (bucket, kept) in _counts.Where(count => count.Value.HasDueIndex == true))
        {
            var total = new CountRecord(kept.Bucket.CreatedAt, kept.Count.AsOf, kept.Count.Total);
            yield return new SortRecord(DataKeys.Total(partition, bucket), total.ToBytes());
        }
    }
}
