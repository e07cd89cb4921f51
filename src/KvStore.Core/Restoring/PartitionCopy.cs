using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Registers;
using KvStore.Core.Replication;

namespace KvStore.Core.Restoring;

/// <summary>What one node's copy in a backup has beside the keys of a partition.</summary>
/// <param name="Node">Whose copy.</param>
/// <param name="Meta">Its replica's.</param>
/// <param name="Floor">Its acceptor's.</param>
/// <param name="LastMinted">
/// The highest counter of the replica's own incarnation in its states. A log holds dots in order, so the copy has seen all up to there. Seldom asked for.
/// </param>
public sealed record PartitionCopy(NodeId Node, ReplicaMeta Meta, RegisterFloor Floor, Lazy<ulong> LastMinted)
{
    /// <summary>Walks over the cells of one of its objects, which may lie in its pages.</summary>
    public Func<BucketKey, CellMap, ObjectType, IEnumerable<Cell>> ReadCells { get; init; } = static (_, cells, type) => cells.All(type);
}
