using FsCheck;
using FsCheck.Fluent;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

/// <summary>
/// The planner's laws, for rings of 1 to 200 nodes with and without weights and racks, over a few changes in a row.
/// </summary>
public sealed class RingPlannerProperties
{
    [Fact]
    public void Primaries_stay_within_one_partition_of_their_share_and_no_more_move_than_must() =>
        Check(maxNodes: TestLength.Of(50, 200), cases: 15, step => step.CheckPrimaries());

    [Fact]
    [Trait("Run", "Release")]
    public void Each_epoch_of_each_change_has_N_distinct_primaries_and_only_filled_ones_are_read() =>
        Check(maxNodes: 12, cases: 15, step => step.CheckEpochs());

    [Fact]
    public void Acknowledged_writes_stay_on_W_primaries_and_overlap_R_after_each_change_even_with_fewer_than_N() =>
        Check(maxNodes: 6, cases: 15, step => step.CheckCopies());

    [Fact]
    [Trait("Run", "Release")]
    public void Acknowledged_writes_stay_on_W_primaries_in_more_cases() =>
        Check(maxNodes: 6, cases: 100, step => step.CheckCopies());

    [Fact]
    [Trait("Run", "Release")]
    public void The_same_input_gives_the_same_plan() =>
        Check(maxNodes: 40, cases: 15, step => step.CheckDeterministic());

    private static void Check(int maxNodes, int cases, Action<PlannerStep> check) => Seeds.Run(1, 1, fresh: 2, seed =>
        Prop.ForAll(Arb.From(Cases(maxNodes)), input => Walk(input, check))
            .Check(Config.QuickThrowOnFailure.WithMaxTest(TestLength.Of(cases, 3 * cases)).WithReplay((ulong)seed, gamma: 3)));

    private static Gen<PlannerCase> Cases(int maxNodes) =>
        from nodes in Gen.Choose(1, maxNodes)
        from partitions in Gen.Elements(64, 256, 512)
        from racks in Gen.Elements(0, 0, 2, 3, 5)
        from weighted in Gen.Elements(false, false, true)
        from seed in Gen.Choose(0, int.MaxValue)
        select new PlannerCase(nodes, partitions, racks, weighted, seed);

    private static bool Walk(PlannerCase input, Action<PlannerStep> check)
    {
        var ring = input.FirstRing();
        for (var change = 0; change < 5; change++)
        {
            var changes = input.ChangesFor(ring, change);
            Assert.Null(RingPlanner.Plan(ring, changes, null, out var plan));
            var step = new PlannerStep(plan!);
            check(step);
            ring = step.Finish();
        }

        return true;
    }
}
