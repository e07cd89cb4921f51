using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Membership;

public sealed class RejoinWatchSpec
{
    private static readonly Ring Five = Rings.Of(5, 64);
    private static readonly List<NodeId> Dead = [Rings.Node(1)];
    private static readonly HashSet<NodeId> Absent = [.. Dead];

    [Theory]
    [InlineData(false, 0, false)]
    [InlineData(false, 1, true)]
    [InlineData(true, 2, false)]
    [InlineData(true, 3, true)]
    public void An_absent_member_is_downed_if_enough_nodes_wait(bool hostsApplication, int waiting, bool isDowned)
    {
        var watch = new RejoinWatch(hostsApplication);

        Assert.False(watch.ShouldDown(TimeSpan.Zero, Five, waiting, Dead, Absent));
        Assert.Equal(isDowned, watch.ShouldDown(RejoinWatch.Grace, Five, waiting, Dead, Absent));
    }

    [Fact]
    public void A_sign_of_life_restarts_the_wait()
    {
        var watch = new RejoinWatch(hostsApplication: false);
        watch.ShouldDown(TimeSpan.Zero, Five, waiting: 1, Dead, Absent);
        watch.ShouldDown(RejoinWatch.Grace / 2, Five, waiting: 1, Dead, absent: new HashSet<NodeId>());

        Assert.False(watch.ShouldDown(RejoinWatch.Grace, Five, waiting: 1, Dead, Absent));
    }

    [Fact]
    public void No_member_is_downed_while_a_majority_reaches_one_of_them()
    {
        var watch = new RejoinWatch(hostsApplication: false);
        List<NodeId> unreachable = [.. Dead, Rings.Node(2)];
        watch.ShouldDown(TimeSpan.Zero, Five, waiting: 1, unreachable, Absent);

        Assert.False(watch.ShouldDown(RejoinWatch.Grace, Five, waiting: 1, unreachable, Absent));
    }
}
