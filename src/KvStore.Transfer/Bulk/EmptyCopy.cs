using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Transfer.Bulk;

/// <summary>
/// One node's disk at the cut of a backup, in memory. Immutable after <see cref="Read"/>.
/// <para>Invariant: it has no key of an available bucket, and is a complete primary of its partitions.</para>
/// </summary>
internal sealed class EmptyCopy
{
    /// <summary>Leaves room for definitions of tables, libraries of functions and a few strong keys.</summary>
    public const int MaxBytes = 16 << 20;

    private readonly List<SortRecord> _records = [];
    private readonly Dictionary<PartitionId, ReplicaMeta> _replicas = [];
    private readonly Ring _ring;

    private EmptyCopy(NodeCopy source, Ring ring)
    {
        _ring = ring;
        Source = source;
        Partitions = ring.Partitions.Where(one => ring.PreferenceList(one, ring.Replicas).IsPrimary(source.Node)).ToHashSet();
        Sequence = source.Log!.Sequence;
    }

    public NodeCopy Source { get; }

    /// <summary>The partitions of which the node is a primary.</summary>
    public IReadOnlySet<PartitionId> Partitions { get; }

    /// <summary>The last write of the node's log that it has.</summary>
    public ulong Sequence { get; private set; }

    /// <exception cref="BackupException">The copy does not meet the invariant, or is damaged.</exception>
    public static async Task<EmptyCopy> Read(
        BackupFolder folder, NodeHistory node, PhysicalSurvey survey, CancellationToken cancelled)
    {
        if (node.Bytes > MaxBytes) throw Unsuitable($"a node's copy has more than {MaxBytes >> 20} MiB");
        var copy = new EmptyCopy(node.Base, survey.Saved);
        var replay = new NodeReplay(folder, node, "/copy", new ReplayOptions(new MemoryFileSystem(), "/"));
        await replay.Run(survey.Cut.Stamp, onRead: _ => { }, cancelled);
        await new HistoryReplay(folder, node, survey.Cut.Stamp).Read(entry => copy.Sequence = entry.Last, cancelled);
        using var store = replay.Open();
        copy.Load(store);
        return copy;
    }

    public static BackupException Unsuitable(string why) => new(
        $"A bulk import cannot begin with this backup, because {why}. Nothing was changed. "
        + "The folder's newest backup must be of an empty cluster with all its nodes up, so a folder can be filled only once. "
        + "Take such a backup, or import into a running cluster.");

    /// <summary>Returns its records, as they are once the node has all imported keys of its partitions.</summary>
    /// <param name="imported">Covers the dots of those keys.</param>
    public IEnumerable<SortRecord> RecordsWith(VersionVector imported) => _records.Concat(_replicas.Select(replica =>
    {
        var meta = replica.Value with
        {
            // No node has assigned these dots, so no exchange would raise a watermark to them. The tombstones of imported keys
            // could then not be reaped.
            Origins = replica.Value.Origins.Join(imported),
            Watermarks = replica.Value.Watermarks.Join(imported),

            // A bucket was emptied before the backup, and this replica has not noticed yet. It would delete the imported keys.
            Fence = _ring.Epoch,
        };
        return new SortRecord(DataKeys.Meta(replica.Key), ReplicaMetaCodec.Write(meta));
    }));

    private void Load(LsmStore store)
    {
        foreach (var partition in Partitions)
        {
            ReplicaMeta? meta = null;
            var isReadable = store.Get(DataKeys.Meta(partition)) is { } bytes && ReplicaMetaCodec.TryRead(bytes, out meta);
            if (!isReadable || !meta!.IsCompletePrimary)
                throw Unsuitable($"node {Source.Node.Short()} was still receiving or repairing {partition}");
            _replicas.Add(partition, meta);
        }

        var rewritten = Partitions.Select(partition => Convert.ToHexString(DataKeys.Meta(partition))).ToHashSet();
        using var all = store.NewIterator(new IterateOptions { FillCache = false });
        for (all.SeekToFirst(); all.Valid; all.Next())
        {
            // An existing key could collide with an imported one, and the counts and indexes would lack it.
            if (DataKeys.TryReadState(all.Key, out _, out var name))
                throw Unsuitable($"bucket '{name.Bucket}' has keys, or deleted keys that are not yet removed");
            var isReplaced = DataKeys.IsDerivedFromStates(all.Key) || rewritten.Contains(Convert.ToHexString(all.Key));
            if (!isReplaced) _records.Add(new SortRecord(all.Key.ToArray(), all.Value.ToArray()));
        }
    }
}
