using KvStore.Storage.Format;

namespace KvStore.Storage.Compactions;

/// <summary>The action that a compaction performs on its tables.</summary>
internal enum CompactionKind
{
    /// <summary>Merges them into new tables of the output level.</summary>
    Merge,

    /// <summary>Moves the single table to the output level unchanged, because nothing there overlaps it.</summary>
    Move,

    /// <summary>Deletes them, because a range tombstone covers all their entries and no snapshot needs those.</summary>
    Drop,

    /// <summary>Rewrites the single table in its level without the values that a <see cref="TablePurge"/> finds.</summary>
    Purge,
}

/// <summary>A compaction chosen by the picker.</summary>
internal sealed record Compaction(CompactionKind Kind, int Level, int OutputLevel, TableInfo[] Inputs, TableInfo[] Overlapped)
{
    /// <summary>Whether its output will soon be rewritten, and is therefore compressed like a flush.</summary>
    internal bool IsShortLived { get; init; }

    /// <summary>The bytes that a purge may write. It does nothing if it would need more.</summary>
    internal long PurgeRoom { get; init; }

    /// <summary>The disk space that it needs before it frees any.</summary>
    internal long MaxOutputBytes => Kind switch
    {
        CompactionKind.Merge => InputBytes,
        CompactionKind.Purge => Math.Clamp(PurgeRoom, 0, InputBytes),
        _ => 0,
    };

    internal IEnumerable<TableInfo> All => Inputs.Concat(Overlapped);

    internal long InputBytes => All.Sum(table => table.FileSize);
}
