using KvStore.Core.Causality;

namespace KvStore.Core.Cells;

/// <summary>
/// The effect of an object's renames on its cells. A rename counts as a write of every cell, because the dots of the former key
/// mean nothing at the new one. It also multiplies the hash of every cell by one number, so the sum of a subtree follows without
/// reading it. A page records the <see cref="Factor"/> with which it was written, and is converted when it is read.
/// </summary>
/// <param name="Last">The write of the latest rename.</param>
/// <param name="Factor">The product of the numbers of all renames. It is odd, so it has an inverse modulo 2^64.</param>
internal readonly record struct Renames(CellWrite Last, ulong Factor)
{
    public static readonly Renames None = new(CellWrite.None, Factor: 1);

    /// <summary>Returns the effect of one rename. A strong bucket has no dots, so there it has none.</summary>
    public static Renames By(CellWrite write) => write == CellWrite.None ? None : new Renames(write, write.Hash | 1);

    public Renames Then(Renames later) => new(later.Last, unchecked(Factor * later.Factor));

    /// <summary>Returns the renames that have followed those with a factor.</summary>
    public Renames Since(ulong factor) => this with { Factor = unchecked(Factor * InverseOf(factor)) };

    /// <summary>Converts a node, with all that is in memory below it.</summary>
    public CellNode ApplyTo(CellNode node) => Factor == 1 || node.Count == 0 ? node : node switch
    {
        CellNode.Stored link =>
            new CellNode.Stored(link.Page, link.Height, link.Count, unchecked(link.Sum * Factor), link.Size),
        CellNode.Branch branch => new CellNode.Branch(Array.ConvertAll(branch.Children, ApplyTo), branch.Bounds),
        _ => new CellNode.Leaf(Array.ConvertAll(((CellNode.Leaf)node).Cells, ApplyTo)),
    };

    private Cell ApplyTo(Cell cell)
    {
        // The entries of an index have no dots.
        if (cell.Write == CellWrite.None) return cell;
        var earlier = cell.Earlier is null ? null : ApplyTo(cell.Earlier);
        var ownHash = unchecked(cell.Hash - (cell.Earlier?.Hash ?? 0));
        return new Cell(cell.Name, cell.Value, Last, earlier, cell.ExpiresAt, inheritedHash: unchecked(ownHash * Factor));
    }

    /// <summary>Newton's method. An odd number is its own inverse in three bits, and each step doubles that.</summary>
    private static ulong InverseOf(ulong odd)
    {
        var inverse = odd;
        for (var bits = 3; bits < 64; bits *= 2) inverse = unchecked(inverse * (2 - odd * inverse));
        return inverse;
    }
}
