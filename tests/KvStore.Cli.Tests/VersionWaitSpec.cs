using System.Text.Json;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Core.Placement;

namespace KvStore.Cli;

/// <summary>How kv recognizes a node that waits for a higher cluster version.</summary>
public sealed class VersionWaitSpec
{
    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void A_wait_for_the_cluster_version_is_recognized(int version) =>
        Assert.True(NodeProcess.IsVersionWait($"{VersionGate.Requirement(version)} If one is permanently lost, use kv remove."));

    [Theory]
    [InlineData(3, 4, true)]
    [InlineData(4, 4, false)]
    [InlineData(4, 5, false)]
    [InlineData(4, 6, true)]
    [InlineData(5, 6, false)]
    public void Only_earlier_releases_serve_cluster_version_4(int version, int highest, bool isMissing)
    {
        var status = JsonSerializer.SerializeToElement(new { level = version, can_do = highest });
        Assert.Equal(isMissing, RequiredVersion.IsMissingIn(status));
    }

    [Fact]
    public void Another_reason_is_a_failed_start() =>
        Assert.False(NodeProcess.IsVersionWait("The other nodes are running, but none receives messages from this one."));
}
