using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Registers;
using KvStore.Core.Replication;

namespace KvStore.Core.Restoring;

/// <summary>The metadata of one partition in one node's backup copy.</summary>
/// <param name="Node">The node that was copied.</param>
/// <param name="Meta">The replica's metadata.</param>
/// <param name="Floor">The acceptor's floor.</param>
/// <param name="LastMinted">The highest counter of the replica's own incarnation in its states. A log stores dots in order, so
/// the copy has seen all dots up to it. It is lazy because it is rarely needed.</param>
internal sealed record PartitionCopy(NodeId Node, ReplicaMeta Meta, RegisterFloor Floor, Lazy<ulong> LastMinted)
{
    /// <summary>Enumerates the cells of an object in this copy, which may be stored in pages.</summary>
    public Func<BucketKey, CellMap, ObjectType, IEnumerable<Cell>> ReadCells
    {
        get;
        init;
    } = static (_, cells, type) => cells.All(type);
}
