using System.Collections.Immutable;
using KvStore.Core.Cells;

namespace KvStore.Core.Objects;

/// <summary>
/// A hash, list, set or sorted set as commands see it: members in the order of their names, without versions. Immutable: a change gives another, which
/// remembers what was touched. Each step costs the logarithm of the size, and walks read as they go.
/// <para>Those of a large object are read from the disk, in their turn only. Any step may then throw a <see cref="CellsException"/>.</para>
/// </summary>
public sealed class Members
{
    private Members(ObjectType type, CellMap cells, CellMap? origin) => (Type, Cells, Origin) = (type, cells, origin);

    public ObjectType Type { get; }

    public long Count => Cells.CountOf(Type);

    /// <summary>About what it takes to store.</summary>
    public long Bytes => Cells.Bytes;

    /// <summary>Bytes of all that was written or removed since it was found or begun.</summary>
    public long TouchedBytes { get; private init; }

    /// <summary>The longest name or value that was written since then, in bytes.</summary>
    public int Longest { get; private init; }

    internal CellMap Cells { get; }

    /// <summary>The stored cells that it was made of; null for a new one.</summary>
    internal CellMap? Origin { get; }

    internal ImmutableStack<ReadOnlyMemory<byte>> Touched { get; private init; } = [];

    public static Members Empty(ObjectType type) => new(type, CellMap.None, origin: null);

    /// <summary>A new one, at less cost than one by one.</summary>
    /// <exception cref="ArgumentException">The names do not ascend, or a member is none of the type.</exception>
    public static Members OfSorted(ObjectType type, IEnumerable<Member> members)
    {
        var (cells, longest) = (new List<Cell>(), 0);
        foreach (var member in members)
        {
            if (!member.Fits(type) || (cells.Count > 0 && cells[^1].Name.Span.SequenceCompareTo(member.Name.Span) >= 0))
                throw new ArgumentException("Members are of one type and sorted by name, each once.", nameof(members));
            cells.Add(new Cell(member.Name, member.Value, CellWrite.None));
            longest = Math.Max(longest, Math.Max(member.Name.Length, member.Value.Length));
        }
        var map = CellMap.Of(of => of == type ? [.. cells] : []);
        return new Members(type, map, origin: null) { TouchedBytes = map.Bytes, Longest = longest };
    }

    /// <summary>Of each stored cell the latest version.</summary>
    public static Members Of(ObjectType type, CellMap stored) => new(type, stored, stored);

    public Member? Find(ReadOnlySpan<byte> name) => Cells.Find(Type, name) is { } cell ? new Member(cell.Name, cell.Value) : null;

    /// <summary>How many names are below this one.</summary>
    public long RankOf(ReadOnlySpan<byte> name) => Cells.TreeOf(Type).Below(name).Count;

    /// <summary>By name, and in a list by index; from 0.</summary>
    public Member At(long rank) => From(rank).First();

    /// <summary>The member of a rank and all after it, or all before it. Nothing where none has the rank.</summary>
    public IEnumerable<Member> From(long rank, bool backwards = false) =>
        Cells.TreeOf(Type).From(rank, backwards).Select(static cell => new Member(cell.Name, cell.Value));

    /// <summary>How many members of a sorted set have a lower score, or this one and a lower name.</summary>
    public long RankByScore(double score, ReadOnlySpan<byte> name) => Cells.ByScore.Below(Score.Key(score, name)).Count;

    /// <summary>As <see cref="From"/>, in the order of a sorted set.</summary>
    public IEnumerable<Member> ByScoreFrom(long rank, bool backwards = false) =>
        Cells.ByScore.From(rank, backwards).Select(static cell => new Member(cell.Name[Score.Size..], cell.Value));

    /// <summary>Writes a member. That counts also where it has this value already: it then outlives a removal that knew nothing of it.</summary>
    public Members With(ReadOnlyMemory<byte> name, ReadOnlyMemory<byte> value = default)
    {
        Invariant.Check(new Member(name, value).Fits(Type));
        return Touch(Cells.Set(Type, name.Span, new Cell(name, value, CellWrite.None)), name, value.Length, Math.Max(name.Length, value.Length));
    }

    /// <summary>This one itself where it has no such member.</summary>
    public Members Without(ReadOnlyMemory<byte> name) => Cells.Set(Type, name.Span, null) is var cells && cells != Cells ? Touch(cells, name, 0, 0) : this;

    /// <summary>A list with one more element, which then has this index, from 0 to <see cref="Count"/>.</summary>
    public Members Insert(long index, ReadOnlyMemory<byte> element, ulong random) =>
        With(ListPosition.Between(index > 0 ? At(index - 1).Name.Span : [], index < Count ? At(index).Name.Span : [], random), element);

    /// <summary>What it takes to write it where these cells are stored.</summary>
    internal long BytesToWriteOn(CellMap stored) => Origin == stored && stored.IsLarge ? TouchedBytes : Bytes;

    private Members Touch(CellMap cells, ReadOnlyMemory<byte> name, int valueBytes, int longest) => new(Type, cells, Origin)
    {
        Touched = Origin is null ? Touched : Touched.Push(name),
        TouchedBytes = TouchedBytes + Cell.Overhead + name.Length + valueBytes,
        Longest = Math.Max(Longest, longest),
    };
}
