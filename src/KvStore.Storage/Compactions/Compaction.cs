using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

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

    /// <summary>Turns a move into a merge if the table would cross a boundary of its new level.</summary>
    internal Compaction Respecting(KeyBoundaries boundaries) =>
        Kind == CompactionKind.Move && boundaries.In(OutputLevel).AreCrossed(Inputs[0], Inputs[0])
            ? this with { Kind = CompactionKind.Merge }
            : this;

    /// <summary>Whether an output table may reach across a range in which the inputs have nothing.</summary>
    internal bool MaySpan(UserKeyRange range, KeyBoundaries boundaries) =>
        Kind != CompactionKind.Drop
        && !boundaries.In(OutputLevel).Divide(range)
        && All.Any(table => TableSet.Overlaps(table, range.Begin, null))
        && All.Any(table => TableSet.Overlaps(table, null, range.End));
}
