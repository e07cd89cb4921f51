using Akka.Actor;
using KvStore.Transport.Members;

namespace KvStore.Transport.Tests;

/// <summary>Tests how the remote system is identified, and which of its messages are accepted.</summary>
public sealed class MembersSpec
{
    private static readonly string[] AllowedPaths = ["/user/echo"];
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task Systems_of_two_clusters_refuse_each_other_and_say_so_and_those_of_one_do_not()
    {
        await using var here = Of("ours", "1");
        await using var friend = Of("ours", "2");
        await using var stranger = Of("theirs", "3");
        await here.Reaches(friend);
        var logged =
            stranger.Says("it is node 1 of cluster ours, and this is node 3 of cluster theirs: two clusters never merge");
        await here.SaysWhenCalling(
            stranger, "it is node 3 of cluster theirs, and this is node 1 of cluster ours: two clusters never merge");
        await logged;
        await Assert.ThrowsAsync<AskTimeoutException>(() => stranger.Asks(here, Moment));
        await friend.Reaches(here);
    }

    [Fact]
    public async Task A_connection_opened_before_a_system_knew_its_cluster_is_checked_once_it_does()
    {
        await using var here = new TestSystem();
        await using var there = Of("theirs", "3");
        await here.Reaches(there);
        Transport(here).Introduce(new SystemIdentity("ours", "1"), AllowedPaths);
        await here.Says("two clusters never merge");
        await Assert.ThrowsAsync<AskTimeoutException>(() => here.Asks(there, Moment));
    }

    [Theory]
    [InlineData(Kind.Ours)]
    [InlineData(Kind.DotNetty)]
    public async Task A_peer_that_is_not_a_node_reaches_the_open_listeners_alone_until_it_is_admitted(Kind kind)
    {
        await using var here = Of("ours", "1");
        await using var guest = new TestSystem(kind);
        await guest.Reaches(here);
        await Assert.ThrowsAsync<AskTimeoutException>(() => Order(guest, here, Moment));
        Transport(here).Admit(guest.Address);
        Assert.Equal("in order", await Order(guest, here, TestSystem.Timeout));
    }

    [Theory]
    [InlineData("echo", true)]
    [InlineData("echo/child", true)]
    [InlineData("order", false)]
    [InlineData("echo/../order", false)]
    [InlineData("*", false)]
    [InlineData("../user/order", false)]
    public async Task A_selection_is_authorized_by_the_actor_that_it_resolves_to(string name, bool isLetIn)
    {
        await using var here = Of("ours", "1");
        await using var guest = new TestSystem();
        await guest.Reaches(here);
        // Identify is answered even if the actor does not exist, so only a blocked message gets no reply.
        var asked = guest.At(here, name).Ask<ActorIdentity>(new Identify(1), isLetIn ? TestSystem.Timeout : Moment);
        if (isLetIn) await asked;
        else await Assert.ThrowsAsync<AskTimeoutException>(() => asked);
    }

    [Fact]
    public async Task A_non_member_can_watch_an_actor_but_cannot_stop_it()
    {
        await using var here = Of("ours", "1");
        await using var guest = new TestSystem(Kind.DotNetty);
        await guest.Reaches(here);
        var watched = here.System.ActorOf(Props.Empty, "echo-watched");
        using var watcher = Inbox.Create(guest.System);
        watcher.Watch(await guest.At(here, "echo-watched").ResolveOne(TestSystem.Timeout));
        here.System.Stop(watched);
        Assert.False(Assert.IsType<Terminated>(await watcher.ReceiveAsync(TestSystem.Timeout)).AddressTerminated);

        var echo = await guest.At(here, "echo").ResolveOne(TestSystem.Timeout);
        foreach (var message in new object[] { PoisonPill.Instance, Kill.Instance })
        {
            echo.Tell(message);
            guest.At(here, "echo").Tell(message);
        }
        ((IInternalActorRef)echo).Stop();

        // This request follows those messages on the same connection.
        await guest.Asks(here, TestSystem.Timeout);
    }

    private static TestSystem Of(string cluster, string node)
    {
        var system = new TestSystem();
        Transport(system).Introduce(new SystemIdentity(cluster, node), AllowedPaths);
        return system;
    }

    private static SocketTransport Transport(TestSystem system) => SocketTransport.Of(system.System)!;

    /// <summary>Sends a request, and the message that it waits for, to an actor whose path is not public.</summary>
    private static async Task<string> Order(TestSystem guest, TestSystem here, TimeSpan within)
    {
        var order = guest.At(here, "order");
        var asked = order.Ask<string>(0, within);
        order.Tell(new byte[4]);
        return await asked;
    }
}
