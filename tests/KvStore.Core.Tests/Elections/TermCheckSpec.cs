using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Elections;

public sealed class TermCheckSpec
{
    private static readonly Term OfA = new(1, A);

    [Fact]
    public void One_other_primary_of_three_confirms_the_term()
    {
        var check = new TermCheck(OfA, Settled());
        Assert.Equal([B, C], check.Others.Order());
        check.OnRefused(B);
        Assert.Null(check.Result);
        check.OnPromised(C, OfA);
        Assert.True(check.Result);
    }

    [Fact]
    public void A_deposed_leader_cannot_confirm_its_term()
    {
        var check = new TermCheck(OfA, Settled());
        check.OnPromised(B, new Term(2, B));
        Assert.Null(check.Result);
        check.OnPromised(C, new Term(2, B));
        Assert.False(check.Result);
    }

    [Fact]
    public void A_moving_partition_needs_a_majority_of_both_sets_of_primaries()
    {
        var check = new TermCheck(OfA, Moving(2, MovePhase.WriteBothReadOld));
        check.OnPromised(C, OfA);
        check.OnPromised(C, OfA);
        Assert.Null(check.Result);
        check.OnPromised(D, OfA);
        Assert.True(check.Result);
    }
}
