using KvStore.Cli.LocalCluster;
using KvStore.Http.Contracts.Membership;

namespace KvStore.Cli;

/// <summary>Tests how the files of a local cluster are derived from the ring that a node reports.</summary>
public sealed class ClusterLayoutSpec
{
    private static readonly ClusterLayout Three = ClusterLayout.New(nodes: 3, portOffset: 0, hasTls: false);

    [Fact]
    public void A_new_node_joins_the_smallest_site_unless_another_is_named()
    {
        var five = Three.InSites(3).WithJoiningNode("seed:1", out _).WithJoiningNode("seed:1", out _);

        Assert.Equal("abcaba", string.Concat(five.WithJoiningNode("seed:1", out _, "a").Nodes.Select(node => node.Site)));
        Assert.Throws<CliException>(() => five.WithJoiningNode("seed:1", out _, "d"));
        Assert.Throws<CliException>(() => Three.WithJoiningNode("seed:1", out _, "a"));
    }

    [Fact]
    public void A_leaving_node_stays_active_until_it_is_removed()
    {
        var leaving = Three.Following(Ring([("valid", 1), ("valid", 2), ("leaving", 3)], removed: []));
        Assert.Equal([1, 2, 3], leaving.Active.Select(node => node.Index));
        var gone = leaving.Following(Ring([("valid", 1), ("valid", 2)], removed: [3]));
        Assert.Equal([1, 2], gone.Active.Select(node => node.Index));
    }

    [Fact]
    public void A_removed_node_is_not_started_again() =>
        Assert.Equal(
            [1, 2],
            Three.Following(Ring([("valid", 1), ("valid", 2), ("removing", 3)], removed: [])).Active.Select(node => node.Index));

    [Fact]
    public void A_joining_node_is_admitted_once_the_ring_lists_it()
    {
        var four = Three.WithJoiningNode("127.0.0.1:4053", out var joiningNode);
        Assert.False(joiningNode.IsAdmitted);
        Assert.True(four.Following(Ring(four, [("valid", 1), ("valid", 4)], [])).Nodes[3].IsAdmitted);
    }

    private static RingResponse Ring((string Status, int Node)[] members, int[] removed) => Ring(Three, members, removed);

    private static RingResponse Ring(ClusterLayout layout, (string Status, int Node)[] members, int[] removed) =>
        PartialResponse.Of<RingResponse>(new
        {
            members = members.Select(member => new { node_id = layout.Nodes[member.Node - 1].Id, status = member.Status }),
            removed = removed.Select(node => layout.Nodes[node - 1].Id),
        });
}
