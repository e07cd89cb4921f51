namespace KvStore.Node.Tests.Membership;

/// <summary>Two clusters whose nodes take each other's addresses stay separate, whichever starts first.</summary>
[Trait("Run", "Release")]
public sealed class TwoClustersSpec
{
    /// <summary>A node that looks for its own cluster at the address of one that is down finds the other cluster there.</summary>
    [Theory]
    [InlineData("a1 a2 b2 b1")]
    [InlineData("b2 b1 a2 a1")]
    [InlineData("a1 b2 b1 a2")]
    [InlineData("b1 a1 a2 b2")]
    public async Task Two_nodes_exchange_their_addresses_while_all_are_down(string order)
    {
        await using var clusters = new TwoClusters();
        await clusters.Found();
        foreach (var node in TwoClusters.Nodes) await clusters.Stop(node);

        foreach (var node in order.Split(' '))
            await clusters.Start(node, clusters.FirstPort(node switch { "a1" => "b1", "b1" => "a1", _ => node }));

        await clusters.AreTwo();
    }

    /// <summary>Its actor system cannot identify its cluster, and would accept any other system as a member.</summary>
    [Fact]
    public async Task A_node_on_Akka_NETs_own_transport_is_a_member_of_its_cluster_and_never_of_the_other()
    {
        await using var clusters = new TwoClusters { OnDotNetty = "b2" };
        await clusters.Found();
        foreach (var node in TwoClusters.Nodes) await clusters.Stop(node);

        await clusters.Start("a1", clusters.FirstPort("b1"));
        await clusters.Start("b2", clusters.FirstPort("b2"));
        await clusters.Start("a2", clusters.FirstPort("a2"));
        await clusters.AreTogether("a1", "a2");
        await clusters.Stop("a1");
        await clusters.Start("a1", clusters.FirstPort("a1"));
        await clusters.Start("b1", clusters.FirstPort("b1"));

        await clusters.AreTwo();
    }
}
