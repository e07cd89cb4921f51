using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Transactions;

namespace KvStore.Core.Restoring;

/// <summary>The metadata of one partition in one node's backup copy.</summary>
/// <param name="Node">The node that was copied.</param>
/// <param name="Meta">The replica's metadata.</param>
/// <param name="LastMinted">The highest counter of the replica's own incarnation in its states. A log stores dots in order, so
/// the copy has seen all dots up to it. It is lazy because it is rarely needed.</param>
internal sealed record PartitionCopy(NodeId Node, ReplicaMeta Meta, Lazy<ulong> LastMinted)
{
    /// <summary>Enumerates the cells of an object in this copy, which may be stored in pages.</summary>
    public Func<BucketKey, CellMap, ObjectType, IEnumerable<Cell>> ReadCells
    {
        get;
        init;
    } = static (_, cells, type) => cells.All(type);

    public IPageStore? Pages { get; init; }

    /// <summary>Its reservations, of all buckets. It has not seen their dots, or their results would count as reaped.</summary>
    public IReadOnlyList<PreparedPart> Parts { get; init; } = [];

    /// <summary>Whether it has all of the partition's data, and serves its reads.</summary>
    public bool IsCompletePrimaryIn(PreferenceList list) => Meta.IsCompletePrimary && list.Primaries.Contains(Node);

    public VersionVector Seen() => Parts.Aggregate(
        Meta.Tenure is { } own ? Meta.Watermarks.With(new Dot(own, LastMinted.Value)) : Meta.Watermarks,
        static (seen, part) => part.Limit(seen));

    public bool HasSeen(Dot dot) =>
        (Meta.Watermarks.Covers(dot) || (dot.Incarnation == Meta.Tenure && dot.Counter <= LastMinted.Value))
        && !Parts.Any(part => part.FirstDot.Incarnation == dot.Incarnation && part.FirstDot.Counter <= dot.Counter);
}
