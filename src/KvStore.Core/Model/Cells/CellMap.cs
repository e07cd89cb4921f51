using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Cells;

/// <summary>
/// All cells of an object, by type and name. After a network partition, they may have several types. Immutable.
/// <para>A small map is entirely in memory, and is thread-safe. A large map is stored in pages at its <see cref="Holder"/>, and
/// must be opened there (<see cref="On"/>) to be read. Otherwise it is only a digest: counts and a hash sum.</para>
/// </summary>
internal sealed class CellMap
{
    /// <summary>The index of the by-score tree among the roots. Strings have no cells, so their index is free.</summary>
    internal const int Scores = (int)ObjectType.Bytes;

    /// <summary>The index of the <see cref="ExpiryIndex"/> among the roots.</summary>
    internal const int Expiries = (int)ObjectTypes.Last + 1;

    internal const int Trees = Expiries + 1;

    public static readonly CellMap None = new([null, .. Enumerable.Repeat(CellNode.Empty, Trees - 1)], bytes: 0, latestExpiry: 0);

    private readonly CellNode?[] _roots;

    internal CellMap(CellNode?[] roots, long bytes, long latestExpiry, PageLayout? layout = null, PageReader? pages = null)
    {
        _roots = roots;
        Bytes = bytes;
        LatestExpiry = latestExpiry;
        Layout = layout;
        Pages = pages;
        foreach (var root in roots.AsSpan(1)) Sum = unchecked(Sum + root!.Sum);
    }

    /// <summary>The size of all versions, each including <see cref="Cell.Overhead"/>.</summary>
    public long Bytes { get; }

    /// <summary>The sum of the hashes of all cells.</summary>
    public ulong Sum { get; }

    public bool IsEmpty => Bytes == 0;

    /// <summary>The time at which the last field of its hash expires; 0 if a field has no expiry, or there is none.</summary>
    public long FieldsEndAt => LatestExpiry != 0 && ByExpiry.Count == CountOf(ObjectType.Hash) ? LatestExpiry : 0;

    /// <summary>Whether it has a stream or a field with an expiry.</summary>
    public bool IsExtended => LatestExpiry != 0 || CountOf(ObjectType.Stream) > 0;

    /// <summary>The last type that its encoding lists. Each later one needs a higher cluster version.</summary>
    public ObjectType LastEncoded =>
        CountOf(ObjectType.Array) > 0 ? ObjectType.Array : IsExtended ? ObjectType.Stream : ObjectType.SortedSet;

    public bool IsLarge => Layout is not null;

    /// <summary>The node that stores the pages of a large map.</summary>
    public NodeId Holder => Layout?.Holder ?? NodeId.None;

    /// <summary>The batch's delta, if this digest is replicated from a batch.</summary>
    public CellChange? Change { get; private init; }

    /// <summary>The latest expiry of a field; 0 if none has one. It is part of a digest, so it needs no page.</summary>
    internal long LatestExpiry { get; }

    internal PageLayout? Layout { get; }

    internal PageReader? Pages { get; }

    /// <summary>
    /// A sorted set's members, keyed by <see cref="Score.Key"/>. Each replica derives this tree; it is neither sent nor hashed.
    /// </summary>
    internal CellTree ByScore => new(RootAt(Scores), Pages);

    internal ExpiryIndex ByExpiry => new(new CellTree(_roots[Expiries]!, Pages));

    public long CountOf(ObjectType type) => _roots[(int)type]!.Count;

    public Cell? Find(ObjectType type, ReadOnlySpan<byte> name) => TreeOf(type).Find(name);

    /// <summary>Enumerates the cells of a type lazily, in name order.</summary>
    public IEnumerable<Cell> All(ObjectType type) => _roots[(int)type] is CellNode.Leaf leaf ? leaf.Cells : TreeOf(type).From(0);

    /// <summary>Returns all cells of a type, in name order. They are copied unless they share a leaf.</summary>
    public ReadOnlySpan<Cell> ToSpan(ObjectType type) => _roots[(int)type] is CellNode.Leaf leaf ? leaf.Cells : [.. All(type)];

    /// <summary>Opens a large map on the store that holds its pages.</summary>
    public CellMap On(IPageStore store, BucketKey key) =>
        IsLarge ? new CellMap(_roots, Bytes, LatestExpiry, Layout, new PageReader(store, key, Layout)) : this;

    /// <summary>Returns the digest of a large map for another node that stores the same pages.</summary>
    public CellMap HeldBy(NodeId holder) => new(_roots, Bytes, LatestExpiry, Layout! with { Holder = holder });

    /// <summary>Returns the cells for another key, without reading a page. The former key must give them up.</summary>
    /// <param name="write">The rename; <see cref="CellWrite.None"/> in a strong bucket.</param>
    internal CellMap RenamedBy(CellWrite write)
    {
        var rename = Renames.By(write);
        var roots = Array.ConvertAll(_roots, root => root is null ? null : rename.ApplyTo(root));
        if (Layout is not { } layout) return new CellMap(roots, Bytes, LatestExpiry);
        layout = layout with
        {
            Roots = [.. layout.Roots.Select(rename.ApplyTo)],
            Name = layout.Name ?? Key.Create(Pages!.Key.Span.ToArray()),
            Renames = layout.Renames.Then(rename),
        };
        return new CellMap(roots, Bytes, LatestExpiry, layout, Pages!.With(layout));
    }

    /// <summary>Returns the map with this cell under the name; null removes the cell.</summary>
    public CellMap Set(ObjectType type, ReadOnlySpan<byte> name, Cell? cell) => Replace(type, Find(type, name), cell);

    /// <summary>Creates a small map.</summary>
    /// <param name="cellsOf">The cells of each type, sorted by name.</param>
    public static CellMap Of(Func<ObjectType, Cell[]> cellsOf)
    {
        var map = None;
        for (var type = ObjectType.Hash; type <= ObjectTypes.Last; type++) map = map.WithAll(type, cellsOf(type));
        return map;
    }

    /// <summary>Adds the sorted cells of a type to a small map that has none of that type.</summary>
    internal CellMap WithAll(ObjectType type, Cell[] cells)
    {
        if (cells.Length == 0) return this;
        CellNode?[] roots = [null, .. _roots.AsSpan(1)];
        var leaf = roots[(int)type] = new CellNode.Leaf(cells);
        if (type != ObjectType.Hash) return new CellMap(roots, Bytes + leaf.Bytes, LatestExpiry);
        var expiries = roots[Expiries] = ExpiryIndex.RootOf(cells);
        return new CellMap(roots, Bytes + leaf.Bytes, new ExpiryIndex(new CellTree(expiries, Pages: null)).ReadLatest());
    }

    /// <summary>Merges two small maps, cell by cell.</summary>
    internal static CellMap Merge(CellMap ours, KnownWrites ourKnownWrites, CellMap theirs, KnownWrites theirKnownWrites) =>
        ours.Sum == theirs.Sum ? ours
        : YieldsTo(ours, ourKnownWrites, theirs, theirKnownWrites) ? theirs
        : MergeCells(ours, ourKnownWrites, theirs, theirKnownWrites);

    /// <summary>
    /// Combines two different maps, at least one of them large, for a reader. The resulting digest has the types of both, and
    /// equals neither. Its fields end when those of both have.
    /// </summary>
    internal static CellMap DigestOf(CellMap a, CellMap b)
    {
        var roots = new CellNode?[Trees];
        for (var i = 1; i < Trees; i++) roots[i] = new CellNode.Stored(0, 0, Math.Max(a._roots[i]!.Count, b._roots[i]!.Count), 0);
        var ends = Array.TrueForAll([a, b], static map => map.FieldsEndAt != 0 || map.CountOf(ObjectType.Hash) == 0);
        roots[Expiries] = ends ? roots[(int)ObjectType.Hash] : CellNode.Empty;
        roots[Scores] = CellNode.Empty;
        return new CellMap(
            roots, Math.Max(a.Bytes, b.Bytes), ends ? Math.Max(a.LatestExpiry, b.LatestExpiry) : 0, a.Layout ?? b.Layout);
    }

    internal CellMap With(CellChange? change) => new(_roots, Bytes, LatestExpiry, Layout, Pages) { Change = change };

    /// <summary>Replaces the current cell of a name with another. Either may be null.</summary>
    internal CellMap Replace(ObjectType type, Cell? before, Cell? after)
    {
        if (before == after) return this;
        CellNode?[] roots = [.. _roots];
        roots[(int)type] = TreeOf(type).Set((before ?? after)!.Name.Span, after);
        var keepsScore = before is not null && after is not null && before.Value.Span.SequenceEqual(after.Value.Span);
        if (type == ObjectType.SortedSet && !keepsScore && roots[Scores] is { } scores)
        {
            if (before is not null) scores = new CellTree(scores, Pages).Set(Scored(before).Name.Span, null);
            if (after is not null && Scored(after) is var scored)
                scores = new CellTree(scores, Pages).Set(scored.Name.Span, scored);
            roots[Scores] = scores;
        }
        var latest = LatestExpiry;
        var oldExpiry = before?.ExpiresAt ?? 0;
        var newExpiry = after?.ExpiresAt ?? 0;
        if (oldExpiry != newExpiry)
        {
            var index = ByExpiry.Replace(before, after);
            roots[Expiries] = index.Tree.Root;
            latest = newExpiry >= latest ? newExpiry : oldExpiry == latest ? index.ReadLatest() : latest;
        }
        return new CellMap(roots, Bytes - (before?.Bytes ?? 0) + (after?.Bytes ?? 0), latest, Layout, Pages);
    }

    /// <summary>Removes a range of a type that has no index. It reads only the pages at the range's ends.</summary>
    internal CellMap Cut(ObjectType type, CellSpan range)
    {
        Invariant.Check(type.HasRanges(), "an index needs each removed cell");
        var roots = RootsAfter(new CellRemoval(TreeOf(type)), type, [range], out var bytes);
        return new CellMap(roots, bytes, LatestExpiry, Layout, Pages);
    }

    /// <summary>Replaces the cells of ascending ranges with what remains of them, in one pass. Not for a hash.</summary>
    internal CellMap Filter(ObjectType type, ReadOnlySpan<CellSpan> ranges, Func<Cell, Cell?> survivorOf)
    {
        Invariant.Check(type != ObjectType.Hash, "the index of expiries is changed field by field");
        var hasScores = type == ObjectType.SortedSet && _roots[Scores] is not null;
        List<(Cell Before, Cell? After)> rescored = [];
        var roots = RootsAfter(new CellRemoval(TreeOf(type), Survivor), type, ranges, out var bytes);
        if (rescored.Count > 0)
        {
            var oldKeys = CellSpan.OfEach(rescored.Select(static one => Scored(one.Before).Name));
            var scores = new CellRemoval(ByScore).Remove(oldKeys);
            foreach (var scored in rescored.Select(static one => one.After).OfType<Cell>().Select(Scored))
                scores = new CellTree(scores, Pages).Set(scored.Name.Span, scored);
            roots[Scores] = scores;
        }
        return new CellMap(roots, bytes, LatestExpiry, Layout, Pages);

        Cell? Survivor(Cell cell)
        {
            var survivor = survivorOf(cell);
            if (hasScores && survivor != cell) rescored.Add((cell, survivor));
            return survivor;
        }
    }

    internal CellTree TreeOf(ObjectType type) => new(_roots[(int)type]!, Pages);

    /// <summary>Returns a root. A small map builds its by-score tree on first use; racing threads build equal trees.</summary>
    internal CellNode RootAt(int index)
    {
        if (_roots[index] is { } root) return root;
        // The process shares None. A tree cached there would change how the pages of every later sorted set are split.
        if (CountOf(ObjectType.SortedSet) == 0) return CellNode.Empty;
        Cell[] scored = [.. All(ObjectType.SortedSet).Select(Scored)];
        Array.Sort(scored, static (a, b) => a.Name.Span.SequenceCompareTo(b.Name.Span));
        return _roots[index] = new CellNode.Leaf(scored);
    }

    private CellNode?[] RootsAfter(CellRemoval removal, ObjectType type, ReadOnlySpan<CellSpan> ranges, out long bytes)
    {
        CellNode?[] roots = [.. _roots];
        roots[(int)type] = removal.Remove(ranges);
        bytes = Bytes - removal.Bytes;
        return roots;
    }

    /// <summary>Whether a merge would give exactly their cells, as it does for a leader's next state. Builds no map.</summary>
    private static bool YieldsTo(CellMap ours, in KnownWrites ourKnownWrites, CellMap theirs, in KnownWrites theirKnownWrites)
    {
        for (var type = (int)ObjectType.Hash; type <= (int)ObjectTypes.Last; type++)
        {
            if (ours._roots[type] is not CellNode.Leaf { Cells: var left }
                || theirs._roots[type] is not CellNode.Leaf { Cells: var right })
                return false;
            for (int i = 0, j = 0; i < left.Length || j < right.Length;)
            {
                var order = i == left.Length ? 1
                    : j == right.Length ? -1
                    : left[i].Name.Span.SequenceCompareTo(right[j].Name.Span);
                var held = order <= 0 ? left[i++] : null;
                var arriving = order >= 0 ? right[j++] : null;
                if (Cell.Merge(held, ourKnownWrites, arriving, theirKnownWrites)?.Hash != arriving?.Hash) return false;
            }
        }
        return true;
    }

    private static CellMap MergeCells(CellMap ours, KnownWrites ourKnownWrites, CellMap theirs, KnownWrites theirKnownWrites) =>
        Of(type =>
        {
            if (ours.CountOf(type) + theirs.CountOf(type) == 0) return [];
            var kept = new List<Cell>((int)theirs.CountOf(type));
            foreach (var (own, other) in Cell.Pair(ours.All(type), theirs.All(type)))
            {
                if (Cell.Merge(own, ourKnownWrites, other, theirKnownWrites) is { } cell) kept.Add(cell);
            }
            return [.. kept];
        });

    private static Cell Scored(Cell member) =>
        new(Score.Key(Score.Read(member.Value.Span), member.Name.Span), member.Value, CellWrite.None);
}
