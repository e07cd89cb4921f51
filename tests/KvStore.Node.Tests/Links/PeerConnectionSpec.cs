using KvStore.Core.Links;
using KvStore.Node.Links;

namespace KvStore.Node.Tests.Links;

public sealed class PeerConnectionSpec
{
    [Fact]
    public void The_end_of_one_connection_leaves_the_other_connections_of_its_link_up()
    {
        var connected = new MuteConnection();
        var called = new MuteConnection();
        var routes = new RouteSelector<ILinkRoute>(new MuteConnection());
        routes.OnConnected(connected);
        routes.OnAccepted(called);
        routes.OnLost(connected);
        routes.OnHandshake(called);
        Assert.Same(called, Assert.Single(routes.Up));
    }
}
