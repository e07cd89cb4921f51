using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Core.Transactions;

namespace KvStore.Core.Restoring;

/// <summary>Finishes, in one copy of a backup, the committed parts that any copy of its partition has. Pure.</summary>
internal static class CommittedResults
{
    /// <summary>Returns a copy's states with the results merged into them, in the order of their keys.</summary>
    /// <param name="copy">The copy. If it has seen a part's dots, it has the results already, or has reaped them.</param>
    /// <param name="states">Its selected states, in the order of their keys.</param>
    /// <param name="committed">The parts.</param>
    /// <param name="takes">Whether a key is selected.</param>
    /// <param name="stateOf">Reads the copy's state of any key, for the source of a rename.</param>
    public static IEnumerable<(Key Key, SiblingSet Held)> MergeInto(
        PartitionCopy copy, IEnumerable<(Key Key, SiblingSet Held)> states, List<PreparedPart> committed, Func<Key, bool> takes,
        Func<Key, SiblingSet> stateOf)
    {
        var unseen = committed.Where(part => !copy.HasSeen(part.FirstDot))
            .SelectMany(part => part.Results(), (part, result) => new Result(result, part.Renames));
        var results = new Queue<IGrouping<Key, Result>>(
            unseen.GroupBy(result => result.State.Key.Key).Where(ofKey => takes(ofKey.Key)).OrderBy(ofKey => ofKey.Key));
        foreach (var state in states)
        {
            while (results.TryPeek(out var earlier) && earlier.Key.CompareTo(state.Key) < 0)
                yield return Merge(copy, SiblingSet.Empty, results.Dequeue(), stateOf);
            var isChanged = results.TryPeek(out var next) && next.Key == state.Key;
            yield return isChanged ? Merge(copy, state.Held, results.Dequeue(), stateOf) : state;
        }
        foreach (var rest in results) yield return Merge(copy, SiblingSet.Empty, rest, stateOf);
    }

    /// <summary>
    /// The change of a large object needs its base, so results are merged in causal order. A copy without the base stays as it
    /// is: a majority has it.
    /// </summary>
    private static (Key, SiblingSet) Merge(
        PartitionCopy copy, SiblingSet held, IGrouping<Key, Result> results, Func<Key, SiblingSet> stateOf)
    {
        var ordered = results.OrderBy(one => results.Count(other => one.State.Set.Context.Covers(other.State.Set.Context)));
        foreach (var ((key, result), renames) in ordered)
        {
            if (held.Context.Covers(result.Context)) continue;
            var merge = new LargeMerge(held.With(Open(key, held)), result, SeenEvents.None, SeenEvents.None);
            held = (renames?.Adjust(key, merge, source => Open(source, stateOf(source.Key))) ?? merge).Result();
        }
        return (results.Key, held);

        CellMap Open(BucketKey key, SiblingSet state) => copy.Pages is { } pages ? state.Cells.On(pages, key) : state.Cells;
    }

    /// <summary>The result of a part for one key, and the renames of that part.</summary>
    private readonly record struct Result(KeyState State, RenameSet? Renames);
}
