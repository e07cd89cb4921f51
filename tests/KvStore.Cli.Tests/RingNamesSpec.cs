using KvStore.Cli.LocalCluster;
using KvStore.Cli.Membership;
using KvStore.Cli.Nodes;
using KvStore.Http.Contracts.Membership;

namespace KvStore.Cli;

/// <summary>Tests how the nodes of a ring, including joining nodes, are named on the command line.</summary>
public sealed class RingNamesSpec
{
    private const string Lost = "6f1d3c5a8e7b4290a1c3e5f708192a3b", JoiningNode = "80f2aa5a8e7b4290a1c3e5f708192a3b";

    [Fact]
    public void A_joining_node_can_be_named_by_a_prefix_of_its_id()
    {
        var access = ClusterAccess.Named("127.0.0.1:8080", isTls: false, ClusterDirectory.At(null));
        Assert.Equal(JoiningNode, access.IdOf("80f2", Ring(isReachable: true, replaces: "")));
        Assert.Equal(Lost, access.IdOf("6f1d3c5a", Ring(isReachable: true, replaces: "")));
    }

    [Fact]
    public void A_plan_that_leaves_a_lost_node_in_its_place_says_how_to_replace_it()
    {
        Assert.Equal(
            ["node 6f1d does not answer and stays a member; kv replace 6f1d --by 80f2 replaces it with the new node"],
            RingSubcommands.LostAndNotReplaced(Ring(isReachable: false, replaces: ""), id => id[..4]));
        Assert.Empty(RingSubcommands.LostAndNotReplaced(Ring(isReachable: true, replaces: ""), id => id[..4]));
        Assert.Empty(
            RingSubcommands.LostAndNotReplaced(Ring(isReachable: false, replaces: "", $"remove {Lost[..8]}"), id => id[..4]));
        var replacement = $"replace {Lost[..8]} by 0123abcd (127.0.0.1:4058)";
        Assert.Empty(RingSubcommands.LostAndNotReplaced(Ring(isReachable: false, replaces: "", replacement), id => id[..4]));
        Assert.Empty(RingSubcommands.LostAndNotReplaced(Ring(isReachable: false, replaces: Lost), id => id[..4]));
    }

    private static RingResponse Ring(bool isReachable, string replaces, params string[] staged) =>
        PartialResponse.Of<RingResponse>(new
        {
            staged,
            members = new[] { new { node_id = Lost, reachable = isReachable } },
            newcomers = new[] { new { node_id = JoiningNode, replaces } },
        });
}
