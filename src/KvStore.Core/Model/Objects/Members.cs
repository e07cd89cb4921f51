using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;

namespace KvStore.Core.Objects;

/// <summary>
/// A hash, list, set, sorted set or stream as commands see it: members in name order, without versions. Immutable: a change
/// returns a new instance that tracks the touched names. Operations take logarithmic time, and enumerations are lazy. The fields
/// of a hash include those that have expired.
/// <para>The members of a large object are read from disk, and only during their batch. Any operation may then throw a
/// <see cref="CellsException"/>.</para>
/// </summary>
internal sealed class Members
{
    /// <summary>What a member of a removed range counts in <see cref="TouchedBytes"/>: its share of deleting its page.</summary>
    private const int CutMemberBytes = 4;

    private Members(ObjectType type, CellMap cells, CellMap? origin)
    {
        Type = type;
        Cells = cells;
        Origin = origin;
    }

    public ObjectType Type { get; }

    public long Count => Cells.CountOf(Type);

    /// <summary>The approximate stored size.</summary>
    public long Bytes => Cells.Bytes;

    /// <summary>The number of a hash's fields that have an expiry.</summary>
    public long Expiring => Type == ObjectType.Hash ? Cells.ByExpiry.Count : 0;

    /// <summary>The time at which the last field of a hash expires; 0 if a member has no expiry.</summary>
    public long EndsAt => Type == ObjectType.Hash ? Cells.FieldsEndAt : 0;

    /// <summary>The bytes written or removed since the object was loaded or created.</summary>
    public long TouchedBytes { get; private init; }

    /// <summary>The longest name or value that was written since then, in bytes.</summary>
    public int Longest { get; private init; }

    internal CellMap Cells { get; }

    /// <summary>The stored cells that it derives from; null for a new object.</summary>
    internal CellMap? Origin { get; }

    internal ImmutableStack<ReadOnlyMemory<byte>> Touched { get; private init; } = [];

    /// <summary>The ranges that were removed. Their names are not in <see cref="Touched"/>.</summary>
    internal ImmutableStack<CellSpan> Cuts { get; private init; } = [];

    /// <summary>Whether a range of members can be removed as such, without listing their names.</summary>
    internal bool HasRanges => Type.HasRanges() && Cells.Pages is { HasRanges: true };

    /// <summary>Whether it was built in bulk from its origin, so that <see cref="Touched"/> lacks some changes.</summary>
    internal bool IsRebuilt { get; private init; }

    /// <summary>Whether an element has moved to an end of its own list since the list was loaded.</summary>
    internal bool IsRotated { get; private init; }

    /// <summary>Whether members may have other names than in the origin, so that a scan could miss or repeat them.</summary>
    internal bool IsRearranged => IsRebuilt || IsRotated;

    public static Members Empty(ObjectType type) => new(type, CellMap.None, origin: null);

    /// <summary>Creates an object in bulk, which is cheaper than adding members one by one.</summary>
    /// <exception cref="ArgumentException">The names do not ascend, or a member is invalid for the type.</exception>
    public static Members OfSorted(ObjectType type, IEnumerable<Member> members)
    {
        var cells = new List<Cell>();
        var longest = 0;
        foreach (var member in members)
        {
            if (!member.Fits(type) || (cells.Count > 0 && cells[^1].Name.Span.SequenceCompareTo(member.Name.Span) >= 0))
                throw new ArgumentException("Members must be valid for the type, unique and sorted by name.", nameof(members));
            cells.Add(Cell.Of(member, CellWrite.None));
            longest = Math.Max(longest, Math.Max(member.Name.Length, member.Value.Length));
        }
        var map = CellMap.Of(of => of == type ? [.. cells] : []);
        return new Members(type, map, origin: null) { TouchedBytes = map.Bytes, Longest = longest };
    }

    /// <summary>Returns a view of the latest version of each stored cell.</summary>
    public static Members Of(ObjectType type, CellMap stored) => new(type, stored, stored);

    public Member? Find(ReadOnlySpan<byte> name) => Cells.Find(Type, name)?.ToMember();

    /// <summary>Counts the fields of a hash that have expired by this time.</summary>
    public long CountExpired(long time) => Expiring == 0 ? 0 : Cells.ByExpiry.CountUntil(time);

    /// <summary>Enumerates the names of a hash's fields that have an expiry, earliest first.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> NamesByExpiry() => Cells.ByExpiry.Names();

    /// <summary>Returns the number of names below this one.</summary>
    public long RankOf(ReadOnlySpan<byte> name) => Cells.TreeOf(Type).Below(name).Count;

    /// <summary>Returns the member at a zero-based rank in name order, which for a list is its index.</summary>
    public Member At(long rank) => From(rank).First();

    /// <summary>Enumerates the members from a rank, forward or backward. Empty if the rank is out of range.</summary>
    public IEnumerable<Member> From(long rank, bool backwards = false) =>
        Cells.TreeOf(Type).From(rank, backwards).Select(static cell => cell.ToMember());

    /// <summary>Returns the number of sorted set members with a lower score, or with this score and a lower name.</summary>
    public long RankByScore(double score, ReadOnlySpan<byte> name) => Cells.ByScore.Below(Score.Key(score, name)).Count;

    /// <summary>As <see cref="From"/>, in the order of a sorted set.</summary>
    public IEnumerable<Member> ByScoreFrom(long rank, bool backwards = false) =>
        Cells.ByScore.From(rank, backwards).Select(static cell => new Member(cell.Name[Score.Size..], cell.Value));

    /// <summary>
    /// Writes a member. Writing an unchanged value still counts, so that the member survives a concurrent removal.
    /// </summary>
    public Members With(ReadOnlyMemory<byte> name, ReadOnlyMemory<byte> value = default) => With(new Member(name, value));

    /// <summary>Writes a member with its expiry.</summary>
    public Members With(Member member)
    {
        Invariant.Check(member.Fits(Type));
        var (name, value) = member;
        return Touch(
            Cells.Set(Type, name.Span, Cell.Of(member, CellWrite.None)), name, value.Length,
            Math.Max(name.Length, value.Length));
    }

    /// <summary>Changes the expiry of a hash's existing field by a <see cref="Touches">touch</see>.</summary>
    public Members WithExpiry(ReadOnlyMemory<byte> name, long expiresAt, long now)
    {
        var cell = Cells.Find(Type, name.Span)!;
        if (cell.Write == CellWrite.None) return With(cell.ToMember() with { ExpiresAt = expiresAt });
        var at = HybridTimestamp.AtMilliseconds(now).After(cell.TouchedAt);
        var touched = new Cell(cell.Name, cell.Value, cell.Write, cell.Earlier, expiresAt, at, cell.InheritedHash);
        return Touch(Cells.Replace(Type, cell, touched), name, cell.Value.Length + (cell.Earlier?.Bytes ?? 0), longest: 0);
    }

    /// <summary>Removes a member; returns this instance if it is absent.</summary>
    public Members Without(ReadOnlyMemory<byte> name) =>
        Cells.Set(Type, name.Span, null) is var cells && cells != Cells ? Touch(cells, name, 0, 0) : this;

    /// <summary>Removes many members in one pass. Not for a hash.</summary>
    public Members WithoutAll(IReadOnlyList<ReadOnlyMemory<byte>> names)
    {
        var cells = Cells.Filter(Type, CellSpan.OfEach(names), survivorOf: static _ => null);
        var touched = Origin is null ? Touched : names.Aggregate(Touched, static (all, name) => all.Push(name));
        return Changed(cells, touched, Cuts, names.Sum(static name => (long)Cell.Overhead + name.Length), longest: 0);
    }

    /// <summary>Removes a range at a cost that hardly depends on its length. See <see cref="HasRanges"/>.</summary>
    public Members Without(CellSpan range)
    {
        var cells = Cells.Cut(Type, range);
        var bytes = Cell.Overhead + range.First.Length + range.Last.Length + CutMemberBytes * (Count - cells.CountOf(Type));
        return Changed(cells, Touched, Cuts.Push(range), bytes, longest: 0);
    }

    /// <summary>Inserts a list element at an index from 0 to <see cref="Count"/>.</summary>
    public Members Insert(long index, ReadOnlyMemory<byte> element, ulong random) =>
        With(
            ListPosition.Between(index > 0 ? At(index - 1).Name.Span : [], index < Count ? At(index).Name.Span : [], random),
            element);

    /// <summary>
    /// Replaces all members with those of a new object of this type. Unchanged members keep their versions, because writing them
    /// again would undo concurrent changes and removals.
    /// </summary>
    public Members RebuiltAs(Members result)
    {
        // Neither a new object nor a strong key, whose pages have no holder, has versions.
        if (Origin is null || (Cells.IsLarge && Cells.Holder == NodeId.None)) return result;
        // The result's size bounds these reads. They can exceed a batch's budget if the members were chosen by score.
        var current = Cells.TreeOf(Type) with { Pages = Cells.Pages?.WithoutBudget() };
        var map = CellMap.None.WithAll(Type, [.. result.Cells.All(Type).Select(Versioned)]);
        return new Members(Type, map, Origin) { IsRebuilt = true, TouchedBytes = map.Bytes, Longest = result.Longest };

        // The bytes come from the result, so that the pages need not stay in memory.
        Cell Versioned(Cell cell) =>
            current.Find(cell.Name.Span) is { } old && old.ExpiresAt == cell.ExpiresAt
            && old.Value.Span.SequenceEqual(cell.Value.Span)
                ? new Cell(cell.Name, cell.Value, old.Write, old.Earlier, old.ExpiresAt, inheritedHash: old.InheritedHash)
                : cell;
    }

    /// <summary>Returns the same list, marked as <see cref="IsRotated"/>.</summary>
    internal Members AsRotated() => new(Type, Cells, Origin)
    {
        IsRebuilt = IsRebuilt,
        IsRotated = true,
        Touched = Touched,
        Cuts = Cuts,
        TouchedBytes = TouchedBytes,
        Longest = Longest,
    };

    /// <summary>Returns whether it is the same stored collection, in which only single members have changed.</summary>
    internal bool Continues(Members? earlier) => Origin is not null && Origin == earlier?.Origin && !IsRearranged;

    /// <summary>Returns the same members without their origin, so that they are written in full and take over no pages.</summary>
    internal Members AsCopy() => new(Type, Cells, origin: null) { TouchedBytes = Bytes, Longest = Longest };

    /// <summary>
    /// Whether they come from another key than the one with these stored cells, and take its pages along. Only a rename gives a
    /// key the members of another without <see cref="AsCopy"/>. Cells of a type that has lost a conflict must stay behind.
    /// </summary>
    internal bool TakesPagesTo(CellMap? stored) =>
        Origin is { IsLarge: true, Pages.HasRenames: true } origin && origin != stored && !IsRebuilt
        && ObjectTypes.WithCells.All(type => type == Type || origin.CountOf(type) == 0);

    /// <summary>Returns the bytes needed to write the object over these stored cells.</summary>
    internal long BytesToWriteOn(CellMap stored) =>
        (Origin == stored && stored.IsLarge) || TakesPagesTo(stored) ? TouchedBytes : Bytes;

    private Members Touch(CellMap cells, ReadOnlyMemory<byte> name, long valueBytes, int longest) =>
        Changed(cells, Origin is null ? Touched : Touched.Push(name), Cuts, Cell.Overhead + name.Length + valueBytes, longest);

    private Members Changed(
        CellMap cells, ImmutableStack<ReadOnlyMemory<byte>> touched, ImmutableStack<CellSpan> cuts, long bytes, int longest) =>
        new(Type, cells, Origin)
        {
            IsRebuilt = IsRebuilt,
            IsRotated = IsRotated,
            Touched = touched,
            Cuts = cuts,
            TouchedBytes = TouchedBytes + bytes,
            Longest = Math.Max(Longest, longest),
        };
}
