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
}
