using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Clients;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Node.Tests.Accounts;

public sealed class ClientRulesSpec
{
    [Fact]
    public void A_client_that_sees_only_some_buckets_learns_of_a_physical_restore()
    {
        var saved = RingPlanner.Create(
            new ClusterId(1, 1), [RingMember.Of(new NodeId(1, 1), "node:4053", "")], Ring.MinPartitions, 3);
        var restored = RestoredRing.Of(
            saved.Next(level: ClusterVersion.V6), RestoredRing.NewClusterId(1), new Dictionary<NodeId, string>());
        var rights = new Rights(Role.Write, new PatternSet(["journal"]), PatternSet.All, PatternSet.All);

        var reply = (RingReply)ClientRules.Visible(rights, new GetRing(RingEpoch.None), new RingReply(restored));

        var received = WireCodec.DecodeRing(WireCodec.EncodeRing(reply.Ring));
        Assert.Equal(restored.Epoch, received.StrongEpochs.Restored);
    }
}
