namespace KvStore.Backups.Full;

/// <summary>How long a node keeps its commit log for the holder of a checkpoint.</summary>
internal enum LogUse
{
    None,

    /// <summary>Until the node restarts, or the holder has been silent for a lease.</summary>
    Once,

    /// <summary>Until the holder is dropped. The node reports its progress.</summary>
    Follow,
}
