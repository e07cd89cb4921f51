using KvStore.Core.Cells;
using KvStore.Core.Objects;

namespace KvStore.Core.Tests.Objects;

public sealed class CellMapSpec
{
    [Fact]
    public void Reading_the_shared_empty_map_does_not_change_the_trees_of_later_maps()
    {
        Cell[] cells = [.. Enumerable.Range(0, 200).Select(i => new Cell(new[] { (byte)i }, new byte[8], CellWrite.None))];
        Assert.Empty(CellMap.None.ByScore.From(0));
        var map = cells.Aggregate(CellMap.None, (before, cell) => before.Set(ObjectType.SortedSet, cell.Name.Span, cell));
        // A tree built on first use is one leaf. One inherited from the empty map would have split as it grew.
        Assert.IsType<CellNode.Leaf>(map.ByScore.Root);
    }
}
