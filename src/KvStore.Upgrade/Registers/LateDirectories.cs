using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Upgrade.Rings;

namespace KvStore.Upgrade.Registers;

/// <summary>
/// Checks the directories that still have registers although others are converted. The converted logs may have changed since, so
/// these registers cannot be imported, and the conversion deletes them.
/// </summary>
internal static class LateDirectories
{
    /// <param name="nodes">The nodes that have a ring.</param>
    /// <param name="newest">Their newest ring.</param>
    /// <param name="acceptsRisk">Whether writes that only these directories have may be lost.</param>
    /// <exception cref="DataSetException">The conversion could lose strong keys.</exception>
    public static void Check(List<StoppedNode> nodes, Ring newest, bool acceptsRisk)
    {
        var isAnyConverted = newest.Level >= OldRings.ConvertedVersion && !HasRegisters(newest);
        if (!isAnyConverted) return;
        var late = nodes.FindAll(node => HasRegisters(node.Ring!) && !node.HasImported);
        if (late.Count == 0) return;

        // The late nodes have no logs. As a majority, they would replace the converted logs with empty ones.
        var converted = nodes.Except(late).ToList();
        var keepsMajorities = newest.Partitions.Select(partition => newest.PreferenceList(partition, newest.Replicas))
            .All(list => CountPrimaries(list, late) == 0 || CountPrimaries(list, late) < CountPrimaries(list, converted));
        if (keepsMajorities && acceptsRisk) return;

        var example = nodes.First(node => node.Ring == newest).Directory;
        var names = string.Join(" and ", late.Select(node => node.Directory));
        var otherwise = keepsMajorities
            ? "If a member was left out of the conversion, add --accept-risk: strong keys that only it has are then lost."
            : "If members were left out of the conversion, replace their nodes, or run kv recover.";
        throw new DataSetException(
            $"{example} is converted, but {names} {(late.Count == 1 ? "is" : "are")} not. Nothing was changed. "
            + $"If you have converted copies, replace every original with its copy. {otherwise}");
    }

    private static bool HasRegisters(Ring ring) =>
        ring.Buckets.Definitions.Concat(ring.Buckets.Implicit).Any(bucket => OldRings.HasRegisters(ring, bucket));

    private static int CountPrimaries(PreferenceList list, List<StoppedNode> nodes) =>
        nodes.Count(node => list.IsPrimary(node.Id));
}
