using KvStore.Cli.LocalCluster;
using KvStore.Core.Placement;

namespace KvStore.Cli;

/// <summary>Which nodes kv up leaves running although they are not ready.</summary>
public sealed class VersionWaitSpec
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_wait_for_the_cluster_version_is_recognized(int version) =>
        Assert.True(NodeProcess.IsVersionWait($"{VersionGate.Requirement(version)} If one is permanently lost, use kv remove."));

    [Fact]
    public void Another_reason_is_a_failed_start() =>
        Assert.False(NodeProcess.IsVersionWait("The other nodes are running, but none receives messages from this one."));
}
