using KvStore.Core.Identity;
using KvStore.Core.Latches;

namespace KvStore.Core.Tests.Latches;

public sealed class IdlePeersSpec
{
    private static readonly NodeId Other = new(1, 2);

    [Theory]
    [InlineData(7, false)]
    [InlineData(8, true)]
    public void A_report_of_being_idle_counts_only_if_it_was_made_after_the_last_waking(ulong idleAt, bool isIdle)
    {
        var peers = new IdlePeers();
        Assert.True(peers.OnUpdate(Other, idleAt: 0, [new LatchAnnouncement(Stamp: 8, Keys: [])]));

        peers.OnUpdate(Other, idleAt, claims: []);

        List<NodeId> awaited = [Other];
        peers.RemoveFrom(awaited);
        Assert.Equal(isIdle, awaited.Count == 0);
    }
}
