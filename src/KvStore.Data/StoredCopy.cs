using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Core.Restoring;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>
/// Describes a partition in an engine that no node is running on. Its methods throw <see cref="StorageException"/> for a record
/// that cannot be read.
/// </summary>
internal static class StoredCopy
{
    /// <summary>A move's image may be older than a flush or a reaped delete, so a merge would revive keys.</summary>
    public static bool HasStaleKeys(LsmStore store, PartitionId partition) => store.Get(DataKeys.Image(partition)) is not null;

    /// <summary>Returns the replica's metadata, or null if it has none.</summary>
    public static ReplicaMeta? MetaOf(LsmStore store, PartitionId partition)
    {
        if (store.Get(DataKeys.Meta(partition)) is not { } bytes) return null;
        return ReplicaMetaCodec.TryRead(bytes, out var meta) ? meta : throw Unreadable();
    }

    /// <param name="store">The node's engine.</param>
    /// <param name="node">The node.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="epoch">The epoch of the current ring.</param>
    public static PartitionCopy Describe(LsmStore store, NodeId node, PartitionId partition, RingEpoch epoch)
    {
        // As on a node, a partition without metadata is a fallback replica under the current ring.
        var fallback = ReplicaMeta.StandIn with { Fence = epoch };
        if (HasStaleKeys(store, partition)) return new PartitionCopy(node, fallback, new Lazy<ulong>(0UL));
        var meta = MetaOf(store, partition) ?? fallback;
        var pages = new StoredPages(store, node, partition);
        return new PartitionCopy(node, meta, new Lazy<ulong>(() => LastMinted(store, partition, meta.Tenure!.Value)))
        {
            ReadCells = (key, cells, type) => cells.On(pages, key).All(type),
            Pages = pages,
            Parts = StoredReservations.PartsIn(store, partition),
        };
    }

    private static ulong LastMinted(LsmStore store, PartitionId partition, Incarnation own)
    {
        var last = 0UL;
        using var states = store.NewIterator(new IterateOptions { Prefix = DataKeys.States(partition), FillCache = false });
        for (states.SeekToFirst(); states.Valid; states.Next())
        {
            if (!SiblingSetCodec.TryRead(states.Value.ToArray(), out var state)) throw Unreadable();
            last = Math.Max(last, state.Context[own]);
        }
        return last;
    }

    private static StorageException Unreadable() => new("a record cannot be read");
}
