using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Membership;

public sealed class BootstrapVoteSpec
{
    private static readonly TimeSpan Started = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Later = Started + BootstrapVote.PromiseDuration;
    private static readonly Ring Three = Rings.Of(3, 64);
    private static readonly Ring Five = Rings.Of(5, 64);
    private static readonly NodeId[] Ids = [.. Three.Members.Select(member => member.Id)];
    private readonly List<BootstrapEffect> _effects = [];

    [Fact]
    public void The_lowest_reachable_node_forms_a_cluster_with_the_promises_of_a_majority_and_the_answers_of_all()
    {
        var lowest = new BootstrapVote(Ids[0], Started, isFirstStart: false);
        lowest.OnTick(Later, Three, _ => true, _effects);
        var round = Assert.IsType<BootstrapEffect.RequestVote>(_effects[0]).Round;
        Assert.Equal([Ids[1], Ids[2]], _effects.Cast<BootstrapEffect.RequestVote>().Select(ask => ask.To));

        lowest.OnAnswered(Ids[2], round, BootstrapReply.Granted, Later, Three, _effects);
        Assert.DoesNotContain(BootstrapEffect.FormCluster.Instance, _effects);
        lowest.OnAnswered(Ids[1], round, BootstrapReply.Refused, Later, Three, _effects);

        Assert.Equal(BootstrapEffect.FormCluster.Instance, _effects[^1]);
    }

    [Fact]
    public void A_node_defers_to_a_lower_one_that_it_can_reach()
    {
        var second = new BootstrapVote(Ids[1], Started, isFirstStart: false);
        second.OnTick(Later, Three, _ => true, _effects);
        Assert.Empty(_effects);

        second.OnTick(Later, Three, node => node != Ids[0], _effects);
        Assert.NotEmpty(_effects);
    }

    [Fact]
    public void No_node_forms_a_cluster_while_one_exists()
    {
        var lowest = new BootstrapVote(Ids[0], Started, isFirstStart: false);
        var member = new BootstrapVote(Ids[1], Started, isFirstStart: false);
        member.OnMember();
        lowest.OnTick(Later, Three, _ => true, _effects);

        var answer = member.OnAsked(Ids[0], 1, Later);
        lowest.OnAnswered(Ids[1], round: 1, answer, Later, Three, _effects);

        Assert.Equal(BootstrapReply.IsMember, answer);
        Assert.DoesNotContain(BootstrapEffect.FormCluster.Instance, _effects);
    }

    [Fact]
    public void A_promise_is_given_to_one_node_at_a_time_and_not_soon_after_a_start()
    {
        var voter = new BootstrapVote(Ids[2], Started, isFirstStart: false);
        Assert.Equal(BootstrapReply.Refused, voter.OnAsked(Ids[0], 1, Started));
        Assert.Equal(BootstrapReply.Granted, voter.OnAsked(Ids[0], 1, Later));
        Assert.Equal(BootstrapReply.Refused, voter.OnAsked(Ids[1], 1, Later + BootstrapVote.PromiseDuration / 2));
        Inquire(voter, Later + BootstrapVote.PromiseDuration, BootstrapReply.Refused);
        Assert.Equal(BootstrapReply.Granted, voter.OnAsked(Ids[1], 1, Later + BootstrapVote.PromiseDuration));
    }

    [Fact]
    public void A_node_that_cannot_reach_a_majority_neither_asks_nor_promises()
    {
        var last = new BootstrapVote(Ids[2], Started, isFirstStart: true);
        last.OnTick(Started, Three, _ => false, _effects);

        Assert.Empty(_effects);
        Assert.Equal(BootstrapReply.Granted, last.OnAsked(Ids[1], 1, Started));
    }

    [Fact]
    public void Replies_of_a_round_count_even_if_the_others_are_asked_again_meanwhile()
    {
        var five = Five.Members.Select(member => member.Id).ToArray();
        var lowest = new BootstrapVote(five[0], Started, isFirstStart: true);
        lowest.OnTick(Started, Five, _ => true, _effects);
        lowest.OnAnswered(five[3], round: 1, BootstrapReply.Granted, Started, Five, _effects);
        _effects.Clear();

        lowest.OnTick(Started + BootstrapVote.Window / 2, Five, _ => true, _effects);
        Assert.Equal([five[1], five[2], five[4]], _effects.Cast<BootstrapEffect.RequestVote>().Select(ask => ask.To));
        lowest.OnAnswered(five[1], round: 1, BootstrapReply.Refused, Started + BootstrapVote.Window / 2, Five, _effects);
        lowest.OnAnswered(five[4], round: 1, BootstrapReply.Refused, Started + BootstrapVote.Window / 2, Five, _effects);
        lowest.OnAnswered(five[2], round: 1, BootstrapReply.Granted, Started + BootstrapVote.Window / 2, Five, _effects);
        Assert.Equal(BootstrapEffect.FormCluster.Instance, _effects[^1]);
    }

    /// <summary>Two candidates that cannot see each other hold one vote each. Neither may hold its vote forever.</summary>
    [Fact]
    public void A_promise_is_not_extended_by_asking_again()
    {
        var voter = new BootstrapVote(Ids[2], Started, isFirstStart: true);
        Assert.Equal(BootstrapReply.Granted, voter.OnAsked(Ids[0], 1, Started));
        Assert.Equal(
            BootstrapReply.Granted, voter.OnAsked(Ids[0], 1, Started + BootstrapVote.PromiseDuration - BootstrapVote.Window));
        Assert.Equal(
            BootstrapReply.Refused, voter.OnAsked(Ids[0], 1, Started + BootstrapVote.PromiseDuration - BootstrapVote.Window / 2));
        Inquire(voter, Started + BootstrapVote.PromiseDuration, BootstrapReply.Refused);
        Assert.Equal(BootstrapReply.Granted, voter.OnAsked(Ids[1], 1, Started + BootstrapVote.PromiseDuration));
    }

    [Fact]
    public void A_node_promises_at_once_on_its_first_start_so_that_a_new_cluster_does_not_wait()
    {
        var voter = new BootstrapVote(Ids[2], Started, isFirstStart: true);
        Assert.Equal(BootstrapReply.Granted, voter.OnAsked(Ids[0], 1, Started));
        Assert.Equal(BootstrapReply.Refused, voter.OnAsked(Ids[1], 1, Started));
    }

    [Fact]
    public void An_expired_promise_does_not_count()
    {
        var lowest = new BootstrapVote(Ids[0], Started, isFirstStart: false);
        lowest.OnTick(Later, Three, node => node != Ids[2], _effects);

        lowest.OnAnswered(Ids[1], round: 1, BootstrapReply.Granted, Later + BootstrapVote.Window, Three, _effects);

        Assert.DoesNotContain(BootstrapEffect.FormCluster.Instance, _effects);
    }

    [Fact]
    public void A_single_node_forms_its_cluster_by_itself()
    {
        var ring = Rings.Of(1, 64, replicas: 1);
        new BootstrapVote(ring.Members[0].Id, Started, isFirstStart: false).OnTick(Started, ring, _ => true, _effects);
        Assert.Equal([BootstrapEffect.FormCluster.Instance], _effects);
    }

    [Fact]
    public void A_voter_gives_no_new_promise_while_its_candidate_may_have_formed_a_cluster()
    {
        var voter = new BootstrapVote(Ids[2], Started, isFirstStart: true);
        voter.OnAsked(Ids[1], 1, Started);
        Assert.Equal(BootstrapReply.Refused, voter.OnAsked(Ids[0], 1, Later));

        var lastHeard = Later + BootstrapVote.MaxSilence / 2;
        Inquire(voter, lastHeard, BootstrapReply.IsMember);

        Assert.Equal(BootstrapReply.Refused, voter.OnAsked(Ids[0], 1, Later + BootstrapVote.MaxSilence));
        Assert.Equal(BootstrapReply.Granted, voter.OnAsked(Ids[0], 1, lastHeard + BootstrapVote.MaxSilence));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_voter_stops_waiting_for_a_candidate_only_if_that_has_no_connection(bool isConnected, bool votesAgain)
    {
        var voter = new BootstrapVote(Ids[2], Started, isFirstStart: true);
        voter.OnAsked(Ids[0], 1, Started);
        voter.OnConnections(Started, _ => isConnected);
        voter.OnConnections(Later, _ => isConnected);
        Assert.Equal(BootstrapReply.Refused, voter.OnAsked(Ids[1], 1, Later));

        var now = Started + BootstrapVote.MaxDisconnection;
        voter.OnConnections(now, _ => isConnected);

        Assert.Equal(votesAgain, voter.OnAsked(Ids[1], 1, now) == BootstrapReply.Granted);
    }

    [Fact]
    public void A_majority_forms_no_cluster_if_another_node_is_in_one()
    {
        var lowest = new BootstrapVote(Ids[0], Started, isFirstStart: true);
        lowest.OnTick(Started, Three, _ => true, _effects);

        lowest.OnAnswered(Ids[2], round: 1, BootstrapReply.Granted, Started, Three, _effects);
        lowest.OnAnswered(Ids[1], round: 1, BootstrapReply.IsMember, Started, Three, _effects);
        lowest.OnTick(Started + BootstrapVote.Window / 2, Three, node => node != Ids[1], _effects);

        Assert.DoesNotContain(BootstrapEffect.FormCluster.Instance, _effects);
    }

    [Fact]
    public void A_reachable_node_that_never_answers_delays_the_cluster_for_a_limited_time()
    {
        var lowest = new BootstrapVote(Ids[0], Started, isFirstStart: true);
        for (var now = Started; now <= Started + BootstrapVote.MaxSilence; now += BootstrapVote.Window)
        {
            Assert.DoesNotContain(BootstrapEffect.FormCluster.Instance, _effects);
            lowest.OnTick(now, Three, _ => true, _effects);
            var round = Assert.IsType<BootstrapEffect.RequestVote>(_effects[^1]).Round;
            lowest.OnAnswered(Ids[2], round, BootstrapReply.Granted, now, Three, _effects);
        }

        Assert.Contains(BootstrapEffect.FormCluster.Instance, _effects);
    }

    [Fact]
    public void An_inquiry_takes_no_promise()
    {
        var voter = new BootstrapVote(Ids[2], Started, isFirstStart: true);
        Assert.Equal(BootstrapReply.Refused, voter.OnAsked(Ids[1], BootstrapVote.FirstInquiry, Started));
        Assert.Equal(BootstrapReply.Granted, voter.OnAsked(Ids[0], 1, Started));
    }

    /// <summary>For any connectivity and reply delays, two nodes never both form a cluster while promises hold.</summary>
    [Fact]
    public void Two_nodes_never_form_a_cluster_at_the_same_time()
    {
        var founded = 0;
        var runs = Seeds.Run(0, 300, fresh: 3_000, seed =>
        {
            var found = Run(new Random(seed), Five);
            Assert.True(found <= 1, $"{found} clusters");
            founded += found;
        });

        Assert.InRange(founded, runs / 3, runs);
    }

    /// <summary>Lets a voter ask its former candidate whether that is in a cluster.</summary>
    private void Inquire(BootstrapVote voter, TimeSpan now, BootstrapReply answer)
    {
        voter.OnTick(now, Three, _ => true, _effects);
        var inquiry = Assert.IsType<BootstrapEffect.RequestVote>(Assert.Single(_effects));
        voter.OnAnswered(inquiry.To, inquiry.Round, answer, now, Three, _effects);
    }

    private static int Run(Random random, Ring ring)
    {
        var now = Later;
        var found = 0;
        var nodes = ring.Members.ToDictionary(
            member => member.Id, member => new BootstrapVote(member.Id, Started, isFirstStart: false));
        var messages = new List<(TimeSpan Due, Action Deliver)>();
        for (var step = 0; step < 400 && found == 0; step++, now += TimeSpan.FromMilliseconds(100))
        {
            foreach (var message in messages.Where(message => message.Due <= now).ToList())
            {
                messages.Remove(message);
                message.Deliver();
            }

            var (id, vote) = nodes.ElementAt(random.Next(nodes.Count));
            Do(id, list => vote.OnTick(now, ring, _ => random.Next(3) > 0, list));
        }

        foreach (var (_, deliver) in messages.ToList()) deliver();
        return found;

        void Do(NodeId self, Action<List<BootstrapEffect>> call)
        {
            var effects = new List<BootstrapEffect>();
            call(effects);
            found += effects.OfType<BootstrapEffect.FormCluster>().Count();
            foreach (var ask in effects.OfType<BootstrapEffect.RequestVote>().Where(_ => random.Next(4) > 0))
                Send(() => Answer(self, ask));
        }

        void Answer(NodeId self, BootstrapEffect.RequestVote ask)
        {
            var answer = nodes[ask.To].OnAsked(self, ask.Round, now);
            Send(() => Do(self, list => nodes[self].OnAnswered(ask.To, ask.Round, answer, now, ring, list)));
        }

        void Send(Action deliver) => messages.Add((now + TimeSpan.FromMilliseconds(random.Next(2_000)), deliver));
    }
}
