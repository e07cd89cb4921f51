using System.Runtime.InteropServices;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Node.Calls;

namespace KvStore.Node.Routing;

/// <summary>
/// This node's view of the partitions during one pass over a batch. The clock and each node's reachability are read once for the
/// whole pass. Not thread-safe.
/// </summary>
internal sealed class PartitionViews
{
    /// <summary>Beyond this many nodes, searching the list would cost more than it saves.</summary>
    private const int MaxRemembered = 12;

    private readonly RequestContext _context;
    private readonly List<(NodeId Node, bool IsRoutable)> _known = [];

    public PartitionViews(RequestContext context)
    {
        _context = context;
        IsRoutable = Reaches;
        IsHealthy = node => Reaches(node) && !context.Peers.Health.IsSlow(node);
    }

    /// <summary>The time at which the pass began.</summary>
    public TimeSpan Now { get; private set; }

    public Func<NodeId, bool> IsRoutable { get; }

    public Func<NodeId, bool> IsHealthy { get; }

    public void Begin()
    {
        Now = _context.Alarms.Now;
        _known.Clear();
    }

    public PartitionView Of(PartitionId partition)
    {
        var ring = _context.Ring;
        return new PartitionView(ring.PreferenceList(partition, ring.Replicas), IsRoutable, _context.IsSlow, Now)
        {
            Distances = _context.Peers.Distances,
        };
    }

    private bool Reaches(NodeId node)
    {
        foreach (ref var known in CollectionsMarshal.AsSpan(_known))
        {
            if (known.Node == node) return known.IsRoutable;
        }
        var isRoutable = _context.IsRoutable(node);
        if (_known.Count < MaxRemembered) _known.Add((node, isRoutable));
        return isRoutable;
    }
}
