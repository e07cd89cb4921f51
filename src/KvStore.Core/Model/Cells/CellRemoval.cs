using static KvStore.Core.Cells.CellNode;

namespace KvStore.Core.Cells;

/// <summary>
/// Removes the cells of some ranges from a <see cref="CellTree"/> in one pass, which copies each page at most once. Not
/// thread-safe.
/// </summary>
/// <param name="tree">The tree, which stays intact.</param>
/// <param name="survivorOf">
/// Returns what remains of a cell in a range: itself, some of its versions, or null. Without it, nothing remains, and the
/// subtrees inside a range are dropped unread.
/// </param>
internal sealed class CellRemoval(CellTree tree, Func<Cell, Cell?>? survivorOf = null)
{
    /// <summary>The size of the versions that have been removed.</summary>
    public long Bytes { get; private set; }

    /// <summary>Returns the root of the remaining cells.</summary>
    /// <param name="ranges">They ascend, and overlap only if they are equal.</param>
    public CellNode Remove(ReadOnlySpan<CellSpan> ranges) =>
        CellTree.Shortened(Visit(tree.Root, ranges, low: null, high: null));

    /// <summary>The node's names are at least <paramref name="low"/> and below <paramref name="high"/>; null is open.</summary>
    private CellNode Visit(CellNode node, ReadOnlySpan<CellSpan> ranges, ReadOnlyMemory<byte>? low, ReadOnlyMemory<byte>? high)
    {
        if (ranges.IsEmpty) return node;
        var isInside = low is { } first && high is { } end && !ranges[0].BeginsAfter(first) && !ranges[0].EndsBefore(end);
        if (isInside && survivorOf is null)
        {
            Bytes += SizeOf(node);
            return Empty;
        }
        var opened = tree.Open(node);
        var rest = opened is Leaf leaf ? VisitCells(leaf, ranges) : VisitChildren((Branch)opened, ranges, low, high);

        // The link keeps an unchanged page from being written again.
        return rest == opened ? node : rest;
    }

    private Leaf VisitCells(Leaf leaf, ReadOnlySpan<CellSpan> ranges)
    {
        var kept = new List<Cell>(leaf.Cells.Length);
        var isChanged = false;
        foreach (var cell in leaf.Cells)
        {
            while (!ranges.IsEmpty && ranges[0].EndsBefore(cell.Name)) ranges = ranges[1..];
            var isOutside = ranges.IsEmpty || ranges[0].BeginsAfter(cell.Name);
            var survivor = isOutside ? cell : survivorOf?.Invoke(cell);
            if (survivor is not null) kept.Add(survivor);
            isChanged |= survivor != cell;
            Bytes += cell.Bytes - (survivor?.Bytes ?? 0);
        }
        return isChanged ? new Leaf([.. kept]) : leaf;
    }

    private CellNode VisitChildren(
        Branch branch, ReadOnlySpan<CellSpan> ranges, ReadOnlyMemory<byte>? low, ReadOnlyMemory<byte>? high)
    {
        var kept = new BranchBuilder(tree);
        var isChanged = false;
        for (var i = 0; i < branch.Children.Length; i++)
        {
            ReadOnlyMemory<byte>? end = i < branch.Bounds.Length ? branch.Bounds[i] : high;
            var begun = 0;
            while (begun < ranges.Length && (end is null || ranges[begun].BeginsBefore(end.Value))) begun++;
            var child = Visit(branch.Children[i], ranges[..begun], low, end);
            isChanged |= child != branch.Children[i];
            if (child.Count > 0) kept.Add(low ?? default, child);

            var continues = begun > 0 && end is not null && !ranges[begun - 1].EndsBefore(end.Value);
            ranges = ranges[(continues ? begun - 1 : begun)..];
            low = end;
        }
        return isChanged ? kept.Build() : branch;
    }

    /// <summary>Pages from before cluster version 7 do not record the sizes of their subtrees, so those are read.</summary>
    private long SizeOf(CellNode node)
    {
        if (node.Size != UnknownSize) return node.Size;
        var opened = tree.Open(node);
        return opened is Branch branch ? branch.Children.Sum(SizeOf) : opened.Size;
    }

    /// <summary>Collects the children of a branch in order, and joins a sparse one with its neighbor.</summary>
    private sealed class BranchBuilder(CellTree tree)
    {
        private readonly List<CellNode> _children = [];
        private readonly List<ReadOnlyMemory<byte>> _bounds = [];

        public void Add(ReadOnlyMemory<byte> bound, CellNode child)
        {
            if (_children is [.., var previous] && (previous.IsSparse || child.IsSparse))
            {
                _children.RemoveAt(_children.Count - 1);
                child = Combined(tree.Open(previous), bound, tree.Open(child));
            }
            else if (_children.Count > 0) _bounds.Add(bound);

            if (!child.IsOverfull)
            {
                _children.Add(child);
                return;
            }
            var parts = child.Split();
            _children.AddRange(parts.Children);
            _bounds.AddRange(parts.Bounds);
        }

        public CellNode Build() => _children.Count == 0 ? Empty : new Branch([.. _children], [.. _bounds]);
    }
}
