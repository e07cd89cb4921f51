using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Membership;

public sealed class AbsencesSpec
{
    private static readonly NodeId A = new(1, 0), B = new(2, 0), C = new(3, 0);

    private static readonly Ring Three =
        RingPlanner.Create(new ClusterId(1, 1), [RingMember.Of(A, "a:1"), RingMember.Of(B, "b:1"), RingMember.Of(C, "c:1")], 64);

    [Fact]
    public void A_member_is_absent_only_while_a_majority_of_fresh_heartbeats_suspects_it()
    {
        Assert.Empty(Absences.Find(Three, new Reachability(1, [C]), [Beat(A, C), Beat(B), Beat(C, A)]));
        Assert.Empty(Absences.Find(Three, new Reachability(1, [B, C]), [Beat(A, B, C), Beat(B, C)]));
        Assert.Equal(C, Assert.Single(Absences.Find(Three, new Reachability(1, [C]), [Beat(A, C), Beat(B, C)])));

        static Heartbeat Beat(NodeId node, params NodeId[] suspects) => new(node, 1, 1, "", Three.Epoch, 0, [.. suspects]);
    }

    [Fact]
    public void A_return_a_new_coordinator_and_a_pause_each_restart_the_time()
    {
        var absences = new Absences();
        double?[] expected = [0, 2, null, 0, 1, 0, 1, 0];
        double?[] seen = [At(1, A, C), At(3, A, C), At(4, A), At(5, A, C), At(6, A, C), At(7, B, C), At(8, B, C), At(99, B, C)];
        Assert.Equal(expected, seen);

        double? At(int second, NodeId coordinator, params NodeId[] absent)
        {
            absences.OnTick(absent, coordinator, TimeSpan.FromSeconds(second));
            return absences.Of(C)?.TotalSeconds;
        }
    }

    [Fact]
    public void An_applicant_is_forgotten_when_it_stops_asking_or_another_has_its_address()
    {
        var applicants = new Applicants();
        foreach (var id in (ulong[])[8, 9])
            applicants.OnRequest(new RingChange.Join(RingMember.Of(new NodeId(id, 0), "d:1")), "", TimeSpan.Zero);
        Assert.Equal(new NodeId(9, 0), Assert.Single(applicants.For(Three, TimeSpan.FromSeconds(1))).Id);
        Assert.Empty(applicants.For(Three, TimeSpan.FromSeconds(6)));
    }
}
