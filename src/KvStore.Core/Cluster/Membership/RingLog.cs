using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// One node's copy of the log of rings. Each epoch's ring is decided by a separate Paxos register, whose voters are the members
/// of the previous ring. Any node can then learn the decided ring from any other. Only the current ring and the vote on the next
/// one are stored, because no node needs an older ring.
/// <para>Owned by the ring actor; not thread-safe. Data reads and writes never wait for it.</para>
/// <para>Invariants: (1) at most one ring is decided for an epoch; (2) the current epoch never decreases; (3) a node votes on an
/// epoch only while it has the preceding ring and is a member of it; (4) a ring of another cluster is never accepted; (5) a ring
/// with an unsupported cluster version is never accepted, even as a vote, so a node never passes on a ring that it decoded only
/// in part.</para>
/// </summary>
internal sealed class RingLog
{
    /// <summary>The number of round timeouts for which a rival may make no progress before it is preempted.</summary>
    private const int RivalTimeouts = 6;

    private readonly NodeId _self;
    private readonly BallotSource _ballots;
    private readonly RegisterOptions _options;
    private readonly RoundBackoff _backoff;
    private AcceptorState<Ring> _vote = AcceptorState<Ring>.Empty;
    private PaxosRound<Ring>? _round;
    private Ring? _ownProposal;
    private Ring? _proposed;
    private Ballot _highest;
    private bool _hasFoundEpochOpen;
    private int _attempt;
    private ulong _random;

    /// <param name="self">The local node.</param>
    /// <param name="cluster">The cluster it belongs to, or none if it was never admitted to one.</param>
    /// <param name="ballots">The source of its ballots.</param>
    /// <param name="options">Timing of rounds.</param>
    public RingLog(NodeId self, ClusterId cluster, BallotSource ballots, RegisterOptions options)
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
        _vote = slot == Epoch.Next() ? vote : AcceptorState<Ring>.Empty;
    }

    /// <summary>
    /// Proposes the ring of the next epoch. <see cref="RingLogEffect.ProposalSettled"/> reports the outcome later, but may not
    /// arrive while no majority is reachable. Returns false and does nothing if the ring does not follow the current one, or if
    /// another local proposal is in flight.
    /// </summary>
    public bool Propose(Ring next, List<RingLogEffect> effects)
    {
        if (IsProposing || Current is null || next.Cluster != Cluster || next.Epoch != Epoch.Next())
            return false;
        next.ReuseOrdersOf(Current);
        _ownProposal = PartitionEpochs.Carry(Current, Identity?.RecordIn(next) ?? next);
        _hasFoundEpochOpen = false;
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
        if (IsForeign(from, message, effects) || IsUnsupportedVersion(message, effects))
            return;
        switch (message)
        {
            case RingLogMessage.Prepare prepare when MayVote(from, prepare.Slot, effects):
                var promise = _vote.OnPrepare(prepare.Ballot, out var promised);
                Vote(from, prepare.Slot, promise, promised, effects);
                break;
            case RingLogMessage.Accept accept when MayVote(from, accept.Ring.Epoch, effects):
                var answer = _vote.OnAccept(accept.Ballot, accept.Ring, out var accepted);
                Vote(from, accept.Ring.Epoch, answer, accepted, effects);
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

    /// <summary>Handles the expiry of a requested timer.</summary>
    public void OnTimer(int number, List<RingLogEffect> effects)
    {
        if (number != _attempt || _round is not { } round)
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
        lost.Highest.Node != _self ? RivalPause : _backoff.After(lost, _random);

    private bool IsForeign(NodeId from, RingLogMessage message, List<RingLogEffect> effects)
    {
        if (message is RingLogMessage.OtherCluster)
            return true;
        // A cluster that was created again has the id of the old one, whose rings have higher epochs.
        if (Current is not null && message is RingLogMessage.Learned { Ring: var offered }
            && Identity?.IsOfOtherCluster(Current, offered) == true)
            return true;
        if (Cluster.IsNone || message.Cluster == Cluster || (message.Cluster.IsNone && message is RingLogMessage.Behind))
            return false;
        effects.Add(new RingLogEffect.Send(from, new RingLogMessage.OtherCluster(Cluster)));
        return true;
    }

    /// <summary>
    /// Whether the message carries a ring with an unsupported cluster version. If that ring is decided, this node can no longer
    /// take part in the cluster.
    /// </summary>
    private bool IsUnsupportedVersion(RingLogMessage message, List<RingLogEffect> effects)
    {
        var ring = message switch
        {
            RingLogMessage.Learned learned => learned.Ring,
            RingLogMessage.Accept accept => accept.Ring,
            RingLogMessage.Answer { Reply: AcceptorReply<Ring>.Promised promised } => promised.Value,
            _ => null,
        };
        if (ring is null || ring.Level <= Highest)
            return false;
        if (message is RingLogMessage.Learned)
            effects.Add(new RingLogEffect.Outgrown(ring));
        return true;
    }

    /// <summary>
    /// Whether this node may vote on the epoch now. If either side is behind, sends the message that lets it catch up.
    /// </summary>
    private bool MayVote(NodeId from, RingEpoch slot, List<RingLogEffect> effects)
    {
        if (Current is not null && slot <= Epoch)
            effects.Add(new RingLogEffect.Send(from, new RingLogMessage.Learned(Current)));
        else if (Current is null || slot != Epoch.Next())
            effects.Add(new RingLogEffect.Send(from, new RingLogMessage.Behind(Cluster, Epoch)));
        else
            return Current.Contains(_self);
        return false;
    }

    private void Vote(
        NodeId from, RingEpoch slot, AcceptorReply<Ring> reply, AcceptorState<Ring> next, List<RingLogEffect> effects)
    {
        if (!ReferenceEquals(next, _vote))
        {
            _vote = next;
            effects.Add(new RingLogEffect.PersistVote(slot, next));
            // The rival is making progress, so the pause starts again.
            if (from != _self && _round is { Stage: RoundStage.Lost })
                effects.Add(new RingLogEffect.StartTimer(++_attempt, RivalPause));
        }

        effects.Add(new RingLogEffect.Send(from, new RingLogMessage.Answer(Cluster, slot, reply)));
    }

    private void BeginRound(List<RingLogEffect> effects)
    {
        _attempt++;
        _highest = _round is { } last && last.Highest > _highest ? last.Highest : _highest;
        _round = new PaxosRound<Ring>(_ballots.Next(Epoch.Next(), _highest), Voters());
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
        if (round.Stage == before)
            return;
        switch (round.Stage)
        {
            case RoundStage.Promised:
                // A majority without an accepted ring proves that none was decided before this proposal.
                if (round.Value is null) _hasFoundEpochOpen = true;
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
        var (before, learned) = (Current!, new RingLogMessage.Learned(ring));
        foreach (var member in before.Members.Where(member => member.Id != _self))
            effects.Add(new RingLogEffect.Send(member.Id, learned));
        Learn(ring, effects);
        // A new member has a link only once the ring is published.
        foreach (var member in ring.Members.Where(member => !before.Contains(member.Id)))
            effects.Add(new RingLogEffect.Send(member.Id, learned));
    }

    private void Learn(Ring ring, List<RingLogEffect> effects)
    {
        if (ring.Epoch <= Epoch)
            return;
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
