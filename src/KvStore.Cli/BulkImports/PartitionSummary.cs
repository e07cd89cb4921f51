using KvStore.Cli.Exports;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;

namespace KvStore.Cli.BulkImports;

/// <summary>Computes what a replica would otherwise have to scan the imported keys of a partition for. Not thread-safe.</summary>
/// <param name="partition">The partition.</param>
/// <param name="now">The time as of which keys are counted, in Unix milliseconds.</param>
internal sealed class PartitionSummary(PartitionId partition, long now)
{
    private static readonly int IndexedFromKeys = new ReplicaOptions().IndexedFromKeys;

    /// <summary>A restored node rebuilds its trees. It takes only the number of keys from this one, to choose a depth.</summary>
    private readonly HashTree _tree = new(depth: 1);
    private readonly Dictionary<BucketName, MaintainedCount> _counts = [];

    public bool HasNameIndex => _tree.Keys >= IndexedFromKeys;

    public KeyTotals TotalOf(BucketName bucket) => _counts.GetValueOrDefault(bucket)?.Count.Total ?? default;

    public void Add(BucketDefinition bucket, BucketKey name, SiblingSet state)
    {
        _tree.Update(Token.Of(name), before: 0, state.Hash);
        if (!_counts.ContainsKey(bucket.Name))
            _counts[bucket.Name] = new MaintainedCount(bucket, new KeyCount(now), isComplete: true) { HasDueIndex = true };
        var count = _counts[bucket.Name];
        var counted = CountedKey.Of(name.Key, state, bucket.Conflicts);
        count.Change(name.Key, before: default, counted, now);
        if (!counted.IsInDueIndex(name, state)) count.HasDueIndex = false;
    }

    public IEnumerable<SortRecord> Records()
    {
        var tree = new byte[_tree.SerializedSize];
        _tree.Write(tree);
        yield return new SortRecord(DataKeys.Tree(partition), tree);
        if (HasNameIndex) yield return new SortRecord(DataKeys.NameIndexMark(partition), default);

        // A replica corrects a stored total by the due index. If that would miss a key, it must count the bucket itself.
        foreach (var (bucket, kept) in _counts.Where(count => count.Value.HasDueIndex == true))
        {
            var total = new CountRecord(kept.Bucket.CreatedAt, kept.Count.AsOf, kept.Count.Total);
            yield return new SortRecord(DataKeys.Total(partition, bucket), total.ToBytes());
        }
    }
}
