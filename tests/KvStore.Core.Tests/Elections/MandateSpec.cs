using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Elections;

public sealed class MandateSpec
{
    [Theory]
    [InlineData(3, 1, false)]
    [InlineData(3, 2, true)]
    [InlineData(3, 3, true)]
    [InlineData(2, 2, false)]
    public void Only_writes_that_need_a_majority_of_all_primaries_run_in_terms(int n, int w, bool isRequired) =>
        Assert.Equal(isRequired, Mandate.IsRequired(ThreeNodes(), Settled(), Quorum.Create(n, 1, w)));

    [Fact]
    public void Terms_need_three_primaries_in_both_sets()
    {
        Assert.False(Mandate.IsRequired(ThreeNodes(), Few(1, MovePhase.None, [A, B], [A, B]), Quorum.Default));
        Assert.False(Mandate.IsRequired(ThreeNodes(), Few(1, MovePhase.WriteBothReadOld, [A, B], [A, B, C]), Quorum.Default));
        Assert.False(Mandate.IsRequired(ThreeNodes(), Few(1, MovePhase.WriteBothReadOld, [A, B, C], [A, B]), Quorum.Default));
    }

    [Fact]
    public void A_revoked_mandate_is_invalid()
    {
        var mandate = new Mandate(new Term(1, A), Settled());
        Assert.True(mandate.IsValidFor(Settled()));
        mandate.Revoke();
        Assert.False(mandate.IsValidFor(Settled()));
    }

    [Fact]
    public void Terms_are_ordered_by_number_and_then_by_leader()
    {
        Term[] ascending = [Term.None, Term.None.Above(), new(1, A), new(1, B), new Term(1, A).Above(), new(2, A)];
        Assert.All(ascending.Zip(ascending.Skip(1)), pair => Assert.True(pair.First < pair.Second));
    }

    private static Ring ThreeNodes() => RingPlanner.Create(
        new ClusterId(1, 1), new[] { A, B, C }.Select(node => RingMember.Of(node, $"n{node.Low}:4053")), 64, 3);
}
