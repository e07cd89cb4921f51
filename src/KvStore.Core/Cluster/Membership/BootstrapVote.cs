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
/// promise, so the votes of a split election are eventually released; (5) a node neither stands nor gives a new promise
/// while a peer may be in a cluster, because a join can take longer than any promise; (6) a candidate forms no cluster before all
/// reachable members have answered. The last two disregard a peer after <see cref="MaxSilence"/>, or after
/// <see cref="MaxDisconnection"/>.</para>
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

    /// <summary>The time after which a peer that does not answer no longer holds up the vote.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(1);

    /// <summary>The same for a peer without a connection. A slow node keeps its connections, and a dead one does not.</summary>
    public static readonly TimeSpan MaxDisconnection = TimeSpan.FromSeconds(8);

    /// <summary>A request with this round or a higher one asks only whether the node is in a cluster.</summary>
    public const uint FirstInquiry = 1u << 31;

    private readonly HashSet<NodeId> _granted = [];
    private readonly HashSet<NodeId> _answered = [];

    /// <summary>The peers that are in a cluster, or may have formed one with this node's vote, with an expiry.</summary>
    private readonly Dictionary<NodeId, TimeSpan> _possibleMembers = [];
    private readonly Dictionary<NodeId, TimeSpan> _disconnectedSince = [];
    private List<NodeId> _reachable = [];
    private NodeId _promisedTo;
    private TimeSpan _promisedUntil = isFirstStart ? started : started + PromiseDuration;
    private TimeSpan _countedUntil;
    private TimeSpan _candidateSince;
    private uint _round;
    private uint _inquiry = FirstInquiry;
    private bool _isDecided;

    /// <summary>Ends the vote because this node has joined a cluster.</summary>
    public void OnMember() => _isDecided = true;

    /// <summary>Stops waiting for the peers that seem to have died. Call periodically, before <see cref="OnTick"/>.</summary>
    public void OnConnections(TimeSpan now, Func<NodeId, bool> isConnected)
    {
        foreach (var peer in _possibleMembers.Keys.ToList())
        {
            if (isConnected(peer))
            {
                _disconnectedSince.Remove(peer);
                continue;
            }

            _disconnectedSince.TryAdd(peer, now);
            if (now - _disconnectedSince[peer] >= MaxDisconnection)
                _possibleMembers.Remove(peer);
        }
    }

    /// <summary>Starts or continues a candidacy. Call periodically while this node is not in a cluster.</summary>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="ring">The ring, whose members have one vote each.</param>
    /// <param name="isReachable">Whether a member is reachable. The reachable member with the lowest id is the candidate.</param>
    /// <param name="effects">Receives the effects.</param>
    public void OnTick(TimeSpan now, Ring ring, Func<NodeId, bool> isReachable, List<BootstrapEffect> effects)
    {
        if (_isDecided)
            return;
        if (ring.Members.Length > 1 && IsPromisedToOther(self, now))
            return;
        var possibleMembers = PossibleMembers(now).ToList();
        foreach (var peer in possibleMembers)
            effects.Add(new BootstrapEffect.RequestVote(peer, _inquiry));

        _reachable = [.. ring.Members.Select(member => member.Id).Where(node => node == self || isReachable(node))];
        var isCandidate = _reachable.Count >= ring.Majority && _reachable[0] == self;
        if (!isCandidate || possibleMembers.Count > 0)
            return;
        if (now >= _countedUntil || _promisedTo != self)
            BeginRound(now);

        foreach (var member in ring.Members.Where(member => !_granted.Contains(member.Id)))
            effects.Add(new BootstrapEffect.RequestVote(member.Id, _round));
        FormClusterIfElected(now, ring, effects);
    }

    /// <summary>Returns the reply to another member's vote request or inquiry.</summary>
    public BootstrapReply OnAsked(NodeId from, uint round, TimeSpan now)
    {
        if (_isDecided)
            return BootstrapReply.IsMember;
        _disconnectedSince.Remove(from);
        if (round >= FirstInquiry || IsPromisedToOther(from, now))
            return BootstrapReply.Refused;
        if (_promisedTo == from && now < _promisedUntil)
            return now + Window <= _promisedUntil ? BootstrapReply.Granted : BootstrapReply.Refused;
        if (PossibleMembers(now).Any())
            return BootstrapReply.Refused;
        Promise(from, now);
        _possibleMembers[from] = _promisedUntil + MaxSilence;

        // An answer to an earlier inquiry does not show what the candidate has done with this promise.
        _inquiry++;
        return BootstrapReply.Granted;
    }

    /// <summary>Handles a member's reply to this node's vote request or inquiry.</summary>
    public void OnAnswered(NodeId from, uint round, BootstrapReply answer, TimeSpan now, Ring ring, List<BootstrapEffect> effects)
    {
        if (_isDecided)
            return;
        _disconnectedSince.Remove(from);
        if (answer == BootstrapReply.IsMember)
        {
            _possibleMembers[from] = now + MaxSilence;
            return;
        }

        if (round == _inquiry)
            _possibleMembers.Remove(from);
        _answered.Add(from);
        if (round == _round && answer == BootstrapReply.Granted)
            _granted.Add(from);
        FormClusterIfElected(now, ring, effects);
    }

    private bool IsPromisedToOther(NodeId requester, TimeSpan now) => now < _promisedUntil && _promisedTo != requester;

    private IEnumerable<NodeId> PossibleMembers(TimeSpan now) =>
        _possibleMembers.Where(peer => now < peer.Value).Select(peer => peer.Key);

    private void Promise(NodeId candidate, TimeSpan now)
    {
        _promisedTo = candidate;
        _promisedUntil = now + PromiseDuration;
        _granted.Clear();
    }

    private void BeginRound(TimeSpan now)
    {
        var isNewCandidacy = _promisedTo != self || now >= _promisedUntil;
        if (isNewCandidacy)
        {
            _candidateSince = now;
            _answered.Clear();
        }

        Promise(self, now);
        _granted.Add(self);
        _countedUntil = now + Window;
        _round++;
    }

    private void FormClusterIfElected(TimeSpan now, Ring ring, List<BootstrapEffect> effects)
    {
        var isCounting = _promisedTo == self && now < _countedUntil;
        var hasMajority = ring.Members.Count(member => _granted.Contains(member.Id)) >= ring.Majority;
        var haveAllAnswered = _reachable.TrueForAll(node => node == self || _answered.Contains(node));
        var awaitsAnswers = !haveAllAnswered && now < _candidateSince + MaxSilence;
        if (!isCounting || !hasMajority || awaitsAnswers || PossibleMembers(now).Any())
            return;
        _isDecided = true;
        effects.Add(BootstrapEffect.FormCluster.Instance);
    }
}

/// <summary>A node's reply to a candidate that wants to form the Akka.NET cluster.</summary>
internal enum BootstrapReply
{
    /// <summary>The node is in no cluster, but gives no promise, for example because another candidate has its vote.</summary>
    Refused = 1,

    /// <summary>The node is not in a cluster, and will join the candidate's.</summary>
    Granted = 2,

    /// <summary>The node is already in a cluster.</summary>
    IsMember = 3,
}

/// <summary>An action that a <see cref="BootstrapVote"/> requests from its driver. A closed set.</summary>
internal abstract record BootstrapEffect
{
    private BootstrapEffect()
    {
    }

    /// <summary>Send a vote request or an inquiry, then call OnAnswered. A missing reply need not be reported.</summary>
    public sealed record RequestVote(NodeId To, uint Round) : BootstrapEffect;

    /// <summary>Form the Akka.NET cluster now.</summary>
    public sealed record FormCluster : BootstrapEffect
    {
        public static readonly FormCluster Instance = new();
    }
}
