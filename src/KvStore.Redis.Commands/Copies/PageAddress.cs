using KvStore.Core.Cells;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Copies;

/// <summary>
/// Names a page of a copy by its position. Replicas number and split their pages differently, but in one version of a key, two
/// pages with the same address and count cover the same cells.
/// </summary>
/// <param name="Tree">The index of the tree in its <see cref="CellMap"/>.</param>
/// <param name="Height">0 for a leaf.</param>
/// <param name="Rank">The rank of the first cell below the page.</param>
internal readonly record struct PageAddress(int Tree, int Height, long Rank)
{
    public long Number => (Rank << 10) | (uint)((Height << 3) | Tree);

    public static PageAddress Of(long number) => new((int)number & 7, (int)(number >> 3) & 127, number >> 10);

    /// <summary>Returns the trees that the commands of a type read.</summary>
    public static int[] TreesOf(ObjectType type) => type switch
    {
        ObjectType.Hash => [(int)type, CellMap.Expiries],
        ObjectType.SortedSet => [(int)type, CellMap.Scores],
        _ => [(int)type],
    };

    public CellNode Link(long count) => count == 0 ? CellNode.Empty : new CellNode.Stored(Number, Height, count, sum: 0);
}
