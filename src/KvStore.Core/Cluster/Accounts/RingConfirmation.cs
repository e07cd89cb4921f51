using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Accounts;

/// <summary>
/// Decides when a restarted node has every change that was completed while it was down: a majority has reported its epochs, and
/// the node has reached the highest of them. Owned by one actor.
/// </summary>
internal sealed class RingConfirmation(NodeId self)
{
    private readonly Dictionary<NodeId, RingEpoch> _reported = [];

    /// <summary>Only the first report of each node counts, so that a ring that keeps changing cannot delay the result.</summary>
    public void OnReported(NodeId node, RingEpoch epoch) => _reported.TryAdd(node, epoch);

    public IEnumerable<NodeId> Missing(Ring ring) => ring.Voters().Where(node => node != self && !_reported.ContainsKey(node));

    public bool IsConfirmed(Ring ring) =>
        ring.Voters().Count() - Missing(ring).Count() >= ring.Majority && _reported.Values.All(epoch => epoch <= ring.Epoch);
}
