namespace KvStore.Core.Replication;

/// <summary>The role of a replica in its partition.</summary>
internal enum ReplicaRole : byte
{
    /// <summary>A primary, or a future primary while the partition moves.</summary>
    Primary = 0,

    /// <summary>A fallback, which holds copies for unreachable primaries until they return.</summary>
    Fallback = 1,
}
