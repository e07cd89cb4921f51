using KvStore.Core.AntiEntropy;
using KvStore.Core.Cells;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>The renames among the states of one write. They make the merge of one key depend on another. Immutable.</summary>
internal sealed class RenameSet
{
    private readonly Dictionary<BucketKey, ulong> _sumOfSource = [];

    private RenameSet()
    {
    }

    /// <summary>Returns null if no state results from a rename.</summary>
    public static RenameSet? In(IReadOnlyList<KeyState> states)
    {
        RenameSet? renames = null;
        for (var i = 0; i < states.Count; i++)
        {
            if (states[i].Set.Cells.Change?.Rename is not { } rename) continue;
            renames ??= new RenameSet();
            renames._sumOfSource[states[i].Key with { Key = rename.Source }] = rename.SourceSum;
        }
        return renames;
    }

    public bool IsSource(BucketKey key) => _sumOfSource.ContainsKey(key);

    /// <summary>Whether these are the cells that one of the renames takes from the key.</summary>
    public bool Takes(BucketKey key, CellMap cells) => _sumOfSource.TryGetValue(key, out var sum) && sum == cells.Sum;

    public bool HasAllSources(Func<BucketKey, CellMap> cellsOf) => _sumOfSource.Keys.All(key => Takes(key, cellsOf(key)));

    /// <summary>Returns the merge of one of the states, with the cells moved from their former key to the new one.</summary>
    /// <param name="key">The key of the state.</param>
    /// <param name="merge">Its merge without regard to other keys.</param>
    /// <param name="cellsOf">Returns the cells that a key had before the write, opened for reading.</param>
    public LargeMerge Adjust(BucketKey key, LargeMerge merge, Func<BucketKey, CellMap> cellsOf)
    {
        if (Takes(key, merge.Held.Cells)) merge = merge with { Held = merge.Held.With(CellMap.None) };
        if (merge.Arriving.Cells.Change?.Rename is not { } rename) return merge;
        var source = cellsOf(key with { Key = rename.Source });

        // A replica that has seen the rename has since replaced or reaped its result.
        var isNew = !merge.OurKnownWrites.Covers(rename.Write.Dot);
        return isNew && source.Sum == rename.SourceSum ? merge with { Source = source } : merge;
    }
}
