namespace KvStore.Backups.Restore;

/// <summary>
/// The plan of a physical restore, which all its nodes read (docs/internals/restore.md#physical-restore). Immutable.
/// <para>Invariant: it leaves no choice to a node, so all restore the same cut, whenever they start.</para>
/// </summary>
/// <param name="Source">The absolute path or the URL of the backups.</param>
/// <param name="Stamp">The cut.</param>
/// <param name="Ring">The first ring of the restored cluster, encoded as on the wire.</param>
/// <param name="Nodes">The files of each member that has a copy.</param>
internal sealed record PhysicalPlan(string Source, long Stamp, byte[] Ring, IReadOnlyList<NodeHistory> Nodes)
{
    /// <summary>A warning for each collection, table and journal of which the cut has only a part.</summary>
    public IReadOnlyList<string> Unfinished { get; init; } = [];

    /// <summary>A warning for each member that the restored cluster loses, because the cut has no usable copy of it.</summary>
    public IReadOnlyList<string> Unrestored { get; init; } = [];
}
