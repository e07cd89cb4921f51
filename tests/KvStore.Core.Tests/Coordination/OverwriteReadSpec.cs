using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Coordination;

/// <summary>Tests when an overwrite at A reads the primaries A, B and C, and which replies it needs.</summary>
public sealed class OverwriteReadSpec
{
    private static readonly SiblingSet Missed = Single(B, 1);

    [Fact]
    public void A_leader_reads_first_unless_one_prompt_acceptance_makes_a_majority()
    {
        Assert.Equal(OverwriteCheck.Conditional, Choose(View(Settled(), AllReachable)));
        Assert.Equal(OverwriteCheck.Conditional, Choose(View(Settled(), Without(C), slow: C)));
        Assert.Equal(OverwriteCheck.Read, Choose(View(Settled(), AllReachable, slow: C)));
        Assert.Equal(OverwriteCheck.Read, Choose(View(Moving(2, MovePhase.WriteBothReadOld), AllReachable)));
        Assert.Equal(OverwriteCheck.Read, Choose(View(Settled(), AllReachable), hasTerm: false));
    }

    [Fact]
    public void A_write_that_waits_for_no_majority_is_not_checked()
    {
        Assert.Equal(OverwriteCheck.None, Choose(View(Settled(), Without(B, C)), hasTerm: false));
        Assert.Equal(OverwriteCheck.None, Choose(View(Settled(), AllReachable), hasTerm: false, Quorum.Create(3, 1, 1)));
    }

    [Fact]
    public void An_incomplete_primary_is_no_part_of_the_majority()
    {
        var view = View(Settled(), AllReachable);
        var read = new OverwriteRead(view);
        read.OnAnswer(A, ReadReply.NoInformation);
        read.OnAnswer(C, ReadReply.NotFound);
        Assert.Null(read.MayWrite(view));

        read.OnAnswer(B, ReadReply.Found(Missed, provisional: false));

        Assert.True(read.MayWrite(view));
        Assert.True(read.Versions.StateEquals(Missed));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_write_that_needs_the_majority_is_refused_without_a_complete_one(bool needsMajority)
    {
        var view = View(Settled(), Without(B));
        var read = new OverwriteRead(view) { NeedsMajority = needsMajority };

        read.OnAnswer(A, ReadReply.NoInformation);
        read.OnAnswer(C, ReadReply.NotFound);

        Assert.Equal(!needsMajority, read.MayWrite(view));
        Assert.False(read.IsWorthRepeating);
    }

    [Fact]
    public void A_slow_primary_is_asked_only_when_the_majority_needs_it()
    {
        var view = View(Settled(), AllReachable, slow: C);
        var read = new OverwriteRead(view);
        Assert.Equal([A, B], read.TakeTargets(view));
        read.OnAnswer(A, ReadReply.NotFound);
        Assert.Empty(read.TakeTargets(view));

        read.OnRefused(B, Refusal.Busy);

        Assert.Null(read.MayWrite(view));
        Assert.Equal([C], read.TakeTargets(view));
    }

    [Theory]
    [InlineData(nameof(Refusal.Busy), false)]
    [InlineData(nameof(Refusal.StaleEpoch), false)]
    [InlineData(nameof(Refusal.Unreadable), true)]
    [InlineData(nameof(Refusal.Unreachable), true)]
    public void The_write_runs_without_a_majority_only_if_none_is_reachable(string refusal, bool mayWrite)
    {
        var view = View(Settled(), Without(C));
        var read = new OverwriteRead(view);
        read.OnAnswer(A, ReadReply.NotFound);

        read.OnRefused(B, Enum.Parse<Refusal>(refusal));

        Assert.Equal(mayWrite, read.MayWrite(view));
    }

    private static PartitionView View(PreferenceList list, Func<NodeId, bool> isReachable, NodeId slow = default) =>
        new(list, isReachable, node => node == slow, TimeSpan.Zero);

    private static OverwriteCheck Choose(PartitionView view, bool hasTerm = true, Quorum? quorum = null) =>
        OverwriteChecks.Choose(view, quorum ?? Quorum.Default, hasTerm, view.PreferenceList.Primaries.All(view.IsHealthy));
}
