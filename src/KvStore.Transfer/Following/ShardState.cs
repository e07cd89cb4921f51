namespace KvStore.Transfer.Following;

/// <summary>A place in a primary's replication stream.</summary>
/// <param name="History">The replication ID.</param>
/// <param name="Offset">The number of bytes that precede the place.</param>
/// <param name="Database">The database that the stream has selected there.</param>
internal sealed record StreamPosition(string History, long Offset, int Database = 0);

/// <summary>What the shadow copy stores about a shard of the source.</summary>
/// <param name="Number">Identifies the shard's records.</param>
/// <param name="NodeIds">The node IDs of its primary and its replicas, by which it is recognized after a failover.</param>
internal sealed record ShardState(int Number, IReadOnlyList<string> NodeIds)
{
    /// <summary>The place at which the source had exactly these keys; null if only a snapshot can continue them.</summary>
    public StreamPosition? Position { get; init; }

    /// <summary>Counts the snapshots. A record with a lower number was not in the latest one.</summary>
    public ulong Generation { get; init; }
}
