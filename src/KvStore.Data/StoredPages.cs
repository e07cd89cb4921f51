using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>
/// Reads the pages of one partition's large objects from a node's engine, at the latest state or at a snapshot.
/// </summary>
internal sealed class StoredPages(LsmStore store, NodeId holder, PartitionId partition, StoreSnapshot? snapshot = null)
    : IPageStore
{
    public NodeId Holder => holder;

    /// <summary>Called before a read that needs the disk.</summary>
    public Action? BeforeDiskRead { get; init; }

    /// <summary>Returns the cluster version. Only a store whose pages are changed needs it.</summary>
    public Func<int>? Level { get; init; }

    public bool HasRanges => Level is { } level && Version7.RemovesRanges(level());

    public bool HasRenames => Level is { } level && Version7.RenamesInPlace(level());

    public byte[]? Read(BucketKey key, long page)
    {
        try
        {
            var name = DataKeys.Page(partition, key, page);
            var copy = new CopySink();
            if (BeforeDiskRead is not null && store.TryGetCached(name, snapshot, ref copy) != CachedLookup.NotCached)
                return copy.Bytes;
            BeforeDiskRead?.Invoke();
            return store.Get(name, snapshot);
        }
        catch (CorruptionException)
        {
            return null;
        }
        catch (StorageException)
        {
            throw new CellsException(key, CellsProblem.Refused);
        }
    }
}
