using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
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
    public static IEnumerable<(Key Key, SiblingSet Held)> MergeInto(
        PartitionCopy copy, IEnumerable<(Key Key, SiblingSet Held)> states, List<PreparedPart> committed, Func<Key, bool> takes)
    {
        var results = new Queue<IGrouping<Key, KeyState>>(
            committed.Where(part => !copy.HasSeen(part.FirstDot)).SelectMany(part => part.Results())
                .GroupBy(result => result.Key.Key).Where(ofKey => takes(ofKey.Key)).OrderBy(ofKey => ofKey.Key));
        foreach (var state in states)
        {
            while (results.TryPeek(out var earlier) && earlier.Key.CompareTo(state.Key) < 0)
                yield return Merge(copy, SiblingSet.Empty, results.Dequeue());
            var isChanged = results.TryPeek(out var next) && next.Key == state.Key;
            yield return isChanged ? Merge(copy, state.Held, results.Dequeue()) : state;
        }
        foreach (var rest in results) yield return Merge(copy, SiblingSet.Empty, rest);
    }

    /// <summary>
    /// The change of a large object needs its base, so results are merged in causal order. A copy without the base stays as it
    /// is: a majority has it.
    /// </summary>
    private static (Key, SiblingSet) Merge(PartitionCopy copy, SiblingSet held, IGrouping<Key, KeyState> results)
    {
        foreach (var (key, result) in results.OrderBy(one => results.Count(other => one.Set.Context.Covers(other.Set.Context))))
        {
            if (held.Context.Covers(result.Context)) continue;
            var opened = copy.Pages is { } pages ? held.With(held.Cells.On(pages, key)) : held;
            held = new LargeMerge(opened, result, SeenEvents.None, SeenEvents.None).Result();
        }
        return (results.Key, held);
    }
}
