using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;

namespace KvStore.Core.Restoring;

/// <summary>
/// Merges the nodes' backup copies of one bucket in one partition into the state that the cluster would have converged to. The
/// copies may lag behind each other, and some may be missing. Fallbacks and former primaries contribute their data, but only
/// a complete primary's copy can prove that a value was deleted without a tombstone.
/// </summary>
internal sealed class CopyMerge(
    BucketDefinition bucket, PreferenceList preferenceList, IReadOnlyList<PartitionCopy> copies, long wallMilliseconds)
{
    private bool _differs;

    /// <summary>Is called with the expiry of each key that is left out because it has expired.</summary>
    public Action<long>? OnExpired { get; init; }

    /// <summary>A node whose copy alone gives the same result for all states merged so far, or null.</summary>
    public NodeId? Sufficient =>
        _differs ? null : copies.FirstOrDefault(copy => IsOfBucket(copy) && IsCompletePrimary(copy))?.Node;

    /// <summary>The number of copies from complete primaries. If it is zero, the set of keys is unknown.</summary>
    public int CompletePrimaries => copies.Count(IsCompletePrimary);

    /// <summary>Whether every write that W primaries acknowledged is in one of the copies.</summary>
    public bool OverlapsEveryWrite =>
        CompletePrimaries + bucket.Quorum.Among(preferenceList.Primaries.Length).W > preferenceList.Primaries.Length;

    /// <summary>
    /// Returns a key's visible content: nothing, its strings, or the parts of its object, which are read lazily.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="held">The key's state in each copy, or null.</param>
    public IEnumerable<RestoredKey> Merge(Key key, SiblingSet?[] held) => AgreedString(held) is not { } value
        ? MergeAll(key, held)
        : value.IsPast(wallMilliseconds) ? Gone(value.ExpiresAt) : [new RestoredKey(key, [value])];

    /// <summary>Returns a key's whole merged state, with all its cells in memory.</summary>
    /// <param name="key">The key.</param>
    /// <param name="held">The key's state in each copy, or null.</param>
    public SiblingSet StateOf(Key key, SiblingSet?[] held)
    {
        var all = MergeSiblings(held);
        return all.IsPlain ? all : all.With(CellMap.Of(type => [.. CellsOf(key, held, type)]));
    }

    /// <summary>Returns the single value of a key whose state is the same in all copies that count, as it usually is.</summary>
    private RestoredValue? AgreedString(SiblingSet?[] held)
    {
        SiblingSet? agreed = null;
        for (var i = 0; i < held.Length; i++)
        {
            if (!IsOfBucket(copies[i]) || (held[i] is null && !IsCompletePrimary(copies[i]))) continue;
            if (held[i] is not { IsPlain: true, Count: 1 } state || agreed?.StateEquals(state) == false) return null;
            agreed = state;
        }
        return agreed is not null && agreed.Siblings[0] is { IsTombstone: false } only ? ValueOf(only) : null;
    }

    private SiblingSet MergeSiblings(SiblingSet?[] held)
    {
        var all = SiblingSet.Empty;
        for (var i = 0; i < held.Length; i++)
        {
            if (held[i] is { } state && IsOfBucket(copies[i])) all = SiblingSet.Sync(all, state.With(CellMap.None));
        }
        for (var i = 0; i < held.Length; i++)
        {
            var state = held[i]?.With(CellMap.None) ?? SiblingSet.Empty;
            if (!all.StateEquals(state) && IsOfBucket(copies[i]) && IsCompletePrimary(copies[i]))
                all = WithoutForgotten(all, state, copies[i]);
        }
        return all;
    }

    private IEnumerable<RestoredKey> MergeAll(Key key, SiblingSet?[] held)
    {
        _differs = true;
        var all = MergeSiblings(held);
        // One cell of each type decides which head is shown, and whether a hash has expired with its last field.
        var firsts = all.IsPlain
            ? CellMap.None
            : CellMap.Of(type => [.. Living(type).Concat(CellsOf(key, held, type)).Take(1)]);
        return SiblingView.ToCopy(all.With(firsts), bucket.Conflicts, wallMilliseconds) switch
        {
            [] => Gone(all.Siblings.ToArray().Select(one => one.IsTombstone ? 0 : one.ExpiresAt).DefaultIfEmpty().Max()),
            [{ Type: not ObjectType.Bytes } head] =>
                RestoredPart.Split(new RestoredKey(key, [ValueOf(head)]), head.Type, all.Hash, head.Request, Living(head.Type)),
            var strings => [new RestoredKey(key, [.. strings.Select(ValueOf)])],
        };

        IEnumerable<Cell> Living(ObjectType type) =>
            CellsOf(key, held, type).Where(cell => !cell.ToMember().IsExpiredAt(wallMilliseconds));
    }

    /// <summary>
    /// Merges an object's cells. A version survives unless a copy has seen its write and does not contain it. If all copies
    /// agree, only one is read.
    /// </summary>
    private IEnumerable<Cell> CellsOf(Key key, SiblingSet?[] held, ObjectType type)
    {
        if (!Array.Exists(held, state => state?.Cells.CountOf(type) > 0)) return [];
        var sides = copies.Zip(held, static (copy, state) => (Copy: copy, State: state ?? SiblingSet.Empty))
            .Where(side => IsOfBucket(side.Copy) && (!side.State.IsEmpty || IsCompletePrimary(side.Copy))).ToList();
        var name = new BucketKey(bucket.Name, key);
        if (sides.TrueForAll(side => side.State.StateEquals(sides[0].State)))
            return sides[0].Copy.ReadCells(name, sides[0].State.Cells, type);
        var cells = Enumerable.Empty<Cell>();
        var clock = VersionVector.Empty;
        foreach (var (copy, state) in sides)
        {
            var known = IsCompletePrimary(copy) ? state.Context.Join(copy.Seen()) : state.Context;
            var ourKnownWrites = new KnownWrites(clock, SeenEvents.None);
            var theirKnownWrites = new KnownWrites(known, SeenEvents.None);
            cells = Cell.Pair(cells, copy.ReadCells(name, state.Cells, type))
                .Select(pair => Cell.Merge(pair.Ours, ourKnownWrites, pair.Theirs, theirKnownWrites)).OfType<Cell>();
            clock = clock.Join(known);
        }
        return cells;
    }

    /// <summary>
    /// Removes the siblings that a primary has seen but does not store. They were superseded, or deleted and reaped.
    /// </summary>
    private static SiblingSet WithoutForgotten(SiblingSet all, SiblingSet held, PartitionCopy primary)
    {
        var kept = Array.FindAll(all.Siblings.ToArray(), sibling => held.Contains(sibling.Dot) || !primary.HasSeen(sibling.Dot));
        return kept.Length == 0 ? SiblingSet.Empty : SiblingSet.Of(all.Context, kept);
    }

    private RestoredKey[] Gone(long expiresAt)
    {
        if (expiresAt != 0 && expiresAt <= wallMilliseconds) OnExpired?.Invoke(expiresAt);
        return [];
    }

    private static RestoredValue ValueOf(Sibling sibling) => new(sibling.Value, sibling.ExpiresAt);

    /// <summary>A replica deletes the keys of an emptied or dropped bucket before it raises its fence.</summary>
    private bool IsOfBucket(PartitionCopy copy) => copy.Meta.Fence >= bucket.CreatedAt;

    private bool IsCompletePrimary(PartitionCopy copy) => copy.IsCompletePrimaryIn(preferenceList);
}
