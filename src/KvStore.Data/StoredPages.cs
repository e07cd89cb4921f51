using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>
/// Reads the pages of one partition's large objects from a node's engine, at the latest state or at a snapshot.
/// </summary>
internal sealed class StoredPages(LsmStore store, NodeId holder, PartitionId partition, StoreSnapshot? snapshot = null)
    : IPageStore
{
    public NodeId Holder => holder;

    public byte[]? Read(BucketKey key, long page)
    {
        try
        {
            return store.Get(DataKeys.Page(partition, key, page), snapshot);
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
