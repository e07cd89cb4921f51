using KvStore.Storage.Format;

namespace KvStore.Storage.Compactions;

/// <summary>What the replacement of a key range keeps from compactions while it runs. Used under the store's gate.</summary>
internal sealed class RangeClaim(UserKeyRange range)
{
    internal UserKeyRange Range => range;

    /// <summary>Whether level 0 waits, so that the table of its flush is not merged into larger ones.</summary>
    internal bool HoldsLevel0 { get; set; }

    /// <summary>The tables that it removes or adds.</summary>
    internal FileNumber[] Tables { get; set; } = [];

    /// <summary>The levels to which it adds tables.</summary>
    internal int[] Levels { get; set; } = [];

    /// <summary>Whether the output of a compaction could take the place of the new tables.</summary>
    internal bool Excludes(Compaction compaction, KeyBoundaries boundaries) =>
        Levels.Contains(compaction.OutputLevel) && compaction.MaySpan(range, boundaries);
}
