using KvStore.Core.Identity;

namespace KvStore.Core.Latches;

/// <summary>The nodes whose grants no claim awaits, because their <see cref="LatchStandby"/> is idle. Not thread-safe.</summary>
internal sealed class IdlePeers
{
    private readonly HashSet<NodeId> _idle = [];
    private readonly Dictionary<NodeId, ulong> _wokeAt = [];

    public void RemoveFrom(List<NodeId> awaited)
    {
        foreach (var node in _idle) awaited.Remove(node);
    }

    /// <summary>Records an update of a node. Returns whether it wakes that node.</summary>
    /// <param name="node">Its sender.</param>
    /// <param name="idleAt">The result of <see cref="LatchStandby.ReportIdle"/>.</param>
    /// <param name="claims">Its claims.</param>
    public bool OnUpdate(NodeId node, ulong idleAt, ReadOnlySpan<LatchAnnouncement> claims)
    {
        var wakes = claims is [{ Keys.IsEmpty: true }];
        if (wakes) _wokeAt[node] = claims[0].Stamp;

        // A reply can be overtaken by a later request of its sender.
        var isIdle = idleAt > 0 && idleAt >= _wokeAt.GetValueOrDefault(node);
        if (isIdle) _idle.Add(node);
        else _idle.Remove(node);
        return wakes;
    }

    /// <summary>Call it when a node may have restarted, or may have woken unheard.</summary>
    public void Clear() => _idle.Clear();
}
