using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// One node's copy of the log of rings. Each epoch's ring is decided by a separate Paxos instance, whose voters are the members
/// of the previous ring. Any node can then learn the decided ring from any other. Only the current ring and the vote on the next
/// one are stored, because no node needs an older ring.
/// <para>Owned by the ring actor; not thread-safe. Data reads and writes never wait for it.</para>
/// <para>Invariants: (1) at most one ring is decided for an epoch; (2) the current epoch never decreases; (3) a node votes on an
/// epoch only while it has the preceding ring and is a member of it; (4) a ring of another cluster is never accepted; (5) a ring
/// with an unsupported cluster version is never accepted, even as a vote, so a node never passes on a ring that it decoded only
/// in part.</para>
/// <para><c>RingLogSpec</c> checks the invariants that span nodes or concern the rings that peers send.</para>
/// </summary>
internal sealed class RingLog
{
    /// <summary>The number of round timeouts for which a rival may make no progress before it is preempted.</summary>
    private const int RivalTimeouts = 6;

    private readonly NodeId _self;
    private readonly BallotSource _ballots;
    private readonly PaxosOptions _options;
    private readonly RoundBackoff _backoff;
    private AcceptorState<Ring> _vote = AcceptorState<Ring>.Empty;
    private PaxosRound<Ring>? _round;
    private Ring? _ownProposal;
    private Ring? _proposed;
    private Ballot _highest;
    private bool _hasFoundEpochOpen;

    /// <summary>Whether the proposal is settled without a new ring if the current one is the newest.</summary>
    private bool _isConfirming;
    private int _attempt;
    private ulong _random;

    /// <param name="self">The local node.</param>
    /// <param name="cluster">The cluster it belongs to, or none if it was never admitted to one.</param>
    /// <param name="ballots">The source of its ballots.</param>
    /// <param name="options">Timing of rounds.</param>
    public RingLog(NodeId self, ClusterId cluster, BallotSource ballots, PaxosOptions options)
    {
        _self = self;
        Cluster = cluster;
        _ballots = ballots;
        _options = options;
        _backoff = new RoundBackoff(options);
    }

    /// <summary>The highest cluster version that this node supports.</summary>
    public int Highest { get; init; } = ClusterVersion.Highest;

    /// <summary>Completes the first proposal, and recognizes the rings of an earlier cluster with the same id.</summary>
    public ClusterIdentity? Identity { get; init; }

    /// <summary>The cluster this node belongs to; none until it has learned its first ring.</summary>
    public ClusterId Cluster { get; private set; }

    /// <summary>The newest ring this node knows to be decided; null before the first.</summary>
    public Ring? Current { get; private set; }

    /// <summary>Whether a proposal made here is not settled yet.</summary>
    public bool IsProposing => _ownProposal is not null;

    private RingEpoch Epoch => Current?.Epoch ?? RingEpoch.None;

    private TimeSpan RivalPause => RivalTimeouts * _options.RoundTimeout;

    /// <summary>
    /// Restores the durable state after a restart: the newest ring, and the vote if it is for the following epoch.
    /// </summary>
    public void Recover(Ring? ring, RingEpoch slot, AcceptorState<Ring> vote)
    {
        Current = ring;
        Cluster = ring?.Cluster ?? Cluster;

        // The last stored vote may be for an epoch that has since been decided. Its ring would be reported for the next one.
        _vote = slot == Epoch.Next() ? vote : AcceptorState<Ring>.Empty;
    }

    /// <summary>
    /// Proposes the ring of the next epoch. <see cref="RingLogEffect.ProposalSettled"/> reports the outcome later, but may not
    /// arrive while no majority is reachable. Returns false and does nothing if the ring does not follow the current one, or if
    /// another local proposal is in flight.
    /// </summary>
    public bool Propose(Ring next, List<RingLogEffect> effects) => Begin(next, isConfirming: false, effects);

    /// <summary>
    /// Like <see cref="Propose"/>, but makes no ring for a change that changes nothing. The proposal then succeeds with the
    /// current ring, once a majority has confirmed that there is no newer one, in which the change could make a difference.
    /// </summary>
    public bool ProposeIfChanged(Ring next, List<RingLogEffect> effects)
    {
        // Any new ring ends a pause.
        var changesNothing = Current is { Paused.IsEmpty: true } && next.IsSameAs(Current.Next());
        return Begin(next, isConfirming: changesNothing, effects);
    }

    private bool Begin(Ring next, bool isConfirming, List<RingLogEffect> effects)
    {
        // A second proposal would replace the first, which may still be decided, and whose outcome would never be reported.
        if (IsProposing)
            return false;
        if (Current is null || next.Cluster != Cluster)
            return false;

        // Another ring was decided while this one was being built. The round would collect promises for one epoch, and ask the
        // voters to accept a ring of another.
        if (next.Epoch != Epoch.Next())
            return false;
        next.ReuseOrdersOf(Current);
        _ownProposal = PartitionEpochs.Carry(Current, Identity?.RecordIn(next) ?? next);
        _hasFoundEpochOpen = false;
        _isConfirming = isConfirming;
        _backoff.Reset();
        BeginRound(effects);
        return true;
    }

    /// <summary>Abandons the local proposal without an outcome. It may still be decided if it has reached a voter.</summary>
    public void Abandon()
    {
        _ownProposal = null;
        _round = null;
        _attempt++;
    }

    /// <summary>Handles a message from a ring log, which may be this one.</summary>
    public void OnMessage(NodeId from, RingLogMessage message, ulong random, List<RingLogEffect> effects)
    {
        // If a refusal were refused in turn, two clusters would exchange them forever.
        if (message is RingLogMessage.OtherCluster)
            return;

        // A cluster that was created again has the id of the old one, whose rings have higher epochs. One node of the old cluster
        // that still runs would replace the new ring with its own.
        if (IsRingOfEarlierCluster(message))
            return;

        // A node of another cluster has taken over a member's address. Its ring would exclude this node.
        if (IsForeign(message))
        {
            effects.Add(new RingLogEffect.Send(from, new RingLogMessage.OtherCluster(Cluster)));
            return;
        }

        // This node has decoded only a part of such a ring. If it stored that part, or proposed it again, the members could end
        // with different rings for one epoch. If the ring is decided, this node can no longer take part in the cluster.
        if (RingIn(message) is { } carried && carried.Level > Highest)
        {
            if (message is RingLogMessage.Learned)
                effects.Add(new RingLogEffect.Outgrown(carried));
            return;
        }

        // This node's data was converted, and the sender's was not. Adopting its ring would lower the cluster version. A sender
        // that is only behind learns the current ring as usual.
        if (RingIn(message) is { } old && !ClusterVersion.IsServed(old) && old.Epoch >= Epoch)
        {
            effects.Add(new RingLogEffect.OldRingSeen(from, old));
            return;
        }

        switch (message)
        {
            case RingLogMessage.Prepare prepare when MayVote(prepare.Slot):
                var promise = _vote.OnPrepare(prepare.Ballot, out var promised);
                Vote(from, prepare.Slot, promise, promised, effects);
                break;
            case RingLogMessage.Prepare prepare:
                ReconcileEpochs(from, prepare.Slot, effects);
                break;
            case RingLogMessage.Accept accept when MayVote(accept.Ring.Epoch):
                var answer = _vote.OnAccept(accept.Ballot, accept.Ring, out var accepted);
                Vote(from, accept.Ring.Epoch, answer, accepted, effects);
                break;
            case RingLogMessage.Accept accept:
                ReconcileEpochs(from, accept.Ring.Epoch, effects);
                break;
            case RingLogMessage.Answer reply when reply.Slot == Epoch.Next():
                OnAnswer(from, reply.Reply, random, effects);
                break;
            case RingLogMessage.Learned learned:
                Learn(learned.Ring, effects);
                break;
            case RingLogMessage.Behind behind when Current is null:
                // A joining node whose seeds have died hears of its admission only from the members that look for it.
                OnEpochSeen(from, behind.Current, effects);
                break;
            case RingLogMessage.Behind behind when behind.Current < Epoch:
                effects.Add(new RingLogEffect.Send(from, new RingLogMessage.Learned(Current)));
                break;
        }
    }

    /// <summary>Requests the sender's ring if its message carried a newer epoch than the local one.</summary>
    public void OnEpochSeen(NodeId from, RingEpoch epoch, List<RingLogEffect> effects)
    {
        if (epoch > Epoch)
            effects.Add(new RingLogEffect.Send(from, new RingLogMessage.Behind(Cluster, Epoch)));
    }

    /// <summary>Requests a peer's ring whatever its epoch, because a handshake does not show the ring's version.</summary>
    public void CheckRingOf(NodeId peer, List<RingLogEffect> effects) =>
        effects.Add(new RingLogEffect.Send(peer, new RingLogMessage.Behind(Cluster, RingEpoch.None)));

    /// <summary>Handles the expiry of a requested timer.</summary>
    public void OnTimer(int number, List<RingLogEffect> effects)
    {
        // A rival's progress restarts the pause after a lost round. If the earlier timer still fired, it would preempt the rival.
        if (number != _attempt)
            return;
        if (_round is not { } round)
            return;
        if (round.Stage is RoundStage.Lost)
        {
            BeginRound(effects);
            return;
        }

        // The ballot stays, so that the votes of slow members still count.
        round.OnOverdue();
        var isLost = round.Stage is RoundStage.Lost;
        if (!isLost)
            RequestVotes(round, effects);
        effects.Add(new RingLogEffect.StartTimer(_attempt, isLost ? PauseAfter(round) : _options.RoundTimeout));
    }

    /// <summary>A rival's decision settles this proposal too, so a retry helps only if the rival has stopped.</summary>
    private TimeSpan PauseAfter(PaxosRound<Ring> lost) =>
        lost.Highest.Node != _self && lost.Highest.Epoch > Epoch ? RivalPause : _backoff.After(lost, _random);

    private bool IsRingOfEarlierCluster(RingLogMessage message) =>
        Current is not null && message is RingLogMessage.Learned learned
        && Identity?.IsOfOtherCluster(Current, learned.Ring) == true;

    private bool IsForeign(RingLogMessage message)
    {
        if (Cluster.IsNone || message.Cluster == Cluster)
            return false;

        // A joining node learns the cluster's id only from its first ring, so it could never ask for that ring.
        var isFromJoiningNode = message.Cluster.IsNone && message is RingLogMessage.Behind;
        return !isFromJoiningNode;
    }

    private static Ring? RingIn(RingLogMessage message) => message switch
    {
        RingLogMessage.Learned learned => learned.Ring,
        RingLogMessage.Accept accept => accept.Ring,
        RingLogMessage.Answer { Reply: AcceptorReply<Ring>.Promised promised } => promised.Value,
        _ => null,
    };

    private bool MayVote(RingEpoch slot)
    {
        if (Current is null)
            return false;

        // A and B decide epoch 5, and B discards its vote when it learns that ring. C has missed it, and prepares epoch 5. B's
        // promise would report no accepted ring, and B and C would decide a second one. A vote on a later epoch than the next
        // would likewise be discarded when the ring before it arrives.
        if (slot != Epoch.Next())
            return false;
        return Current.Contains(_self);
    }

    /// <summary>If the proposer of an epoch or this node is behind, sends the message that lets it catch up.</summary>
    private void ReconcileEpochs(NodeId proposer, RingEpoch slot, List<RingLogEffect> effects)
    {
        if (Current is not null && slot <= Epoch)
            effects.Add(new RingLogEffect.Send(proposer, new RingLogMessage.Learned(Current)));
        else if (Current is null || slot != Epoch.Next())
            effects.Add(new RingLogEffect.Send(proposer, new RingLogMessage.Behind(Cluster, Epoch)));
    }

    private void Vote(
        NodeId from, RingEpoch slot, AcceptorReply<Ring> reply, AcceptorState<Ring> next, List<RingLogEffect> effects)
    {
        Invariant.Check(Current is not null && slot == Epoch.Next(), "a node votes only on the epoch after its ring's");
        if (!ReferenceEquals(next, _vote))
        {
            // The answer waits for this effect. Otherwise the node could help to decide a ring, restart without its vote, and
            // help to decide another.
            _vote = next;
            effects.Add(new RingLogEffect.PersistVote(slot, next));

            // The rival is making progress, so the pause starts again. On slow disks, proposers would otherwise preempt each
            // other until all have timed out.
            if (from != _self && _round is { Stage: RoundStage.Lost } && next.Promised.Epoch > Epoch)
            {
                _attempt++;
                effects.Add(new RingLogEffect.StartTimer(_attempt, RivalPause));
            }
        }

        effects.Add(new RingLogEffect.Send(from, new RingLogMessage.Answer(Cluster, slot, reply)));
    }

    private void BeginRound(List<RingLogEffect> effects)
    {
        _attempt++;
        if (_round is { } last && last.Highest > _highest)
            _highest = last.Highest;

        // A confirmation has a ballot of the current epoch, so its promises delay no proposal. It cannot outbid one that has
        // begun, and then becomes a proposal itself.
        _isConfirming &= _highest.Epoch <= Epoch;
        var ballot = _ballots.Next(_isConfirming ? Epoch : Epoch.Next(), _highest);
        _round = new PaxosRound<Ring>(ballot, Voters());
        RequestVotes(_round, effects);
        effects.Add(new RingLogEffect.StartTimer(_attempt, _options.RoundTimeout));
    }

    /// <summary>Sends the message of the current phase to the members that have not voted in it.</summary>
    private void RequestVotes(PaxosRound<Ring> round, List<RingLogEffect> effects)
    {
        RingLogMessage message = round.Stage is RoundStage.Preparing
            ? new RingLogMessage.Prepare(Cluster, Epoch.Next(), round.Ballot)
            : new RingLogMessage.Accept(Cluster, round.Ballot, _proposed!);
        foreach (var member in round.Missing)
            effects.Add(new RingLogEffect.Send(member, message));
    }

    private void OnAnswer(NodeId from, AcceptorReply<Ring> reply, ulong random, List<RingLogEffect> effects)
    {
        if (_round is not { } round || reply.Ballot != round.Ballot)
            return;
        _random = random;
        var before = round.Stage;
        round.OnReply(from, reply);

        // Each further reply to a lost round would begin its pause again.
        if (round.Stage == before)
            return;
        switch (round.Stage)
        {
            case RoundStage.Promised when _isConfirming:
                Invariant.Check(round.Value is null, "a voter that has accepted a ring rejects the ballot of a confirmation");
                Abandon();
                effects.Add(new RingLogEffect.ProposalSettled(Current!, ProposalOutcome.Decided));
                break;
            case RoundStage.Promised:
                // Two flushes of a bucket propose equal rings. A node that has missed the first would take it for its own, and
                // acknowledge a flush that has left the later writes. Only a majority without an accepted ring rules that out.
                if (round.Value is null) _hasFoundEpochOpen = true;

                // A majority may have accepted the reported ring, and its proposer may have published it before it failed.
                _proposed = round.Value ?? _ownProposal!;
                round.BeginAccept();
                RequestVotes(round, effects);
                break;
            case RoundStage.Chosen:
                Decide(_proposed!, effects);
                break;
            case RoundStage.Lost:
                effects.Add(new RingLogEffect.StartTimer(_attempt, PauseAfter(round)));
                break;
        }
    }

    private void Decide(Ring ring, List<RingLogEffect> effects)
    {
        // The members store the ring while this node does, because requests wait while their epochs differ.
        var before = Current!;
        var learned = new RingLogMessage.Learned(ring);
        foreach (var member in before.Members.Where(member => member.Id != _self))
            effects.Add(new RingLogEffect.Send(member.Id, learned));
        Learn(ring, effects);
        // A new member has a link only once the ring is published.
        foreach (var member in ring.Members.Where(member => !before.Contains(member.Id)))
            effects.Add(new RingLogEffect.Send(member.Id, learned));
    }

    private void Learn(Ring ring, List<RingLogEffect> effects)
    {
        // A delayed ring would take the node back to former primaries. A repeated one would discard its vote on the next epoch.
        if (ring.Epoch <= Epoch)
            return;

        // A joining node is sent a ring from before its admission. If it stored that ring, it would count as removed.
        if (Current is null && !ring.Contains(_self))
        {
            effects.Add(new RingLogEffect.Excluded(ring));
            return;
        }

        ring.ReuseOrdersOf(Current ?? ring);
        Current = ring;
        Cluster = ring.Cluster;
        _vote = AcceptorState<Ring>.Empty;
        _highest = Ballot.None;
        effects.Add(new RingLogEffect.PersistRing(ring));
        effects.Add(new RingLogEffect.RingChanged(ring));
        Settle(ring, effects);
        if (!ring.Contains(_self))
            effects.Add(new RingLogEffect.Excluded(ring));
    }

    private void Settle(Ring decided, List<RingLogEffect> effects)
    {
        if (_ownProposal is not { } proposal)
            return;
        Abandon();
        effects.Add(
            new RingLogEffect.ProposalSettled(proposal, OutcomeOf(proposal, decided)) { MayBeEarlier = !_hasFoundEpochOpen });
    }

    /// <summary>
    /// Determines the outcome of a proposal. If the decided epoch is later, the outcome is unknown: another proposer may have
    /// completed the proposal, and past rings are not stored.
    /// </summary>
    private static ProposalOutcome OutcomeOf(Ring proposal, Ring decided) =>
        decided.Epoch > proposal.Epoch ? ProposalOutcome.Unknown
        : decided.IsSameAs(proposal) ? ProposalOutcome.Decided
        : ProposalOutcome.Superseded;

    private Electorate Voters() => Electorate.Of([.. Current!.Voters()]);
}
