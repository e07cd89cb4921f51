using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Coordination;

/// <summary>Tests a write without a term whose ring changes before the local replica has minted its dot.</summary>
public sealed class PutBeforeMintSpec
{
    private readonly List<PutEffect> _effects = [];
    private readonly PutOperation _put = new(A, Settled(), Quorum.Default, AllReachable, TimeSpan.FromSeconds(5), TimeSpan.Zero);

    public PutBeforeMintSpec() => _put.Start([]);

    [Fact]
    public void A_mint_in_flight_is_not_repeated_under_a_newer_ring()
    {
        _put.OnPreferenceList(Settled(epoch: 2), _effects);

        Assert.Empty(_effects);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_coordinator_that_has_left_the_ring_reports_no_effect_only_if_its_mint_was_refused(bool isRefused)
    {
        var newer = new PreferenceList(new RingEpoch(1, 2), Partition, 3, MovePhase.None, [B, C, D, E], [B, C, D, E]);
        if (isRefused) _put.OnRefused(A, Refusal.StaleEpoch, newer.Epoch, _effects);

        _put.OnPreferenceList(newer, _effects);

        var result = Assert.Single(_effects.OfType<PutEffect.Reply>()).Outcome.Result;
        Assert.Equal(isRefused ? RequestResult.NotDone : RequestResult.Unknown, result);
    }

    [Fact]
    public void A_mint_that_was_refused_for_its_epoch_is_repeated_under_the_newer_ring()
    {
        var newer = Settled(epoch: 2);
        _put.OnRefused(A, Refusal.StaleEpoch, newer.Epoch, _effects);

        _put.OnPreferenceList(newer, _effects);

        Assert.Equal(newer.Epoch, Assert.Single(_effects.OfType<PutEffect.Mint>()).Epoch);
    }
}
