using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// Elects the node that forms the Akka.NET cluster, when the store is new or after all nodes were down. A node never forms a
/// cluster on its own, because two clusters would never merge. A candidate forms it when a majority of the ring's members are in
/// no cluster and promise it their votes. A node that cannot reach a majority does not try. The vote does not change the ring.
/// <para>Not thread-safe. It has no durable state: a restarted node promises nothing until any promise from before the restart
/// has expired.</para>
/// <para>Invariants: (1) a node has at most one promise outstanding; (2) a node that is in a cluster promises nothing; (3) a node
/// that forms a cluster holds valid promises from a majority, including its own; (4) a repeated request does not extend a
/// promise, so the votes of a split election are eventually released.</para>
/// </summary>
/// <param name="self">The node that votes.</param>
/// <param name="started">The monotonic time at which it started.</param>
/// <param name="isFirstStart">Whether this is its first start, so that no earlier promise can exist.</param>
internal sealed class BootstrapVote(NodeId self, TimeSpan started, bool isFirstStart)
{
    /// <summary>The time for which a promise binds the voter. It is longer than the candidate may use the promise.</summary>
    public static readonly TimeSpan PromiseDuration = TimeSpan.FromSeconds(6);

    /// <summary>The time for which a candidate counts promises, measured from before it sent the requests.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(3);

    private readonly HashSet<NodeId> _granted = [];
    private NodeId _promisedTo;
    private TimeSpan _promisedUntil = isFirstStart ? started : started + PromiseDuration;
    private TimeSpan _countedUntil;
    private uint _round;
    private bool _isDecided;

    /// <summary>Ends the vote because this node has joined a cluster.</summary>
    public void OnMember() => _isDecided = true;

    /// <summary>Starts or continues a candidacy. Call periodically while this node is not in a cluster.</summary>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="ring">The ring, whose members have one vote each.</param>
    /// <param name="isReachable">Whether a member is reachable. The reachable member with the lowest id is the candidate.</param>
    /// <param name="effects">Receives the effects.</param>
    public void OnTick(TimeSpan now, Ring ring, Func<NodeId, bool> isReachable, List<BootstrapEffect> effects)
    {
        var candidate = ring.Members.Select(member => member.Id).FirstOrDefault(node => node == self || isReachable(node));
        if (_isDecided || candidate != self || (ring.Members.Length > 1 && IsPromisedToOther(self, now)))
            return;
        if (ring.Members.Count(member => member.Id == self || isReachable(member.Id)) < ring.Majority)
            return;
        if (now >= _countedUntil || _promisedTo != self)
        {
            (_promisedTo, _promisedUntil, _countedUntil) = (self, now + PromiseDuration, now + Window);
            _round++;
            _granted.Clear();
            _granted.Add(self);
        }

        foreach (var member in ring.Members.Where(member => !_granted.Contains(member.Id)))
            effects.Add(new BootstrapEffect.RequestVote(member.Id, _round));
        FormClusterIfMajority(ring, effects);
    }

    /// <summary>Returns the reply to another member's vote request.</summary>
    public BootstrapReply OnAsked(NodeId from, TimeSpan now)
    {
        if (_isDecided)
            return BootstrapReply.IsMember;
        if (IsPromisedToOther(from, now))
            return BootstrapReply.Refused;
        if (_promisedTo == from && now < _promisedUntil)
            return now + Window <= _promisedUntil ? BootstrapReply.Granted : BootstrapReply.Refused;
        (_promisedTo, _promisedUntil) = (from, now + PromiseDuration);
        _granted.Clear();
        return BootstrapReply.Granted;
    }

    /// <summary>Handles a member's reply to this node's vote request.</summary>
    public void OnAnswered(NodeId from, uint round, BootstrapReply answer, TimeSpan now, Ring ring, List<BootstrapEffect> effects)
    {
        if (_isDecided || answer != BootstrapReply.Granted || round != _round || now >= _countedUntil || _promisedTo != self)
            return;
        _granted.Add(from);
        FormClusterIfMajority(ring, effects);
    }

    private bool IsPromisedToOther(NodeId requester, TimeSpan now) => now < _promisedUntil && _promisedTo != requester;

    private void FormClusterIfMajority(Ring ring, List<BootstrapEffect> effects)
    {
        if (ring.Members.Count(member => _granted.Contains(member.Id)) < ring.Majority)
            return;
        _isDecided = true;
        effects.Add(BootstrapEffect.FormCluster.Instance);
    }
}

/// <summary>A node's reply to a candidate that wants to form the Akka.NET cluster.</summary>
internal enum BootstrapReply
{
    /// <summary>The node has promised its vote to another candidate, or may have done so before a restart.</summary>
    Refused = 1,

    /// <summary>The node is not in a cluster, and will join the candidate's.</summary>
    Granted = 2,

    /// <summary>The node is already in a cluster.</summary>
    IsMember = 3,
}
