using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Wire.Tests;

public sealed class ClusterIdentityOnWireSpec
{
    private static readonly Ring Unidentified = WireSamples.Changing().Next(level: ClusterVersion.V6);

    [Fact]
    public void A_ring_keeps_its_identity_whether_it_is_absent_pending_or_recorded()
    {
        Ring[] rings = [Unidentified, Unidentified.WithIdentity([]), Unidentified.WithIdentity([7, ulong.MaxValue])];
        foreach (var ring in rings)
            Assert.Same(ring, Assert.Single(rings, WireCodec.DecodeRing(WireCodec.EncodeRing(ring)).IsSameAs));
    }

    [Fact]
    public void A_ring_keeps_its_paused_buckets_and_the_next_one_has_none()
    {
        var ring = WireCodec.DecodeRing(WireCodec.EncodeRing(Unidentified.NextPausing([BucketName.Default])));

        Assert.True(ring.Pauses(BucketName.Default));
        Assert.False(ring.IsSameAs(Unidentified.Next()));
        Assert.False(ring.Next().Pauses(BucketName.Default));
    }

    [Fact]
    public void A_recovered_ring_is_stored_with_its_identity()
    {
        var ring = Unidentified.WithIdentity([7, 8]);
        HashSet<NodeId> lost = [ring.Members[0].Id];

        Assert.All(
            [DisasterRecovery.Recover(ring, lost), DisasterRecovery.RecoverAtRisk(ring, lost)],
            recovered => Assert.Equal<ulong>([7, 8], WireCodec.DecodeRing(WireCodec.EncodeRing(recovered)).Identity!.Value));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(77)]
    public void A_rejection_may_name_the_data_set_of_its_sender(ulong dataSet)
    {
        var rejected = new NodeProtocol.HelloRejected(Unidentified.Cluster, NodeId.None, 1, true, "why") { DataSet = dataSet };

        Assert.Equal(rejected, WireCodec.DecodeNumbered(WireCodec.EncodeNumbered(rejected)));
    }
}
