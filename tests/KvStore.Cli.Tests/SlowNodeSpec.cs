using System.Text.Json;
using KvStore.Cli.Nodes;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Tests;

public sealed class SlowNodeSpec
{
    private const string Slow = """{ "node_id": "c", "slow": "slow_writes", "slow_because": "its disk writes are slow" }""";

    [Fact]
    public void A_slow_node_is_listed_once_with_the_nodes_that_report_it()
    {
        var node = Assert.Single(SlowNode.In([Status("a", Slow), Status("b", Slow)]));
        Assert.Equal(
            "node C is slow: its disk writes are slow (seen by node A, node B)", node.Describe(id => id.ToUpperInvariant()));
        Assert.Equal(
            """{"node_id":"c","slow":"slow_writes","slow_because":"its disk writes are slow","seen_by":["a","b"]}""",
            JsonSerializer.Serialize(node.ToJson()));
    }

    [Fact]
    public void A_member_that_is_not_reported_as_slow_is_not_listed() =>
        Assert.Empty(SlowNode.In([Status("a", """{ "node_id": "c", "slow": null, "slow_because": null }""")]));

    private static NodeStatus Status(string node, string member) =>
        PartialResponse.Of<NodeStatus>($$"""{ "node_id": "{{node}}", "members": [{{member}}] }""");
}
