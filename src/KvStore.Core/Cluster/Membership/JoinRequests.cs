using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// Tells whether the nodes whose join is staged still run. They send no heartbeats, but repeat their request at each tick to a
/// random seed. Not thread-safe.
/// </summary>
internal sealed class JoinRequests
{
    /// <summary>If all members are seeds, a running node skips one of them for so long in fewer than 1 of 20,000 cases.</summary>
    private const int SilentTicksPerMember = 10;

    private readonly Dictionary<NodeId, int> _silentTicks = [];

    public void OnRequest(NodeId node) => _silentTicks[node] = 0;

    /// <param name="staged">The staged changes. The other nodes are forgotten.</param>
    public void OnTick(IEnumerable<RingChange> staged)
    {
        var joiners = staged.Select(change => change is RingChange.Replace replace ? replace.Member.Id : change.Node).ToHashSet();
        foreach (var node in _silentTicks.Keys.ToList())
        {
            if (joiners.Contains(node)) _silentTicks[node]++;
            else _silentTicks.Remove(node);
        }
    }

    public bool HasStopped(NodeId node, Ring ring) =>
        _silentTicks.GetValueOrDefault(node) > SilentTicksPerMember * ring.Members.Length;
}
