using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Checking;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Membership;

public sealed class RingLogSpec
{
    private readonly List<RingLogEffect> _effects = [];

    [Fact]
    public void A_node_without_a_ring_requests_it_from_a_member_that_looks_for_it()
    {
        var joining = Rings.Node(4);
        var member = Rings.Node(2);
        var log = new RingLog(joining, ClusterId.None, new BallotSource(joining, 1), new PaxosOptions());
        var request = new RingLogMessage.Behind(ClusterId.None, RingEpoch.None);

        log.OnMessage(member, request with { Current = RingEpoch.First }, random: 0, _effects);
        // Two joining nodes must not ask each other forever.
        log.OnMessage(Rings.Node(5), request, random: 0, _effects);

        Assert.Equal(new RingLogEffect.Send(member, request), Assert.Single(_effects));
    }

    [Fact]
    public void Never_are_two_rings_decided_for_one_epoch_and_the_history_of_proposals_is_linearizable()
    {
        var epochs = 0;
        var proposals = 0;
        Seeds.Run(0, 300, fresh: 3_000, seed =>
        {
            var world = new RingLogWorld(seed);
            world.Run(steps: 1_500);
            Assert.True(world.Decided.Values.All(rings => rings.Count == 1));
            Assert.True(WglChecker.Check(world.History) == LinearizabilityVerdict.Linearizable);
            epochs += world.Decided.Count;
            proposals += world.History.Count(call => !call.IsUnknown);
        });

        Assert.True(epochs > 1_500, $"only {epochs} rings were decided");
        Assert.True(proposals > 1_000, $"only {proposals} proposers learnt that they had won");
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("PromiseForgotten")]
    [InlineData("AcceptedValueIgnored")]
    public void A_planted_bug_is_caught(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        var caught = Enumerable.Range(0, 5_000).Any(seed =>
        {
            var world = new RingLogWorld(seed);
            world.Run(steps: 1_500);
            return WglChecker.Check(world.History) == LinearizabilityVerdict.Violation;
        });
        Assert.True(caught, $"{bug} went unnoticed");
    }

    [Fact]
    public void A_vote_is_durable_before_it_is_sent()
    {
        var ring = Rings.Of(3, 64);
        var log = Log(1, ring);
        var ballot = new BallotSource(Rings.Node(2), 1).Next(ring.Epoch.Next(), Ballot.None);
        log.OnMessage(Rings.Node(2), new RingLogMessage.Prepare(ring.Cluster, ring.Epoch.Next(), ballot), 0, _effects);
        Assert.Collection(
            _effects,
            effect => Assert.IsType<RingLogEffect.PersistVote>(effect),
            effect => Assert.IsType<RingLogMessage.Answer>(Assert.IsType<RingLogEffect.Send>(effect).Message));
    }

    [Fact]
    public void Votes_count_however_late_they_arrive_and_a_repeated_message_is_not_written_again()
    {
        var ring = Rings.Of(3, 64);
        var logs = Enumerable.Range(1, 3).ToDictionary(Rings.Node, number => Log(number, ring));
        var proposer = Log(1, ring);
        proposer.Propose(new Ring(ring.Cluster, ring.Epoch.Next(), ring.Replicas, ring.Members, ring.Owners), _effects);
        var votes = new List<RingLogEffect>();
        for (var phase = 0; phase < 2; phase++)
        {
            for (var i = 0; i < 4; i++) proposer.OnTimer(1, _effects);
            var sends = _effects.OfType<RingLogEffect.Send>().ToList();
            _effects.Clear();
            foreach (var send in sends)
            {
                logs[send.To].OnMessage(Rings.Node(1), send.Message, 0, votes);
                proposer.OnMessage(send.To, ((RingLogEffect.Send)votes[^1]).Message, 0, _effects);
            }
        }

        Assert.Equal(ProposalOutcome.Decided, Assert.Single(_effects.OfType<RingLogEffect.ProposalSettled>()).Outcome);
        Assert.Equal(2 * 3, votes.OfType<RingLogEffect.PersistVote>().Count());
    }

    [Fact]
    public void A_proposal_overtaken_by_a_later_ring_may_have_been_decided()
    {
        var ring = Rings.Of(3, 64);
        Ring mine = With(ring, "mine"), other = With(ring, "other");
        Assert.Equal(ProposalOutcome.Decided, OutcomeAfter(mine));
        Assert.Equal(ProposalOutcome.Superseded, OutcomeAfter(other));
        Assert.Equal(ProposalOutcome.Unknown, OutcomeAfter(With(mine, "next")));
        Assert.Equal(ProposalOutcome.Unknown, OutcomeAfter(With(other, "next")));

        ProposalOutcome OutcomeAfter(Ring learned)
        {
            var log = Log(1, ring);
            var effects = new List<RingLogEffect>();
            Assert.True(log.Propose(mine, effects));
            log.OnMessage(Rings.Node(2), new RingLogMessage.Learned(learned), 0, effects);
            Assert.False(log.IsProposing);
            return Assert.Single(effects.OfType<RingLogEffect.ProposalSettled>()).Outcome;
        }

        static Ring With(Ring before, string address) => new(
            before.Cluster, before.Epoch.Next(), before.Replicas,
            [before.Members[0] with { Address = address }, .. before.Members.Skip(1)], before.Owners);
    }

    [Fact]
    public void A_node_of_another_cluster_is_refused_by_name()
    {
        var log = Log(1, Rings.Of(3, 64));
        var stranger = RingPlanner.Create(new ClusterId(9, 9), Rings.Members(3), 64);
        log.OnMessage(Rings.Node(2), new RingLogMessage.Learned(new Ring(
            stranger.Cluster, new RingEpoch(5, 50), 3, stranger.Members, stranger.Owners)), 0, _effects);
        var refusal = Assert.IsType<RingLogMessage.OtherCluster>(
            Assert.IsType<RingLogEffect.Send>(Assert.Single(_effects)).Message);
        Assert.Equal(Rings.Cluster, refusal.Cluster);
        Assert.Equal(RingEpoch.First, log.Current!.Epoch);
    }

    [Fact]
    public void A_node_with_an_older_ring_is_sent_the_new_one_and_a_node_with_a_newer_ring_is_asked_for_it()
    {
        var ring = Rings.Of(3, 64);
        var log = Log(1, ring);
        log.OnMessage(Rings.Node(2), new RingLogMessage.Behind(ring.Cluster, RingEpoch.None), 0, _effects);
        Assert.IsType<RingLogMessage.Learned>(Assert.IsType<RingLogEffect.Send>(Assert.Single(_effects)).Message);
        _effects.Clear();
        log.OnEpochSeen(Rings.Node(2), new RingEpoch(1, 9), _effects);
        Assert.IsType<RingLogMessage.Behind>(Assert.IsType<RingLogEffect.Send>(Assert.Single(_effects)).Message);
    }

    [Fact]
    public void A_joiner_votes_only_once_it_is_in_the_ring()
    {
        var ring = Rings.Of(3, 64);
        var joiner = Log(4, ring);
        var ballot = new BallotSource(Rings.Node(2), 1).Next(ring.Epoch.Next(), Ballot.None);
        joiner.OnMessage(Rings.Node(2), new RingLogMessage.Prepare(ring.Cluster, ring.Epoch.Next(), ballot), 0, _effects);
        Assert.Empty(_effects);
    }

    [Fact]
    public void A_removed_node_learns_that_it_was_removed()
    {
        var ring = Rings.Of(3, 64);
        var log = Log(1, ring);
        var without = DisasterRecovery.Recover(ring, new HashSet<NodeId> { Rings.Node(1) });
        log.OnMessage(Rings.Node(2), new RingLogMessage.Learned(without), 0, _effects);
        Assert.IsType<RingLogEffect.Excluded>(_effects[^1]);
        log.OnMessage(Rings.Node(3), new RingLogMessage.Learned(ring), 0, _effects);
        Assert.Equal(2u, log.Current!.Epoch.Generation);
    }

    [Fact]
    public void A_ring_of_a_cluster_version_that_this_node_does_not_support_is_neither_adopted_nor_voted_for()
    {
        var ring = Rings.Of(3, 64);
        var log = Log(1, ring);
        var later = RingSteps.Raise(ring, _ => ClusterVersion.Highest + 1)!;
        var ballot = new BallotSource(Rings.Node(2), 1).Next(later.Epoch, Ballot.None);
        log.OnMessage(Rings.Node(2), new RingLogMessage.Accept(ring.Cluster, ballot, later), 0, _effects);
        Assert.Empty(_effects);
        log.OnMessage(Rings.Node(2), new RingLogMessage.Learned(later), 0, _effects);
        Assert.Same(later, Assert.IsType<RingLogEffect.Outgrown>(Assert.Single(_effects)).Ring);
        Assert.Same(ring, log.Current);
    }

    [Fact]
    public void A_ring_below_the_lowest_cluster_version_is_reported_and_neither_adopted_nor_voted_for()
    {
        var ring = Rings.Of(3, 64);
        var log = Log(1, ring);
        var old = ring.Next(level: ClusterVersion.Lowest - 1);
        var ballot = new BallotSource(Rings.Node(2), 1).Next(old.Epoch, Ballot.None);

        log.OnMessage(Rings.Node(2), new RingLogMessage.Accept(ring.Cluster, ballot, old), 0, _effects);
        log.OnMessage(Rings.Node(2), new RingLogMessage.Learned(old), 0, _effects);

        Assert.Equal([new RingLogEffect.OldRingSeen(Rings.Node(2), old)], _effects.Distinct());
        Assert.Same(ring, log.Current);
    }

    [Fact]
    public void A_node_does_not_complete_a_proposal_of_a_cluster_version_that_it_cannot_read()
    {
        var ring = Rings.Of(1, 64);
        var log = Log(1, ring);
        Assert.True(log.Propose(RingSteps.Relocate(ring, Rings.Node(1), "elsewhere:1"), _effects));
        var prepare = Assert.IsType<RingLogMessage.Prepare>(_effects.OfType<RingLogEffect.Send>().Single().Message);
        _effects.Clear();
        var later = RingSteps.Raise(ring, _ => ClusterVersion.Highest + 1)!;
        var promise = new AcceptorReply<Ring>.Promised(
            prepare.Ballot, new BallotSource(Rings.Node(2), 1).Next(later.Epoch, Ballot.None), later);
        log.OnMessage(Rings.Node(1), new RingLogMessage.Answer(ring.Cluster, prepare.Slot, promise), 0, _effects);
        Assert.Empty(_effects);
    }

    [Fact]
    public void A_plan_is_committed_as_shown_or_not_at_all()
    {
        var ring = Rings.Of(4, 64);
        var staged = new StagedChanges();
        Assert.Equal(RingRefusal.OtherCluster, staged.Stage(ring, new RingChange.Join(Rings.Member(5)), new ClusterId(4, 4)));
        Assert.Null(staged.Stage(ring, new RingChange.Join(Rings.Member(5))));
        Assert.Equal(RingRefusal.Overlapping, staged.Stage(ring, new RingChange.Join(Rings.Member(5))));
        Assert.Equal(RingRefusal.NothingStaged, staged.Commit(ring, acceptRisk: false, out _));
        Assert.Null(staged.Plan(ring, null, out var plan));
        Assert.Null(staged.Commit(ring, acceptRisk: false, out var next));
        Assert.Same(plan!.Next, next);
        Assert.Equal(RingRefusal.ChangeInProgress, staged.Commit(next!, acceptRisk: false, out _));
        Assert.Equal(RingRefusal.PlanOutdated, staged.Commit(Rings.Of(5, 64), acceptRisk: false, out _));
    }

    [Fact]
    public void A_plan_outlasts_a_flush_but_not_a_change_of_the_members()
    {
        var ring = Rings.Of(4, 64);
        var staged = new StagedChanges();
        Assert.Null(staged.Stage(ring, new RingChange.Join(Rings.Member(6))));
        Assert.Null(staged.Plan(ring, null, out var plan));
        Assert.Null(RingSteps.ChangeBucket(ring, new BucketChange.Empty(BucketName.Default), out var flushed, default));

        Assert.Null(staged.Commit(flushed!, acceptRisk: false, out var next));

        Assert.Equal(flushed!.Epoch.Next(), next!.Epoch);
        Assert.Equal(flushed.Epoch, next.Buckets.Find(BucketName.Default)!.CreatedAt);
        Assert.Equal(plan!.Next.NextOwners.AsEnumerable(), next.NextOwners);
        Assert.Equal(RingRefusal.PlanOutdated, staged.Commit(Rings.Of(5, 64), acceptRisk: false, out _));
    }

    [Fact]
    public void A_plan_that_may_lose_writes_needs_confirmation()
    {
        var ring = Rings.Of(6, 64);
        var staged = new StagedChanges();
        Assert.Null(staged.Stage(ring, new RingChange.Remove(Rings.Node(1))));
        Assert.Null(staged.Stage(ring, new RingChange.Remove(Rings.Node(2))));
        Assert.Null(staged.Plan(ring, null, out _));
        Assert.Equal(RingRefusal.RiskNotAccepted, staged.Commit(ring, acceptRisk: false, out _));
        Assert.Null(staged.Commit(ring, acceptRisk: true, out _));
    }

    [Fact]
    public void A_staged_join_becomes_a_replacement_unless_that_is_refused()
    {
        var ring = Rings.Of(4, 64);
        var staged = new StagedChanges();
        var join = new RingChange.Join(Rings.Member(5));
        Assert.Null(staged.Stage(ring, join));
        Assert.Equal(RingRefusal.NotMember, staged.StageReplacement(ring, Rings.Node(9), join));
        Assert.Equal(join, staged.JoinOf(join.Node));

        Assert.Null(staged.StageReplacement(ring, Rings.Node(1), join));
        Assert.True(staged.HasReplacement(Rings.Node(1), join.Node));
        Assert.Null(staged.JoinOf(join.Node));
        Assert.True(staged.Contains(join));
    }

    [Fact]
    public void A_ring_that_was_built_on_an_earlier_one_is_not_proposed()
    {
        var earlier = Rings.Of(3, 64);
        var log = Log(1, earlier.Next());

        Assert.False(log.Propose(RingSteps.Relocate(earlier, Rings.Node(2), "elsewhere:4053"), _effects));
        Assert.Empty(_effects);
    }

    [Fact]
    public void The_refusal_of_another_cluster_is_not_refused_in_turn()
    {
        var log = Log(1, Rings.Of(3, 64));

        log.OnMessage(Rings.Node(2), new RingLogMessage.OtherCluster(new ClusterId(4, 4)), 0, _effects);

        Assert.Empty(_effects);
    }

    [Fact]
    public void A_later_ring_of_an_earlier_cluster_with_the_same_id_is_ignored()
    {
        var self = Rings.Node(1);
        var ring = Rings.Of(3, 64).WithIdentity([1, 2, 3]);
        var log = new RingLog(self, ring.Cluster, new BallotSource(self, 1), new PaxosOptions())
        {
            Identity = new ClusterIdentity(() => ring, self, own: 1, _ => null),
        };
        log.Recover(ring, RingEpoch.None, AcceptorState<Ring>.Empty);

        log.OnMessage(Rings.Node(2), new RingLogMessage.Learned(ring.Next().WithIdentity([7, 8, 9])), 0, _effects);

        Assert.Same(ring, log.Current);
    }

    [Fact]
    public void A_joining_node_does_not_store_a_ring_from_before_its_admission()
    {
        var joining = Rings.Node(4);
        var log = new RingLog(joining, ClusterId.None, new BallotSource(joining, 1), new PaxosOptions());

        log.OnMessage(Rings.Node(1), new RingLogMessage.Learned(Rings.Of(3, 64)), 0, _effects);

        Assert.Null(log.Current);
        Assert.Empty(_effects.OfType<RingLogEffect.PersistRing>());
    }

    [Fact]
    public void The_progress_of_a_rival_restarts_the_pause_after_a_lost_round()
    {
        var log = Proposing(out var ballot);
        var rival = ballot with { Round = 9, Node = Rings.Node(2) };
        Answer(log, new AcceptorReply<Ring>.Rejected(ballot, rival), 2, 3);
        var firstPause = LastTimer();
        log.OnMessage(rival.Node, new RingLogMessage.Prepare(log.Cluster, rival.Epoch, rival), 0, _effects);
        var secondPause = LastTimer();
        _effects.Clear();

        log.OnTimer(firstPause, _effects);
        Assert.Empty(_effects);

        log.OnTimer(secondPause, _effects);
        Assert.Contains(_effects, effect => effect is RingLogEffect.Send { Message: RingLogMessage.Prepare });
    }

    [Fact]
    public void A_further_reply_to_a_lost_round_does_not_restart_its_pause()
    {
        var log = Proposing(out var ballot);
        var rejection = new AcceptorReply<Ring>.Rejected(ballot, ballot with { Round = 9, Node = Rings.Node(2) });
        Answer(log, rejection, 2, 3);
        _effects.Clear();

        Answer(log, rejection, 1);

        Assert.Empty(_effects);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_decided_ring_may_be_an_earlier_equal_proposal_only_if_a_voter_had_accepted_one(bool hadAccepted)
    {
        var log = Proposing(out var ballot);
        var equal = PartitionEpochs.Carry(log.Current!, log.Current!.Next());
        var promise = hadAccepted
            ? new AcceptorReply<Ring>.Promised(ballot, ballot with { Start = 0 }, equal)
            : new AcceptorReply<Ring>.Promised(ballot, Ballot.None, null);

        Answer(log, promise, 2, 3);
        Answer(log, new AcceptorReply<Ring>.Accepted(ballot), 2, 3);

        Assert.Equal(hadAccepted, Assert.Single(_effects.OfType<RingLogEffect.ProposalSettled>()).MayBeEarlier);
    }

    private RingLog Proposing(out Ballot ballot)
    {
        var ring = Rings.Of(3, 64);
        var log = Log(1, ring);
        Assert.True(log.Propose(ring.Next(), _effects));
        ballot = Assert.IsType<RingLogMessage.Prepare>(_effects.OfType<RingLogEffect.Send>().First().Message).Ballot;
        return log;
    }

    private void Answer(RingLog log, AcceptorReply<Ring> reply, params int[] voters)
    {
        foreach (var voter in voters)
            log.OnMessage(Rings.Node(voter), new RingLogMessage.Answer(log.Cluster, reply.Ballot.Epoch, reply), 0, _effects);
    }

    private int LastTimer() => _effects.OfType<RingLogEffect.StartTimer>().Last().Number;

    private static RingLog Log(int node, Ring ring)
    {
        var log = new RingLog(Rings.Node(node), ring.Cluster, new BallotSource(Rings.Node(node), 1), new PaxosOptions());
        log.Recover(ring, RingEpoch.None, AcceptorState<Ring>.Empty);
        return log;
    }
}
