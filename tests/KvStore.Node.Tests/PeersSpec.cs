using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Links;

namespace KvStore.Node.Tests;

public sealed class PeersSpec
{
    private readonly Peers _peers = new("kv", new NodeId(1, 1));
    private readonly PeerAddress _second = new(new NodeId(1, 2), Address.Parse("akka.tcp://kv@h:2"));
    private readonly PeerAddress _third = new(new NodeId(1, 3), Address.Parse("akka.tcp://kv@h:3"));

    public PeersSpec()
    {
        _peers.OnLinkOpened(_second, ActorRefs.Nobody);
        _peers.OnLinkOpened(_third, ActorRefs.Nobody);
    }

    [Fact]
    public void A_node_whose_peers_are_not_running_is_not_reported_as_isolated() => Assert.False(_peers.IsUnheard);

    [Fact]
    public void A_peer_counts_as_possibly_reachable_until_the_first_connection_attempt_fails()
    {
        Assert.True(_peers.IsLinkUsable(_second.Node));
        Assert.False(_peers.IsLinked(_second.Node));
        _second.IsAwaited = false;
        Assert.False(_peers.IsLinkUsable(_second.Node));
        _second.IsOpen = true;
        Assert.True(_peers.IsLinkUsable(_second.Node));
        Assert.False(_peers.IsLinkUsable(new NodeId(1, 4)));
    }

    [Fact]
    public void A_node_is_isolated_when_a_peer_runs_and_none_answers()
    {
        _third.IsUnresponsive = true;
        Assert.True(_peers.IsUnheard);
        _second.IsOpen = true;
        Assert.False(_peers.IsUnheard);
    }
}
