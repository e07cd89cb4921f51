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
/// (2) replies count however late they arrive, so an election finishes at any delay. <c>ElectionSpec</c> checks both, and
/// <c>ElectionModelSpec</c> runs several candidates with restarts and lost messages.</para>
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
        // This node cannot win. Without a reply, the origin would keep asking it, and not turn to the next candidate.
        if (!view.PreferenceList.IsPrimary(self) || !view.ReachesMajority)
        {
            End(new ElectionResult(Candidacy.Declined), effects);
            return;
        }

        // An origin has an attempt with an unknown outcome in the held term, and may repeat it only in a higher one. If the held
        // term were returned, that request would wait until its deadline.
        _minTerm = Term.Max(_minTerm, minTerm);
        if (Mandate is { } held && held.IsValidFor(view.PreferenceList) && held.Term >= _minTerm)
        {
            End(new ElectionResult(Candidacy.Leads, held.Term), effects);
            return;
        }

        // A running election continues. If each lookup restarted it, it would never finish while replies take longer than the
        // interval between lookups.
        var isAbandoned = view.Now - _askedAt > AbandonAfter;
        if (!IsRunningAmong(view.PreferenceList) || isAbandoned)
        {
            _voters = view.PreferenceList;
            _proposed = Term.None;
            _round++;
            _votes.Clear();
            Send(view, effects);
        }
        else if (view.Now - _sentAt >= ResendAfter + view.AllowanceForMajority(view.IsRoutable))
        {
            Send(view, effects);
        }
        _askedAt = view.Now;
    }

    public void OnPreVote(NodeId from, ulong round, PreVote vote, PartitionView view, List<ElectionEffect> effects)
    {
        if (!IsRunningAmong(view.PreferenceList)) return;

        // A delayed vote of an earlier poll may suspect a leader that has since recovered, and would help to depose it.
        if (round != _round) return;

        // The poll has succeeded. A late vote would start the proposal again, and discard the promises collected so far.
        if (!_proposed.IsNone) return;
        _votes[from] = vote;

        // The local replica may have promised a higher term than the other voters have, and would refuse the proposed one.
        if (!_votes.ContainsKey(self)) return;

        // A majority has promised the incumbent's term. Fewer votes may all lack it, and a healthy leader would go unnoticed.
        if (!view.IsMajority(_votes.ContainsKey)) return;
        var highest = _votes.Values.Max(static known => known.Promised);

        // One link to the leader is broken. Without this check, the nodes at its two ends would depose each other in turn.
        if (MayReplace(highest, view))
        {
            Propose(highest, view, effects);
            return;
        }

        // A missing vote may still decide the poll. An unhealthy voter is not awaited, because it may never reply, and the origin
        // would learn of no relay.
        var isPollComplete = view.PreferenceList.WriteTargets.All(node => _votes.ContainsKey(node) || !view.IsHealthy(node));
        if (isPollComplete) End(new ElectionResult(Candidacy.Outvoted, highest, RelayTo(highest.Leader, view)), effects);
    }

    /// <summary>Handles a primary's reply to a request for a promise: its highest term, and its latest timestamp.</summary>
    public void OnPromised(
        NodeId from, Term promised, in PartitionView view, List<ElectionEffect> effects, HybridTimestamp latest = default)
    {
        // The election has ended. The promise of the last primary would otherwise win the same term again.
        if (_voters is not { } voters) return;

        // This replies to an earlier proposal. The voter has not promised the present term, and may still accept lower ones.
        if (_proposed.IsNone || promised < _proposed) return;

        // The voter has promised a rival's term, and refuses this one. The next lookup polls again, and learns of that rival.
        if (promised > _proposed)
        {
            _voters = null;
            return;
        }

        // The promises so far were counted among other primaries, for which a mandate is of no use. The next lookup starts again.
        if (!voters.HasSamePrimaries(view.PreferenceList))
        {
            _voters = null;
            return;
        }

        var isNew = _promised.Add(from);
        if (!isNew) return;

        // The old leader's clock was ahead, and this node has missed its last SET. Without the voters' latest timestamp, this
        // node's next SET would get an earlier one. The first promise replaces the value of an earlier election.
        if (_promised.Count == 1 || latest > _latest) _latest = latest;

        // The old leader's writes need a majority too, so one of these voters refuses them. The local promise shows this term to
        // the poll after a restart. Without it, a node whose disk hangs could also win a term in which it can store nothing.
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

    private bool IsRunningAmong(PreferenceList primaries) => _voters is not null && _voters.HasSamePrimaries(primaries);

    /// <summary>Whether the votes allow this node to replace the leader of the highest promised term.</summary>
    private bool MayReplace(Term highest, PartitionView view)
    {
        var incumbent = highest.Leader;

        // This node has restarted, or needs a higher term, so it deposes no other.
        if (incumbent == self) return true;

        // The partition has never had a leader, or a move has removed it. No voter reports such a node as unhealthy.
        if (!view.PreferenceList.IsPrimary(incumbent)) return true;
        if (HasYielded(incumbent, view)) return true;
        if (view.IsMajority(node => _votes.GetValueOrDefault(node)?.Prefers(self, incumbent) == true)) return true;
        return IsStranded(highest, view);
    }

    /// <summary>Whether the incumbent itself wants this node to lead.</summary>
    private bool HasYielded(NodeId incumbent, PartitionView view)
    {
        if (!_votes.TryGetValue(incumbent, out var vote)) return false;

        // A node that finds itself slow would yield again at once, and the two would alternate while their views differ.
        if (!_votes[self].FindsHealthy(self)) return false;

        // A leader whose disk hangs can store nothing, so it yields even to a node that it finds slow. Its keys would otherwise
        // block for as long as it suspects that node.
        var isSlow = vote.Slow.Contains(incumbent);
        if (!vote.FindsHealthy(self)) return isSlow && vote.IsDiskStalled && !vote.Unreachable.Contains(self);
        if (isSlow) return true;

        // The incumbent can complete no write, although this node finds it healthy.
        var reachesMajority = view.IsMajority(node => !vote.Unreachable.Contains(node));
        if (!reachesMajority) return true;

        // Leadership returns to an earlier candidate that has recovered. Between healthy nodes it moves only in that direction,
        // so it cannot alternate.
        return view.PreferenceList.Candidates.First(node => node == self || node == incumbent) == self;
    }

    /// <summary>
    /// Whether the term's leader is unreachable, and a majority lacks the term except for this node. Two nodes that have promised
    /// each other's terms just before their link failed would otherwise defer to each other forever.
    /// </summary>
    private bool IsStranded(Term highest, in PartitionView view) => !view.IsRoutable(highest.Leader) && view.IsMajority(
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
            if (!view.IsRoutable(incumbent) && !vote.Unreachable.Contains(incumbent)) relay = node;
        }
        return relay;
    }

    private void Propose(Term highest, in PartitionView view, List<ElectionEffect> effects)
    {
        var incumbent = highest.Leader;

        // If the others promised first, they would refuse the incumbent's writes in flight, which would have to be repeated.
        var mayHaveWrites = incumbent == self
            ? Mandate is not null
            : _votes.TryGetValue(incumbent, out var vote) && vote.FindsHealthy(incumbent);
        _first = mayHaveWrites ? incumbent : null;

        // The voters may not know this node's last term: a replica that was handed off and has returned has no promise. Winning
        // that term again would readmit the delayed attempts that are bound to it.
        var lastWon = Mandate?.Term ?? Term.None;
        var floor = Term.Max(Term.Max(highest, _minTerm), lastWon);
        _proposed = new Term(floor.Number + 1, self);
        _promised.Clear();
        Send(view, effects);
    }

    private void Send(in PartitionView view, List<ElectionEffect> effects)
    {
        _sentAt = view.Now;

        // The incumbent's disk begins to hang before it has promised. The others would never be asked.
        if (_first is { } first && !view.IsHealthy(first)) _first = null;
        foreach (var node in view.PreferenceList.AllPrimaries)
        {
            if (!view.IsRoutable(node)) continue;
            if (_proposed.IsNone)
            {
                effects.Add(new ElectionEffect.Poll(node, _round));
                continue;
            }
            if (_promised.Contains(node)) continue;
            if (_first is null || _first == node) effects.Add(new ElectionEffect.RequestPromise(node, _proposed));
        }
    }

    private void End(ElectionResult result, List<ElectionEffect> effects)
    {
        _voters = null;
        Invariant.Check(result.Status != Candidacy.Leads || result.Term == Mandate?.Term, "a node leads only in a won term");
        effects.Add(new ElectionEffect.Reply(result));
    }
}

/// <summary>An action that an <see cref="Election"/> requests. A closed set; executed in order.</summary>
internal abstract record ElectionEffect
{
    private ElectionEffect()
    {
    }

    /// <summary>Request a primary's <see cref="PreVote"/>, then call OnPreVote.</summary>
    public sealed record Poll(NodeId Node, ulong Round) : ElectionEffect;

    /// <summary>Request a primary's promise, then call OnPromised.</summary>
    public sealed record RequestPromise(NodeId Node, Term Term) : ElectionEffect;

    /// <summary>This node has won a new term. A <see cref="Reply"/> follows.</summary>
    public sealed record Won : ElectionEffect;

    /// <summary>Send the result to all nodes that wait for one.</summary>
    public sealed record Reply(ElectionResult Result) : ElectionEffect;
}
