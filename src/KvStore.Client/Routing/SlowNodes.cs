using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Client.Routing;

/// <summary>
/// The nodes that are slow for this client. It runs the <see cref="HealthTable"/> that the nodes use for each other, with the
/// client as a node without storage. A wrong verdict only costs an extra hop. Pure; has a single owner.
/// </summary>
internal sealed class SlowNodes
{
    /// <summary>The delay at which a node is slow. It equals the nodes' default.</summary>
    private static readonly TimeSpan SlowAfter = TimeSpan.FromMilliseconds(250);

    /// <summary>A node has many clients, so each measures its distance rarely.</summary>
    private readonly HealthTable _table = new(NodeId.None, SlowAfter) { MeasureEvery = TimeSpan.FromSeconds(2) };
    private readonly List<PeerActivity> _peers = [];
    private Dictionary<NodeId, Traffic> _members = [];

    public TimeSpan TickInterval => _table.TickInterval;

    /// <summary>Whether no tick is needed until the next request.</summary>
    public bool IsIdle => _table.IsIdle;

    public Distances Distances => _table.Distances;

    public bool Contains(NodeId node) => _table.Slow.ContainsKey(node);

    /// <summary>Whether a node has reported that it reaches no other site.</summary>
    public bool IsCutOff(NodeId node) => _members.GetValueOrDefault(node)?.IsCutOff == true;

    /// <summary>Sets the members to watch, and which of them are in other sites.</summary>
    public void Follow(IEnumerable<NodeId> members, Func<NodeId, bool>? isRemote = null)
    {
        _members = members.ToDictionary(node => node, node => _members.GetValueOrDefault(node) ?? new Traffic());
        foreach (var (node, traffic) in _members) traffic.IsRemote = isRemote?.Invoke(node) == true;
    }

    public void OnRequest(NodeId node, TimeSpan now)
    {
        if (_members.TryGetValue(node, out var traffic) && traffic.Unanswered++ == 0) traffic.SilentSince = now;
    }

    public void OnReply(NodeId node, TimeSpan now)
    {
        if (_members.TryGetValue(node, out var traffic) && traffic.Unanswered > 0)
        {
            traffic.Unanswered--;
            traffic.SilentSince = now;
        }
    }

    /// <summary>A node that is cut off refuses requests promptly, so no delay would cause a probe.</summary>
    public void OnFailed(NodeId node)
    {
        if (_members.TryGetValue(node, out var traffic)) traffic.HasFailed = true;
    }

    public void OnPong(NodeId node, TimeSpan sentAt, StorageHealth storage, TimeSpan now)
    {
        if (!_members.TryGetValue(node, out var traffic)) return;
        // Some requests never get a reply, and would keep a healthy node under watch for ever.
        if (sentAt > traffic.SilentSince) traffic.Unanswered = 0;
        traffic.ProbedAt = null;
        traffic.IsCutOff = storage == StorageHealth.CutOff;
        traffic.HasFailed = false;
        traffic.ReportedAt = now;
        _table.OnProbeReply(node, sentAt, traffic.IsCutOff ? default : storage, now);
    }

    /// <summary>Records a node's ring, which is the reply to a probe on a route that has no pings.</summary>
    public void OnRing(NodeId node, TimeSpan now)
    {
        if (_members.GetValueOrDefault(node)?.ProbedAt is { } sentAt) OnPong(node, sentAt, storage: default, now);
    }

    /// <summary>Updates the verdicts, and returns the nodes that have become slow.</summary>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="probes">Receives the nodes to probe.</param>
    public IReadOnlyList<NodeId> OnTick(TimeSpan now, List<NodeId> probes)
    {
        _peers.Clear();
        foreach (var (node, traffic) in _members)
        {
            var isInDoubt = (traffic.HasFailed || traffic.IsCutOff) && now - traffic.ReportedAt >= SlowAfter;
            _peers.Add(new PeerActivity(
                node, Process: 0, IsReachable: true, traffic.Unanswered > 0 ? traffic.SilentSince : null, HasRefused: isInDoubt)
            {
                IsRemote = traffic.IsRemote,
            });
        }
        var before = _table.Slow;
        _table.OnTick(own: default, _peers, now, probes);
        foreach (var node in probes) _members[node].ProbedAt ??= now;
        return _table.Slow == before ? [] : [.. _table.Slow.Keys.Except(before.Keys)];
    }

    /// <summary>The requests to one node. They count even after another node has answered them, as in a hedged read.</summary>
    private sealed class Traffic
    {
        public bool IsRemote { get; set; }

        public bool IsCutOff { get; set; }

        /// <summary>Whether a request has failed since <see cref="ReportedAt"/>, the time of the last pong.</summary>
        public bool HasFailed { get; set; }

        public TimeSpan ReportedAt { get; set; }

        public int Unanswered { get; set; }

        /// <summary>The time of the last reply, or of the first request after all were answered.</summary>
        public TimeSpan SilentSince { get; set; }

        /// <summary>The send time of the oldest unanswered probe.</summary>
        public TimeSpan? ProbedAt { get; set; }
    }
}
