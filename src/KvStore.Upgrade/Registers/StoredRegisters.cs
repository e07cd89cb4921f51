using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Wire;
using KvStore.Wire.Formats;

namespace KvStore.Upgrade.Registers;

/// <summary>
/// Reads the registers in a node's engine. Its methods throw <see cref="WireFormatException"/> for a malformed record.
/// </summary>
internal static class StoredRegisters
{
    /// <summary>Enumerates the registers of a partition, of all buckets.</summary>
    public static IEnumerable<(BucketKey Name, Register Register)> In(LsmStore store, PartitionId partition) =>
        Under(store, DataKeys.InPartition(partition, RetiredRecords.RegisterArea));

    /// <summary>Enumerates the registers of a bucket in a partition, in the order of their keys.</summary>
    public static IEnumerable<(Key Key, Register Held)> In(LsmStore store, PartitionId partition, BucketDefinition bucket) =>
        from entry in Under(store, DataKeys.BucketStart(partition, RetiredRecords.RegisterArea, bucket.Name, 0))
        // Emptying a bucket has deleted no register.
        where entry.Register.Accepted.Epoch >= bucket.CreatedAt
        select (entry.Name.Key, entry.Register);

    /// <summary>Returns the highest ballot and the highest version of the registers that the node has removed.</summary>
    public static (Ballot Ballot, ulong Version) FloorOf(LsmStore store, PartitionId partition)
    {
        if (store.Get(DataKeys.InPartition(partition, RetiredRecords.FloorArea)) is not { } bytes) return default;
        var reader = new WireReader(bytes);
        return (reader.Ballot(), reader.Number());
    }

    private static IEnumerable<(BucketKey Name, Register Register)> Under(LsmStore store, byte[] prefix)
    {
        foreach (var (key, value) in store.Scan(prefix))
        {
            if (!DataKeys.TryReadUnder(RetiredRecords.RegisterArea, key, out _, out var name))
                throw new WireFormatException("the key of a register is damaged");
            if (Register.Decode(value) is { } register) yield return (name, register);
        }
    }
}
