using KvStore.Core.Calls;
using KvStore.Core.Coordination;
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

    [Fact]
    public void A_mint_that_was_refused_for_its_epoch_is_repeated_under_the_newer_ring()
    {
        var newer = Settled(epoch: 2);
        _put.OnRefused(A, Refusal.StaleEpoch, newer.Epoch, _effects);

        _put.OnPreferenceList(newer, _effects);

        Assert.Equal(newer.Epoch, Assert.Single(_effects.OfType<PutEffect.Mint>()).Epoch);
    }
}
