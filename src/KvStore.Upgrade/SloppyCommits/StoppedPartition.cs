using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Restoring;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Upgrade.SloppyCommits;

/// <summary>The copies of one partition's quorum buckets on the stopped members. Not thread-safe.</summary>
internal sealed class StoppedPartition
{
    private static readonly int SmallObjectBytes = new ReplicaOptions().SmallObjectBytes;

    private readonly Ring _ring;
    private readonly List<StoppedNode> _nodes;
    private readonly List<PartitionCopy> _copies;

    public StoppedPartition(IEnumerable<StoppedNode> members, Ring ring, PartitionId partition)
    {
        _ring = ring;
        Id = partition;
        _nodes = [.. members.Where(node => !StoredCopy.HasStaleKeys(node.Store, partition))];
        _copies = _nodes.ConvertAll(node => StoredCopy.Describe(node.Store, node.Id, partition, ring.Epoch));
    }

    public PartitionId Id { get; }

    /// <summary>Returns the state to which the copies of a key would converge, with all its members in memory.</summary>
    public SiblingSet Merged(BucketDefinition bucket, Key key)
    {
        var merge = new CopyMerge(bucket, _ring.PreferenceList(Id, bucket.Quorum.N), _copies, wallMilliseconds: 0);
        return merge.StateOf(key, CopiesOf(new BucketKey(bucket.Name, key)));
    }

    /// <summary>Returns every version of a record in any copy, including those that a primary has deleted and reaped.</summary>
    public SiblingSet Union(BucketKey record) =>
        CopiesOf(record).OfType<SiblingSet>().Aggregate(SiblingSet.Empty, SiblingSet.Sync);

    /// <summary>
    /// Returns the node that stores a change first: a primary if possible. It must have the ring that created the buckets,
    /// because a replica that is behind deletes their keys when it starts.
    /// </summary>
    public StoppedNode WriterFor(IReadOnlyCollection<BucketDefinition> buckets) => _nodes.Zip(_copies)
        .OrderByDescending(one => buckets.All(bucket => one.Second.Meta.Fence >= bucket.CreatedAt))
        .ThenByDescending(one => IsPrimary(one.First))
        .First().First;

    /// <summary>Stores the merged state of a key on all primaries, and on every other node that has the key.</summary>
    public void Repair(BucketDefinition bucket, Key key)
    {
        var merged = Merged(bucket, key);
        if (merged.IsEmpty) return;
        var name = new BucketKey(bucket.Name, key);
        foreach (var (node, held) in _nodes.Zip(CopiesOf(name)))
        {
            var isOutdated = held is null ? IsPrimary(node) : !held.StateEquals(merged);
            if (isOutdated) Write(node, [new(name, merged)], new WriteBatch());
        }
    }

    /// <summary>Writes states atomically with a batch. The replica rebuilds its tree, counts and indexes.</summary>
    public void Write(StoppedNode node, IEnumerable<KeyValuePair<BucketKey, SiblingSet>> states, WriteBatch batch)
    {
        LossCleanup.DeleteDerived(batch, Id);
        foreach (var (name, state) in states)
        {
            var pages = new PageBatch(new StoredPages(node.Store, node.Id, Id), name);
            var stored = state.With(pages.ToStoredForm(CellMap.None, state.Cells, SmallObjectBytes));
            LossCleanup.DeletePages(batch, Id, name);
            foreach (var (_, number, page) in pages.Pages) batch.Put(DataKeys.Page(Id, name, number), page);
            var bytes = new byte[SiblingSetCodec.MaxSize(stored)];
            batch.Put(DataKeys.State(Id, name), bytes.AsSpan(0, SiblingSetCodec.Write(bytes, stored)));
        }
        node.Write(batch);
    }

    private bool IsPrimary(StoppedNode node) => _ring.PreferenceList(Id, _ring.Replicas).IsPrimary(node.Id);

    private SiblingSet?[] CopiesOf(BucketKey name) => [.. _nodes.Select(node => Read(node, name))];

    private SiblingSet? Read(StoppedNode node, BucketKey name)
    {
        if (node.Store.Get(DataKeys.State(Id, name)) is not { } bytes) return null;
        return SiblingSetCodec.TryRead(bytes, out var state)
            ? state
            : throw new WireFormatException($"the record of {name} in {node.Directory} is damaged");
    }
}
