namespace KvStore.Node.Disk;

/// <summary>What a replica has lost to damage, and has not recovered yet.</summary>
internal enum ReplicaLoss
{
    None,

    /// <summary>A range of records, which it does not serve until it has compared with the other primaries.</summary>
    Records,

    /// <summary>Its metadata, and so its promises. It stays closed until the healer has replaced them.</summary>
    Metadata,
}
