using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Elections;

/// <summary>
/// This node's candidacy for the leadership of one partition. An election starts only when a node with requests for the
/// partition asks this one to lead. That node repeats its lookup until it has a leader, so an election needs no timer.
/// <para>The candidate first polls the primaries, which changes nothing. It continues only if the incumbent yields or a majority
/// prefers the candidate. So one bad link, or one node's wrong suspicion, deposes no leader. It then has a majority, including
/// its own replica, promise a higher term. A healthy incumbent is asked first, so that its writes in flight finish before the
/// others refuse them. Owned by the coordinator; not thread-safe.</para>
/// <para>Invariants: (1) a term is won only when this node and a majority have promised it durably, so it is never won twice;
/// (2) replies count however late they arrive, so an election finishes at any delay.</para>
/// <para>The poll is Raft's pre-vote (Ongaro, 2014, section 9.6). The promises are phase 1 of Paxos.</para>
/// </summary>
internal sealed class Election(NodeId self)
{
    /// <summary>The shortest interval between repetitions of a message, however many nodes ask.</summary>
    private static readonly TimeSpan ResendAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>An election that no node has asked about for this long restarts, because its votes are outdated.</summary>
    private static readonly TimeSpan AbandonAfter = TimeSpan.FromSeconds(3);

    private readonly Dictionary<NodeId, PreVote> _votes = [];
    private readonly HashSet<NodeId> _promised = [];

    /// <summary>The primaries of the running election; null if there is none.</summary>
    private PreferenceList? _voters;

    /// <summary>The term for which promises are collected; none during the poll.</summary>
    private Term _proposed;

    /// <summary>The incumbent, while its promise is awaited before the others are asked.</summary>
    private NodeId? _first;

    private Term _minTerm;
    private HybridTimestamp _latest;
    private ulong _round;
    private TimeSpan _askedAt;
    private TimeSpan _sentAt;

    /// <summary>The last term that this node won. It may no longer be valid.</summary>
    public Mandate? Mandate { get; private set; }

    /// <summary>Handles a node that asks this one to lead, in a term of at least <paramref name="minTerm"/>.</summary>
    public void OnLookup(Term minTerm, in PartitionView view, List<ElectionEffect> effects)
    {
        if (!view.PreferenceList.IsPrimary(self) || !view.ReachesMajority)
        {
            End(new ElectionResult(Candidacy.Declined), effects);
            return;
        }
        _minTerm = Term.Max(_minTerm, minTerm);
        if (Mandate is { } held && held.IsValidFor(view.PreferenceList) && held.Term >= _minTerm)
        {
            End(new ElectionResult(Candidacy.Leads, held.Term), effects);
            return;
        }
        if (_voters?.HasSamePrimaries(view.PreferenceList) != true || view.Now - _askedAt > AbandonAfter)
        {
            (_voters, _proposed, _round) = (view.PreferenceList, Term.None, _round + 1);
            _votes.Clear();
            Send(view, effects);
        }
        else if (view.Now - _sentAt >= ResendAfter + view.AllowanceForMajority(view.IsReachable))
        {
            Send(view, effects);
        }
        _askedAt = view.Now;
    }

    public void OnPreVote(NodeId from, ulong round, PreVote vote, PartitionView view, List<ElectionEffect> effects)
    {
        if (_voters?.HasSamePrimaries(view.PreferenceList) != true || round != _round || !_proposed.IsNone) return;
        _votes[from] = vote;
        if (!_votes.ContainsKey(self) || !view.IsMajority(_votes.ContainsKey)) return;
        var highest = _votes.Values.Max(static known => known.Promised);
        var incumbent = highest.Leader;
        if (incumbent == self || !view.PreferenceList.IsPrimary(incumbent) || HasYielded(incumbent, view)
            || view.IsMajority(node => _votes.GetValueOrDefault(node)?.Prefers(self, incumbent) == true)
            || IsStranded(highest, view))
        {
            Propose(highest, view, effects);
        }
        else if (view.PreferenceList.WriteTargets.All(node => _votes.ContainsKey(node) || !view.IsHealthy(node)))
        {
            End(new ElectionResult(Candidacy.Outvoted, highest, RelayTo(incumbent, view)), effects);
        }
    }

    /// <summary>Handles a primary's reply to a request for a promise: its highest term, and its latest timestamp.</summary>
    public void OnPromised(
        NodeId from, Term promised, in PartitionView view, List<ElectionEffect> effects, HybridTimestamp latest = default)
    {
        if (_voters is not { } voters || _proposed.IsNone || promised < _proposed) return;
        if (promised > _proposed || !voters.HasSamePrimaries(view.PreferenceList))
        {
            // The next lookup starts again.
            _voters = null;
            return;
        }
        if (!_promised.Add(from)) return;
        if (_promised.Count == 1 || latest > _latest) _latest = latest;
        if (_promised.Contains(self) && view.IsMajority(_promised.Contains))
        {
            Invariant.Check(_proposed.Leader == self && voters.IsPrimary(self), "a primary wins only its own term");
            Invariant.Check(Mandate is null || _proposed > Mandate.Term, "a term is never won twice");
            Mandate?.Revoke();
            Mandate = new Mandate(_proposed, voters) { Latest = _latest };
            effects.Add(new ElectionEffect.Won());
            End(new ElectionResult(Candidacy.Leads, _proposed), effects);
        }
        else if (from == _first)
        {
            _first = null;
            Send(view, effects);
        }
    }

    /// <summary>
    /// Whether the incumbent itself wants this node to lead: because the incumbent is slow or reaches no majority, or this node
    /// is an earlier candidate and has recovered. Only an incumbent whose disk hangs yields to a node that it finds
    /// slow. A node that finds itself slow does not take over, because it would yield again at once.
    /// </summary>
    private bool HasYielded(NodeId incumbent, PartitionView view)
    {
        if (!_votes.TryGetValue(incumbent, out var vote) || !_votes[self].FindsHealthy(self)) return false;
        var isSlow = vote.Slow.Contains(incumbent);
        if (!vote.FindsHealthy(self)) return isSlow && vote.IsDiskStalled && !vote.Unreachable.Contains(self);
        return isSlow || !view.IsMajority(node => !vote.Unreachable.Contains(node))
            || view.PreferenceList.Candidates.First(node => node == self || node == incumbent) == self;
    }

    /// <summary>
    /// Whether the term's leader is unreachable, and a majority lacks the term except for this node. Two nodes that have promised
    /// each other's terms just before their link failed would otherwise defer to each other forever.
    /// </summary>
    private bool IsStranded(Term highest, in PartitionView view) => !view.IsReachable(highest.Leader) && view.IsMajority(
        node => node == self || (_votes.TryGetValue(node, out var vote) && vote.Promised < highest));

    /// <summary>
    /// Returns a voter that finds the incumbent healthy or, if this node cannot reach it, any voter that can. Returns the
    /// incumbent if there is no such voter.
    /// </summary>
    private NodeId RelayTo(NodeId incumbent, in PartitionView view)
    {
        var relay = incumbent;
        foreach (var node in view.PreferenceList.AllPrimaries)
        {
            if (node == incumbent || !_votes.TryGetValue(node, out var vote)) continue;
            if (vote.FindsHealthy(incumbent)) return node;
            if (!view.IsReachable(incumbent) && !vote.Unreachable.Contains(incumbent)) relay = node;
        }
        return relay;
    }

    private void Propose(Term highest, in PartitionView view, List<ElectionEffect> effects)
    {
        var incumbent = highest.Leader;
        var mayHaveWrites = incumbent == self
            ? Mandate is not null
            : _votes.TryGetValue(incumbent, out var vote) && vote.FindsHealthy(incumbent);
        _first = mayHaveWrites ? incumbent : null;
        // The voters may not know this node's last term: a replica that was handed off and has returned has no promise.
        _proposed = new Term(Term.Max(Term.Max(highest, _minTerm), Mandate?.Term ?? Term.None).Number + 1, self);
        _promised.Clear();
        Send(view, effects);
    }

    private void Send(in PartitionView view, List<ElectionEffect> effects)
    {
        _sentAt = view.Now;
        if (_first is { } first && !view.IsHealthy(first)) _first = null;
        foreach (var node in view.PreferenceList.AllPrimaries)
        {
            if (!view.IsReachable(node)) continue;
            if (_proposed.IsNone) effects.Add(new ElectionEffect.Poll(node, _round));
            else if (!_promised.Contains(node) && (_first ?? node) == node)
                effects.Add(new ElectionEffect.RequestPromise(node, _proposed));
        }
    }

    private void End(ElectionResult result, List<ElectionEffect> effects)
    {
        _voters = null;
        Invariant.Check(result.Status != Candidacy.Leads || result.Term == Mandate?.Term, "a node leads only in a won term");
        effects.Add(new ElectionEffect.Reply(result));
    }
}
