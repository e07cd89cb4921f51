namespace KvStore.Core.Cells;

/// <summary>A node of a <see cref="CellTree"/>, with the number and the sum of the cells below it. Immutable.</summary>
internal abstract class CellNode
{
    /// <summary>A change writes one page of each level, so pages are small.</summary>
    public const int PageBytes = 1024;

    /// <summary>
    /// A page with no more than this many entries may be twice as large. With only one or two long names in each page, the
    /// separators in the branches would take as much space as the cells.
    /// </summary>
    private const int FewEntries = 16;

    /// <summary>The <see cref="Size"/> of a subtree whose link does not record it.</summary>
    public const long UnknownSize = 0;

    public static readonly CellNode Empty = new Leaf([]);

    public int Height { get; private init; }

    public long Count { get; private init; }

    public ulong Sum { get; private init; }

    /// <summary>The approximate size of its own page.</summary>
    public long Bytes { get; private init; }

    /// <summary>The size of all cells below it, or <see cref="UnknownSize"/>.</summary>
    public long Size { get; private init; }

    /// <summary>Whether it is in memory, and so small that it should share a page with its neighbor.</summary>
    public bool IsSparse => this is not Stored && Bytes < PageBytes / 4;

    /// <summary>Whether it is too large for one page, and must be split.</summary>
    public bool IsOverfull => Bytes > (Entries > FewEntries ? PageBytes : 2 * PageBytes);

    private long Entries => this is Branch branch ? branch.Children.Length : Count;

    /// <summary>A reference to a node in a page, which is read on demand.</summary>
    public sealed class Stored : CellNode
    {
        public Stored(long page, int height, long count, ulong sum, long size = UnknownSize)
        {
            Page = page;
            Height = height;
            Count = count;
            Sum = sum;
            Size = size;
        }

        public long Page { get; }
    }

    public sealed class Leaf : CellNode
    {
        public Leaf(Cell[] cells)
        {
            Cells = cells;
            Count = cells.Length;
            foreach (var cell in cells)
            {
                Sum = unchecked(Sum + cell.Hash);
                Bytes += cell.Bytes;
            }
            Size = Bytes;
        }

        private Leaf(Cell[] cells, ulong sum, long bytes)
        {
            Cells = cells;
            Count = cells.Length;
            Sum = sum;
            Bytes = bytes;
            Size = bytes;
        }

        public Cell[] Cells { get; }

        /// <summary>Returns the leaf with this cell under the name; null removes the cell.</summary>
        public Leaf With(ReadOnlySpan<byte> name, Cell? cell)
        {
            var found = IndexOf(name);
            var old = found < 0 ? null : Cells[found];
            ReadOnlySpan<Cell> cells = Cells;
            var before = cells[..(found < 0 ? ~found : found)];
            var after = cells[(found < 0 ? ~found : found + 1)..];
            return new Leaf(
                cell is null ? [.. before, .. after] : [.. before, cell, .. after],
                unchecked(Sum - (old?.Hash ?? 0) + (cell?.Hash ?? 0)), Bytes - (old?.Bytes ?? 0) + (cell?.Bytes ?? 0));
        }

        /// <summary>Returns the index of a name, or the bitwise complement of its insertion point.</summary>
        public int IndexOf(ReadOnlySpan<byte> name)
        {
            var from = 0;
            var to = Cells.Length;
            while (from < to)
            {
                var middle = (from + to) / 2;
                var order = Cells[middle].Name.Span.SequenceCompareTo(name);
                if (order == 0) return middle;
                (from, to) = order < 0 ? (middle + 1, to) : (from, middle);
            }
            return ~from;
        }
    }

    public sealed class Branch : CellNode
    {
        private const int ChildBytes = 32;

        public Branch(CellNode[] children, ReadOnlyMemory<byte>[] bounds)
        {
            Children = children;
            Bounds = bounds;
            Height = children[0].Height + 1;
            Bytes = (long)children.Length * ChildBytes;
            foreach (var child in children)
            {
                Count += child.Count;
                Sum = unchecked(Sum + child.Sum);
            }
            foreach (var bound in bounds) Bytes += bound.Length;
            Size = SizeOf(children);
        }

        private Branch(Branch source, CellNode[] children, long count, ulong sum)
        {
            Children = children;
            Bounds = source.Bounds;
            Height = source.Height;
            Bytes = source.Bytes;
            Count = count;
            Sum = sum;
            Size = SizeOf(children);
        }

        public CellNode[] Children { get; }

        /// <summary>
        /// The separators between adjacent children: above all names of the first, and not above any of the second.
        /// </summary>
        public ReadOnlyMemory<byte>[] Bounds { get; }

        public int IndexOf(ReadOnlySpan<byte> name)
        {
            var from = 0;
            var to = Bounds.Length;
            while (from < to)
            {
                var middle = (from + to) / 2;
                (from, to) = Bounds[middle].Span.SequenceCompareTo(name) <= 0 ? (middle + 1, to) : (from, middle);
            }
            return from;
        }

        /// <summary>Returns the branch with another child at an index, which is split if it does not fit a page.</summary>
        public Branch Replace(int index, CellNode child)
        {
            if (child.IsOverfull) return Replace(index, 1, child.Split());
            var old = Children[index];
            CellNode[] children = [.. Children];
            children[index] = child;
            return new Branch(this, children, Count - old.Count + child.Count, unchecked(Sum - old.Sum + child.Sum));
        }

        /// <summary>Returns the branch with children that have the same cells.</summary>
        public Branch WithEqual(CellNode[] children) => new(this, children, Count, Sum);

        /// <summary>Returns the branch with a range of its children replaced by those of <paramref name="parts"/>.</summary>
        public Branch Replace(int from, int count, Branch parts) => new(
            [.. Children.AsSpan(0, from), .. parts.Children, .. Children.AsSpan(from + count)],
            count == 1 && parts.Bounds.Length == 0
                ? Bounds
                : [.. Bounds.AsSpan(0, from), .. parts.Bounds, .. Bounds.AsSpan(from + count - 1)]);

        private static long SizeOf(CellNode[] children)
        {
            var size = 0L;
            foreach (var child in children)
            {
                if (child.Size == UnknownSize) return UnknownSize;
                size += child.Size;
            }
            return size;
        }
    }

    /// <summary>
    /// Splits the node into a branch whose children each fit a page, unless their cells or names are too large.
    /// </summary>
    public Branch Split() => this switch
    {
        Leaf { IsOverfull: true, Cells: { Length: >= 2 and var count } cells } => Join(
            new Leaf(cells[..(count / 2)]).Split(), Between(cells[count / 2 - 1].Name, cells[count / 2].Name),
            new Leaf(cells[(count / 2)..]).Split()),
        Branch { IsOverfull: true, Children: { Length: >= 4 and var count } children, Bounds: var bounds } => Join(
            new Branch(children[..(count / 2)], bounds[..(count / 2 - 1)]).Split(),
            bounds[count / 2 - 1],
            new Branch(children[(count / 2)..], bounds[(count / 2)..]).Split()),
        _ => new Branch([this], []),
    };

    /// <summary>Returns one node with the entries of two neighbors that are in memory. It may not fit a page.</summary>
    public static CellNode Combined(CellNode left, ReadOnlyMemory<byte> bound, CellNode right) =>
        left is Leaf low ? new Leaf([.. low.Cells, .. ((Leaf)right).Cells]) : Join((Branch)left, bound, (Branch)right);

    private static Branch Join(Branch left, ReadOnlyMemory<byte> bound, Branch right) =>
        new([.. left.Children, .. right.Children], [.. left.Bounds, bound, .. right.Bounds]);

    /// <summary>The shortest name that is above the first and not above the second.</summary>
    public static ReadOnlyMemory<byte> Between(ReadOnlyMemory<byte> low, ReadOnlyMemory<byte> high) =>
        high[..(low.Span.CommonPrefixLength(high.Span) + 1)];
}
