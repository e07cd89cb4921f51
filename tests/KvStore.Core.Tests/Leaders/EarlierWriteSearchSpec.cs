using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Leaders;

/// <summary>A client has resent a write. The primary A is unreachable, and B and C know of no earlier attempt.</summary>
public sealed class EarlierWriteSearchSpec
{
    private static readonly PreferenceList List =
        new(new RingEpoch(1, 1), Partition, 3, MovePhase.None, [A, B, C, D], [A, B, C, D]);

    private readonly HashSet<NodeId> _unreachable = [A];
    private readonly EarlierWriteSearch _search;

    public EarlierWriteSearchSpec()
    {
        _search = new EarlierWriteSearch(new RequestId(1, 1), EarlierAttempts.OfResent(List, View.Now), View, Quorum.Default);
        _search.OnAnswer(new Witness(B, TimeSpan.FromHours(1)), SiblingSet.Empty, remembered: null, View.Now);
        _search.OnAnswer(new Witness(C, TimeSpan.FromHours(1)), SiblingSet.Empty, remembered: null, View.Now);
    }

    private PartitionView View => new(List, node => !_unreachable.Contains(node), _ => false, TimeSpan.FromMinutes(1));

    [Fact]
    public void The_write_runs_once_the_fallback_has_shown_that_it_is_on_this_side()
    {
        Assert.Null(_search.MayWrite(View));
        Assert.Equal(D, Assert.Single(_search.TakeFallbacksToAsk()));
        Assert.Empty(_search.TakeFallbacksToAsk());

        _search.OnFallbackAnswer(D);

        Assert.True(_search.MayWrite(View));
    }

    [Fact]
    public void The_write_does_not_run_if_the_fallback_is_found_unreachable_later_than_the_primary()
    {
        Assert.Null(_search.MayWrite(View));

        _unreachable.Add(D);

        Assert.False(_search.MayWrite(View));
    }
}
