using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Simulation;

/// <summary>A node's failure detector in a run with terms. It notices faults late, and may suspect healthy nodes.</summary>
internal sealed class SimHealth(SimNode node)
{
    private readonly List<(NodeId Node, bool IsSlow)> _suspected = [];
    private HashSet<NodeId> _unreachable = [];
    private HashSet<NodeId> _slow = [];

    public bool IsReachable(NodeId other) => other == node.Id || !_unreachable.Contains(other);

    public bool IsSlow(NodeId other) => _slow.Contains(other);

    /// <summary>Considers a node slow or unreachable for a while, whatever its state.</summary>
    public void Suspect(NodeId other, bool isSlow, TimeSpan duration)
    {
        _suspected.Add((other, isSlow));
        Refresh();
        node.Later(duration, () =>
        {
            _suspected.Remove((other, isSlow));
            Refresh();
        });
    }

    public void Refresh()
    {
        var world = node.World;
        _unreachable = [.. world.Ring.Members.Where(id => !world.IsConnected(node.Id, id) || _suspected.Contains((id, false)))];
        _slow = [.. world.Ring.Members.Where(id => world.Node(id).Stall > TimeSpan.Zero || _suspected.Contains((id, true)))];
        node.Router.OnAvailabilityChanged();
    }
}
