namespace KvStore.Node.Replication;

/// <summary>The size of a replica's partition, which decides whether it is scanned or indexed.</summary>
/// <param name="Keys">The number of keys, including tombstones.</param>
/// <param name="Bytes">The size of the keys and values that are counted.</param>
/// <param name="IsLarge">See <see cref="Core.Replication.ReplicaOptions.IsLarge"/>.</param>
internal readonly record struct PartitionSize(long Keys, long Bytes, bool IsLarge);
