namespace KvStore.Node.Disk;

/// <summary>The kinds of work that yield to requests. Each has its own rate in <see cref="BackgroundPace"/>.</summary>
internal enum PacedWork
{
    /// <summary>States that are sent to another node, by a move or a repair. They count with their stored size.</summary>
    Transfer,

    /// <summary>Reads of a whole partition.</summary>
    Scan,

    Compaction,

    /// <summary>Table files that are read for a backup.</summary>
    Backup,
}
