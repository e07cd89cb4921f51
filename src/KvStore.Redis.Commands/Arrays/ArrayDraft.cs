using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Arrays;

/// <summary>
/// A command's working copy of a sparse array. Ranges include both ends, and run backward if the first is higher. One owner; not
/// thread-safe.
/// <para>Invariant: removing the last element removes the cursor, and so the key.</para>
/// </summary>
internal sealed class ArrayDraft(ObjectDraft cells)
{
    public WorkBudget Work => cells.Work;

    public bool Exists => cells.Count > 0;

    /// <summary>The number of elements. A merge can leave an array that has only its cursor.</summary>
    public long Count => cells.Count - RankOf(0);

    /// <summary>The highest index plus one.</summary>
    public ulong Length => Count == 0 ? 0 : ArrayCells.IndexOf(cells.MemberAt(cells.Count - 1)) + 1;

    public ulong Next
    {
        get => cells.Find(default) is { } cursor ? ArrayCells.IndexOf(cursor) : 0;
        set => cells.Put(ArrayCells.Cursor(value));
    }

    public Reply Get(ulong index) => cells.Find(ArrayCells.NameOf(index)) is { } found ? MemberReplies.Value(found) : Reply.None;

    /// <summary>Returns whether the position was empty.</summary>
    public bool Put(ulong index, ReadOnlyMemory<byte> value) => cells.Put(ArrayCells.Element(index, value));

    public long CountIn(ulong first, ulong last) => RanksOf(first, last).Count;

    public IEnumerable<Member> Elements(ulong first, ulong last) => cells.Walk(RanksOf(first, last), backwards: first > last);

    /// <summary>Enumerates every position of a range, with nil for an empty one.</summary>
    public IEnumerable<Reply> Positions(ulong first, ulong last)
    {
        using var elements = Elements(first, last).GetEnumerator();
        var hasMore = elements.MoveNext();
        for (var index = first; ; index = first < last ? index + 1 : index - 1)
        {
            var isUsed = hasMore && ArrayCells.IndexOf(elements.Current) == index;
            if (!isUsed) Work.OnMemberRead(0);
            yield return isUsed ? MemberReplies.Value(elements.Current) : Reply.None;
            if (index == last) yield break;
            if (isUsed) hasMore = elements.MoveNext();
        }
    }

    /// <summary>Enumerates the positions from one down to 0, and then from the array's end.</summary>
    public IEnumerable<Reply> Newest(ulong index, ulong count) =>
        Positions(index, 0).Concat(Positions(Length - 1, 0)).Take((int)Math.Min(count, int.MaxValue));

    /// <summary>Returns the number of removed elements.</summary>
    public long Remove(ulong first, ulong last)
    {
        var ranks = RanksOf(first, last);
        cells.Remove(ranks.Count == Count ? new RankRange(0, cells.Count) : ranks);
        return ranks.Count;
    }

    private RankRange RanksOf(ulong first, ulong last) => new(RankOf(Math.Min(first, last)), RankOf(Math.Max(first, last) + 1));

    private long RankOf(ulong index)
    {
        Work.Spend(WorkBudget.Search);
        return cells.RankOf(ArrayCells.NameOf(index));
    }
}
