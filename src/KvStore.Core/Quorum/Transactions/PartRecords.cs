using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// Merges the records of <see cref="PreparedPart"/>s. Unlike a key, a record is not changed by what another replica lacks.
/// <para>Invariant: a replica gives up a part only for one of a later round, or for a <see cref="PartEnd"/>. If the part is
/// committed, its results are merged in the same write. Every primary that has stored a committed part therefore has either
/// the part or its results.</para>
/// </summary>
internal static class PartRecords
{
    /// <summary>Returns the next state of a record. An ended one is empty: it needs no tombstone.</summary>
    /// <param name="parts">The replica's parts.</param>
    /// <param name="record">The record's name.</param>
    /// <param name="held">Its state.</param>
    /// <param name="incoming">Another replica's state, or an end.</param>
    /// <param name="seen">Covers a part only if the replica that prepared it has ended it, and any result has arrived.</param>
    public static SiblingSet Merge(HeldParts parts, BucketKey record, SiblingSet held, SiblingSet incoming, SeenEvents seen)
    {
        var transaction = PartKeys.TransactionOf(record);
        if (PartEnd.In(incoming) is { } end) return End(parts, transaction, held, end.Round);
        var kept = parts.In(transaction, held);
        var merged = held;
        foreach (var part in parts.In(transaction, incoming))
        {
            var dot = part.Version.Dot;
            var round = kept.Count > 0 ? kept[0].Round : -1;
            if (part.Round < round || held.Contains(dot) || seen.Covers(dot) || parts.HasEnded(transaction, part.Round)) continue;
            if (part.Round > round) kept.Clear();
            kept.Add(part);
            merged = kept.Count == 1 && incoming.Count == 1 ? incoming : StateOf(kept);
        }

        return merged;
    }

    /// <summary>Returns the state of a record after the parts up to a round have ended.</summary>
    public static SiblingSet End(HeldParts parts, RequestId transaction, SiblingSet held, int round)
    {
        parts.OnEnded(transaction, round);
        // If the record has become unreadable, no store follows that would update the index.
        if (held.IsEmpty && parts.Of(transaction).All(part => part.Round <= round)) parts.Update(transaction, held, held);
        return parts.In(transaction, held) is [var first, ..] && first.Round > round ? held : SiblingSet.Empty;
    }

    /// <summary>Whether states that begin with that of a record would end a committed part without all its results.</summary>
    public static bool LacksResults(HeldParts parts, SiblingSet held, ImmutableArray<KeyState> states)
    {
        if (PartEnd.In(states[0].Set) is not { } end) return false;
        foreach (var part in parts.In(PartKeys.TransactionOf(states[0].Key), held))
        {
            if (part.Round > end.Round || !end.Decision.Commits(part.Stamp)) continue;
            if (AreResultsOf(part, states.AsSpan()[1..])) return false;
            var clocks = states.ToDictionary(static state => state.Key, static state => state.Set.Context);
            return part.Results().Any(result => clocks.GetValueOrDefault(result.Key)?.Covers(result.Set.Context) != true);
        }

        return false;
    }

    /// <summary>
    /// Whether states that begin with a part's record leave a replica with other cells than those that the part renames, because
    /// it has a concurrent write. It could not commit the part alone, so it must not count toward the majority that stores it.
    /// </summary>
    /// <param name="parts">The replica's parts.</param>
    /// <param name="states">The states that have arrived.</param>
    /// <param name="merged">The results of their merges.</param>
    public static bool LacksSource(HeldParts parts, ImmutableArray<KeyState> states, SiblingSet[] merged)
    {
        if (!PartKeys.IsRecord(states[0].Key)) return false;
        for (var i = 1; i < states.Length; i++)
        {
            var (key, sent) = states[i];
            if (!sent.Cells.IsLarge || sent.Cells.Sum == merged[i].Cells.Sum) continue;
            var prepared = parts.In(PartKeys.TransactionOf(states[0].Key), states[0].Set);
            if (prepared.Exists(part => part.Renames?.Takes(key, sent.Cells) == true)) return true;
        }

        return false;
    }

    /// <summary>Returns the states with which a replica ends its own part, without a leader.</summary>
    public static ImmutableArray<KeyState> EndOf(PreparedPart part, TransactionDecision decision) =>
    [
        new(PartKeys.RecordOf(part.Name.Id), new PartEnd(part.Round, decision).ToState()),
        .. decision.Commits(part.Stamp) ? part.Results() : [],
    ];

    /// <summary>That is the usual case, in which a replica ends its own part.</summary>
    private static bool AreResultsOf(PreparedPart part, ReadOnlySpan<KeyState> states)
    {
        var results = part.Results();
        if (results.Count != states.Length) return false;
        for (var i = 0; i < states.Length; i++)
        {
            if (!ReferenceEquals(results[i].Set, states[i].Set)) return false;
        }

        return true;
    }

    private static SiblingSet StateOf(List<PreparedPart> parts) => SiblingSet.Wrap(
        parts.Aggregate(VersionVector.Empty, static (clock, part) => clock.With(part.Version.Dot)),
        [.. parts.Select(static part => part.Version).OrderBy(static version => version.Dot)]);
}
