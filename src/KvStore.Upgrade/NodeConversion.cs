using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Upgrade.Rings;
using KvStore.Wire;

namespace KvStore.Upgrade;

/// <summary>The step of a node's start that converts its data. It runs before anything else is read or written.</summary>
internal static class NodeConversion
{
    /// <summary>Converts the data if that is necessary. Returns its cluster version if that has changed, or else null.</summary>
    /// <param name="directory">The data directory.</param>
    /// <param name="store">Its open engine.</param>
    /// <param name="expected">The node that the data must belong to; none accepts any node.</param>
    /// <param name="now">The current time.</param>
    /// <exception cref="DataSetException">The directories of all nodes must be converted together.</exception>
    public static int? Run(string directory, LsmStore store, NodeId expected, DateTimeOffset now)
    {
        // The opening reports data that is foreign or unreadable, and must find it unchanged.
        if (Read(directory, store) is not { Ring: { } ring } node) return null;
        if (!expected.IsNone && node.Id != expected) return null;

        var isOnlyMember = ring.Members.All(member => member.Id == node.Id || ring.IsLost(member.Id));
        if (node.WhyNotAlone() is not { } reason) node.ConvertAlone();
        else if (isOnlyMember) ClusterConversion.Run([node], acceptsRisk: false, now);
        else
            throw new DataSetException(
                $"{directory} must be converted together with the data of the other nodes, because {reason}. "
                + "Nothing was changed. Stop all nodes, and run kv upgrade DIR... with the data directory of each. "
                + "See docs/operations/upgrade.md.");
        return ring.Level < OldRings.ConvertedVersion ? ring.Level : null;
    }

    private static StoppedNode? Read(string directory, LsmStore store)
    {
        try
        {
            return StoppedNode.In(directory, store);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
