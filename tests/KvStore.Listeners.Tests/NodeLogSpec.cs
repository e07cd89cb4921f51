using Akka.Event;

namespace KvStore.Listeners.Tests;

/// <summary>Tests the log that is added to the output of a failed test.</summary>
public sealed class NodeLogSpec(NodeFixture node) : IClassFixture<NodeFixture>
{
    [Fact]
    public void A_test_has_the_last_lines_of_a_node_that_its_fixture_started()
    {
        var log = node.Node.Disk.ActorSystem.Log;
        log.Info("the first line");
        Assert.Matches(
            $"(?s){nameof(A_test_has_the_last_lines_of_a_node_that_its_fixture_started)}.*the first line", $"{NodeLog.Current}");
        for (var i = 0; i < NodeLog.MaxLines; i++) log.Info("a later line");
        Assert.DoesNotContain("the first line", $"{NodeLog.Current}", StringComparison.Ordinal);
    }
}
