using Akka.Actor;

namespace KvStore.Persistence;

/// <summary>
/// Detects shard regions that are shutting down. Their members are still up, and the coordinator lists them for a rebalance, but
/// no longer for an allocation. Called only on the coordinator's thread.
/// </summary>
internal sealed class StoppingRegions
{
    private readonly HashSet<IActorRef> _known = [];
    private HashSet<IActorRef> _stopping = [];

    public bool Any => _stopping.Count > 0;

    public void OnAllocation(IEnumerable<IActorRef> offered)
    {
        _known.UnionWith(offered);
        _stopping = [.. _known.Except(offered)];
    }

    public void OnRebalance(IEnumerable<IActorRef> registered)
    {
        _known.Clear();
        _known.UnionWith(registered);
        _stopping.IntersectWith(_known);
    }
}
