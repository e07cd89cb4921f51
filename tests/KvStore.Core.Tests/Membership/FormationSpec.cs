using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Membership;

public sealed class FormationSpec
{
    private const int Initial = 3;

    [Fact]
    public void No_node_is_a_founder_of_two_clusters_whatever_each_sees_and_one_forms_once_all_agree()
    {
        var contested = 0;
        Seeds.Run(0, 500, fresh: 5_000, seed =>
        {
            var random = new Random(seed);
            var nodes = Enumerable.Range(1, random.Next(Initial, 6)).Select(number => new Host(number)).ToArray();
            for (var step = 0; step < 40; step++)
            {
                // A node that is still starting looks like a member without a node.
                var host = nodes[random.Next(nodes.Length)];
                host.Round(
                    nodes, _ => random.Next(8) switch { 0 => FormationState.Silent, < 3 => FormationState.NoNode, _ => null });
                contested += nodes.Count(node => node.Formation.Claims) > 1 ? 1 : 0;
            }
            for (var round = 0; round < 4; round++) Array.ForEach(nodes, host => host.Round(nodes, _ => null));
            Assert.InRange(Assert.Single(nodes, node => node.Founders is not null).Founders!.Count, Initial, nodes.Length);
        });
        Assert.True(contested > 100, $"only {contested} steps had two claimants");
    }

    [Theory]
    [InlineData((int)FormationState.Silent, false)]
    [InlineData((int)FormationState.Member, false)]
    [InlineData((int)FormationState.NoNode, true)]
    public void A_member_that_may_belong_to_a_cluster_prevents_a_new_one(int state, bool forms)
    {
        var nodes = Enumerable.Range(1, Initial + 1).Select(number => new Host(number)).ToArray();
        for (var round = 0; round < 3; round++) nodes[0].Round(nodes, other => other == nodes[^1] ? (FormationState)state : null);
        Assert.Equal(forms, nodes[0].Founders is not null);
    }

    [Fact]
    public void A_grant_ends_when_its_claimant_is_no_longer_a_member()
    {
        var nodes = Enumerable.Range(1, Initial + 1).Select(number => new Host(number)).ToArray();
        foreach (var host in nodes[1..]) host.Formation.OnQuery(nodes[0].Member.Address, claims: true);
        for (var round = 0; round < 3; round++) Array.ForEach(nodes[1..], host => host.Round(nodes[1..], _ => null));
        Assert.Equal(Initial, nodes[1].Founders?.Count);
    }

    [Fact]
    public void Founders_wait_for_consecutive_rounds_in_which_all_answer()
    {
        var self = new Host(1).Member;
        var other = new Host(2).Member;
        var formation = new Formation(self, initialNodes: 2, settleRounds: 3);
        var rounds = Enumerable.Range(1, 10).First(round => formation.OnRound(
        [
            new(self.Address, FormationState.NoNode),
            new(other.Address, round == 3 ? FormationState.Silent : FormationState.Granted, other),
        ]) is not null);
        Assert.Equal(7, rounds);
    }

    [Fact]
    public void Nodes_that_advertise_the_same_address_found_nothing()
    {
        var host = new Host(1);
        var answer = new FormationAnswer(host.Member.Address, FormationState.Waiting, host.Member);
        for (var round = 0; round < 3; round++) Assert.Null(host.Formation.OnRound([answer, answer, answer]));
    }

    [Fact]
    public void The_address_of_a_stopped_node_is_not_kept_alive_by_hearsay()
    {
        var known = new Acquaintances();
        known.OnAnswer("a:1", ["b:1"], TimeSpan.Zero);
        Assert.Equal("a:1", Assert.Single(known.Heard(TimeSpan.Zero)));
        Assert.Equal(["a:1", "b:1"], known.TakeTargets(TimeSpan.Zero));
        Assert.Empty(known.TakeTargets(2 * Acquaintances.Lifetime));
    }

    private sealed class Host
    {
        public Host(int number)
        {
            Member = RingMember.Of(new NodeId(0, (ulong)number), $"host:{number}");
            Formation = new Formation(Member, Initial);
        }

        public RingMember Member { get; }

        public Formation Formation { get; }

        public IReadOnlyList<RingMember>? Founders { get; private set; }

        /// <param name="members">The members, oldest first.</param>
        /// <param name="seen">Returns the state in which a member appears, or null if it answers.</param>
        public void Round(Host[] members, Func<Host, FormationState?> seen)
        {
            if (Founders is not null) return;
            var claims = Formation.Claims;
            Founders = Formation.OnRound(Array.ConvertAll(members, other => new FormationAnswer(
                other.Member.Address,
                other == this ? FormationState.NoNode
                : seen(other)
                    ?? (other.Founders is null ? other.Formation.OnQuery(Member.Address, claims) : FormationState.Member),
                other.Member)));
        }
    }
}
