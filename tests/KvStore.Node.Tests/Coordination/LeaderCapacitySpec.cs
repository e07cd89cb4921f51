using KvStore.Node.Calls;

namespace KvStore.Node.Tests.Coordination;

public sealed class LeaderCapacitySpec
{
    private readonly LeaderCapacity _capacity = new(limit: 3);

    [Fact]
    public void The_limit_applies_to_all_leaders_together()
    {
        var (first, second) = (_capacity.NewShare(), _capacity.NewShare());
        Assert.True(first.TryTake());

        Assert.Equal(2, TakeAll(second));
        first.Release(1);
        Assert.Equal(1, TakeAll(second));
    }

    [Fact]
    public void A_stopped_leader_releases_the_slots_of_commands_that_it_never_received()
    {
        var failed = _capacity.NewShare();
        Assert.Equal(3, TakeAll(failed));
        failed.Release(1);

        failed.Close();

        Assert.False(failed.TryTake());
        Assert.Equal(3, TakeAll(_capacity.NewShare()));
    }

    private static int TakeAll(LeaderCapacity.Share share) => Enumerable.Range(0, 10).Count(_ => share.TryTake());
}
