using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Cells;

/// <summary>The page layout of a large object as of its last write.</summary>
/// <param name="Holder">The node that stores the pages.</param>
/// <param name="Roots">The roots of its trees.</param>
/// <param name="Next">The exclusive upper bound of its page numbers.</param>
internal sealed record PageLayout(NodeId Holder, IReadOnlyList<CellNode> Roots, long Next)
{
    public const long First = 1;

    /// <summary>Pages that a fetch has replaced. The stored state references them until the fetch ends.</summary>
    public ImmutableStack<long> Replaced { get; init; } = [];

    /// <summary>The name under which the pages are stored, with a <see cref="PageClaims">claim</see>; null for the key.</summary>
    public Key? Name { get; init; }

    /// <summary>The renames, which apply to the pages that were written before them.</summary>
    public Renames Renames { get; init; } = Renames.None;

    /// <summary>Returns the name under which the pages are stored, given the object's key.</summary>
    public Key NameAt(Key key) => Name ?? key;
}
