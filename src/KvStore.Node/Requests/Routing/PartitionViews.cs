using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Node.Calls;

namespace KvStore.Node.Routing;

/// <summary>Creates this node's current view of a partition, without allocating.</summary>
internal sealed class PartitionViews(RequestContext context)
{
    private readonly Func<NodeId, bool> _isReachable = context.IsReachable;

    public PartitionView Of(PartitionId partition)
    {
        var ring = context.Ring;
        return new PartitionView(ring.PreferenceList(partition, ring.Replicas), _isReachable, context.IsSlow, context.Alarms.Now);
    }
}
