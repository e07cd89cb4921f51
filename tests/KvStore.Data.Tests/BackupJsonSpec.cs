using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Data.Tests;

public sealed class BackupJsonSpec
{
    /// <summary>Serializing also makes them read-only, which no test of this project does.</summary>
    [Fact]
    public void The_options_are_read_only_before_concurrent_requests_share_them() => Assert.True(BackupJson.Options.IsReadOnly);

    [Fact]
    public void A_manifest_has_sites_only_if_the_ring_does()
    {
        var ring = RingPlanner.Create(new ClusterId(1, 1), [RingMember.Of(new NodeId(1, 1), "h:1", "a")]);
        Assert.Null(RingDocument.Of(ring).Sites);
        Assert.Equal("ba", string.Concat(RingDocument.Of(ring.WithSites("b", "a")).ToRing().Sites));
    }
}
