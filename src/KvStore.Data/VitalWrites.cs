using KvStore.Storage;

namespace KvStore.Data;

/// <summary>Writes the small records without which a node cannot start or stop properly. They may use the reserve.</summary>
internal static class VitalWrites
{
    private static readonly WriteOptions Options = new() { Durability = Durability.Group, UsesReserve = true };

    /// <summary>Writes a batch durably. It is refused only if the reserve is used up too.</summary>
    public static WriteResult WriteVital(this LsmStore store, WriteBatch batch)
    {
        var result = store.Write(batch, Options);
        // The first write that finds the disk full is refused, and releases the reserve.
        return result.Status == WriteStatus.DiskFull ? store.Write(batch, Options) : result;
    }
}
