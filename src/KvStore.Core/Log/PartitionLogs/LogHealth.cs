namespace KvStore.Core.PartitionLogs;

/// <summary>The condition of one member's copy of a partition's log.</summary>
internal enum LogHealth : byte
{
    Intact,

    /// <summary>It takes a copy of the rows, and accepts no batch meanwhile.</summary>
    Copying,

    /// <summary>Some of its data is unreadable, and no copy has begun to replace it.</summary>
    Damaged,

    /// <summary>It has lost its vote, and has not recovered it yet.</summary>
    Abstaining,

    /// <summary>It differs from another member, and no majority agrees with it.</summary>
    Diverged,
}
