namespace KvStore.Core.Placement;

/// <summary>
/// The state of one partition during a ring change. Each step takes its own epoch, and is proposed only after all live old and
/// new primaries have fenced and drained the previous one.
/// </summary>
internal enum MovePhase
{
    /// <summary>The change does not touch this partition's replicas.</summary>
    None = 0,

    /// <summary>The move has not started. Only the old primaries serve the partition.</summary>
    Waiting = 1,

    /// <summary>Writes need W old and W new primaries. Reads use the old primaries while the new ones are filled.</summary>
    WriteBothReadOld = 2,

    /// <summary>Writes still need both sets. Reads use the new primaries, which are filled.</summary>
    WriteBothReadNew = 3,

    /// <summary>Only the new primaries serve the partition. Other partitions may still be moving.</summary>
    Done = 4,
}
