using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Data.Tests;

public sealed class NameEntrySpec
{
    private const long Hour = 3_600_000, Noon = 500_000 * Hour;
    private static readonly Incarnation Writer = Incarnation.Of(new NodeId(1, 1), 1, 1);

    [Theory]
    [InlineData(0, Noon, true)]
    [InlineData(Noon + Hour, Noon + Hour - 1, true)]
    [InlineData(Noon + Hour, Noon + Hour, false)]
    [InlineData(Noon + 1000, Noon, false)]
    [InlineData(1, Noon, false)]
    public void An_entry_vouches_for_a_key_only_before_the_hour_of_its_expiry(long expiresAt, long now, bool isLive)
    {
        var entry = NameEntry.Of(Adding(SiblingSet.Empty, counter: 1, expiresAt));
        Assert.Equal(isLive, NameEntry.Read(entry.ToBytes()).IsLiveAt(now));
    }

    [Fact]
    public void An_entry_says_nothing_of_concurrent_versions()
    {
        var concurrent = Adding(Adding(SiblingSet.Empty, counter: 1, expiresAt: 0), counter: 2, expiresAt: 0);
        Assert.Empty(NameEntry.Of(concurrent).ToBytes());
        Assert.Equal(NameEntry.Liveness.Unknown, NameEntry.Read([]).Kind);
    }

    private static SiblingSet Adding(SiblingSet state, ulong counter, long expiresAt) => state.Update(
        VersionVector.Empty, Sibling.OfValue(new Dot(Writer, counter), "v"u8.ToArray()).With(default, default, expiresAt));
}
