using static KvStore.Core.Cells.CellNode;

namespace KvStore.Core.Cells;

/// <summary>
/// A persistent B-tree of cells in name order, with a count and hash sum in each node. A lookup by name or rank, or a prefix sum,
/// costs one descent. A change copies its path, and leaves the previous tree intact.
/// </summary>
internal readonly record struct CellTree(CellNode Root, PageReader? Pages)
{
    public Cell? Find(ReadOnlySpan<byte> name)
    {
        var node = Open(Root);
        while (node is Branch branch) node = Open(branch.Children[branch.IndexOf(name)]);
        var leaf = (Leaf)node;
        var index = leaf.IndexOf(name);
        return index >= 0 ? leaf.Cells[index] : null;
    }

    /// <summary>The number and the sum of the cells whose names are below this one.</summary>
    public (long Count, ulong Sum) Below(ReadOnlySpan<byte> name)
    {
        var node = Open(Root);
        var count = 0L;
        var sum = 0UL;
        while (node is Branch branch)
        {
            var child = branch.IndexOf(name);
            foreach (var before in branch.Children.AsSpan(0, child))
            {
                count += before.Count;
                sum = unchecked(sum + before.Sum);
            }
            node = Open(branch.Children[child]);
        }
        var index = ((Leaf)node).IndexOf(name);
        foreach (var before in ((Leaf)node).Cells.AsSpan(0, index < 0 ? ~index : index))
        {
            count++;
            sum = unchecked(sum + before.Hash);
        }
        return (count, sum);
    }

    /// <summary>Enumerates the cells from a rank, forward or backward. Empty if the rank is out of range.</summary>
    public IEnumerable<Cell> From(long rank, bool backwards = false)
    {
        var step = backwards ? -1 : 1;
        while (rank >= 0 && rank < Root.Count)
        {
            var (cells, index) = LeafOf(rank);
            for (; index >= 0 && index < cells.Length; index += step, rank += step) yield return cells[index];
        }
    }

    /// <summary>Returns the root of the tree with this cell under the name; null removes the cell.</summary>
    public CellNode Set(ReadOnlySpan<byte> name, Cell? cell) => Shortened(Set(Root, name, cell));

    /// <summary>The same cells under a root that fits a page, and is no branch with a single child.</summary>
    public static CellNode Shortened(CellNode root)
    {
        root = root.Count == 0 ? Empty : Fit(root);
        while (root is Branch { Children: [var only] }) root = only;
        return root;
    }

    /// <summary>The same cells under a root that fits a page.</summary>
    public static CellNode Fit(CellNode root)
    {
        while (root.IsOverfull && root.Split() is { Children.Length: > 1 } above) root = above;
        return root;
    }

    private CellNode Set(CellNode node, ReadOnlySpan<byte> name, Cell? cell)
    {
        node = Open(node);
        if (node is Leaf leaf) return leaf.With(name, cell);
        var branch = (Branch)node;
        var index = branch.IndexOf(name);
        var child = Set(branch.Children[index], name, cell);
        if (child.Count == 0) return Without(branch, index);
        if (cell is not null || !child.IsSparse || branch.Children.Length == 1)
            return branch.Replace(index, child);
        var first = Math.Max(0, index - 1);
        var (left, right) = index == 0 ? (child, Open(branch.Children[1])) : (Open(branch.Children[first]), child);
        return branch.Replace(first, 2, Combined(left, branch.Bounds[first], right).Split());
    }

    private static CellNode Without(Branch branch, int index)
    {
        if (branch.Children.Length == 1) return Empty;
        var bound = Math.Max(0, index - 1);
        return new Branch(
            [.. branch.Children.AsSpan(0, index), .. branch.Children.AsSpan(index + 1)],
            [.. branch.Bounds.AsSpan(0, bound), .. branch.Bounds.AsSpan(bound + 1)]);
    }

    private (Cell[] Cells, int Index) LeafOf(long rank)
    {
        var node = Open(Root);
        while (node is Branch branch)
        {
            var index = 0;
            while (rank >= branch.Children[index].Count) rank -= branch.Children[index++].Count;
            node = Open(branch.Children[index]);
        }
        return (((Leaf)node).Cells, (int)rank);
    }

    /// <summary>Returns the node in memory, and reads its page if necessary.</summary>
    public CellNode Open(CellNode node) =>
        node is Stored stored
            ? (Pages ?? throw new InvariantViolationException("A digest has no cells; only its holder can read them."))
                .Read(stored)
            : node;
}
