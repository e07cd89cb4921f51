using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The rules for an eventually consistent read that goes to the nearest member instead of the leader, in a cluster with sites.
/// The member answers from its applied rows or refuses, and the sender then asks the leader.
/// <para>Invariant: such a read is never queued or relayed, so it makes no member compete with the leader.</para>
/// </summary>
internal static class NearbyRead
{
    /// <summary>The request id that marks such a read. A read needs no id of its own.</summary>
    public static readonly RequestId Request = new(1, 2);

    public static bool Is(LogCall call) => call.Identity.Request == Request && call.Function.Evaluation == Evaluation.Unconfirmed;

    /// <summary>Returns the nearest healthy member, or null. Of those in one site, it is the one that would lead.</summary>
    public static NodeId? Choose(PreferenceList list, Distances distances, Func<NodeId, bool> isHealthy)
    {
        NodeId? best = null;
        foreach (var node in list.ServingCandidates)
        {
            if (isHealthy(node) && (best is not { } other || distances.IsNearer(node, other))) best = node;
        }
        return best;
    }

    /// <summary>Whether a member that does not lead hears of new batches, or could not find a leader anyway.</summary>
    public static bool MayFollow(NodeId leader, bool isBehind, in LogView view)
    {
        if (!isBehind && view.List.IsPrimary(leader) && view.IsHealthy(leader)) return true;

        // The nodes of the other sites become slow one after another. Meanwhile the read would wait for a silent leader.
        if (view.IsCutOff) return true;
        var healthy = 0;
        foreach (var node in view.List.Primaries) healthy += view.IsHealthy(node) ? 1 : 0;
        return healthy <= view.List.Primaries.Length / 2;
    }
}
