using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Gossip;
using KvStore.Node.Links;
using KvStore.Transport;
using KvStore.Wire;

namespace KvStore.Node.Tests.Links;

/// <summary>Links use direct connections, or remoting if either side does not accept them.</summary>
public sealed class LinkRouterSpec : IDisposable
{
    internal const string DotNetty =
        """akka.remote.dot-netty.tcp.transport-class = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote" """;

    private readonly TestAuthority _authority = new("nodes");

    public void Dispose() => _authority.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Two_nodes_communicate_by_direct_connections_alone(bool isTls)
    {
        await using var one = new LinkedNode(1, isTls ? _authority.Settings("one") : "");
        await using var other = new LinkedNode(2, isTls ? _authority.Settings("other") : "");
        await Link(one, other);
        Assert.False(SocketTransport.Of(one.System)!.IsConnected(other.Address));
        Assert.False(SocketTransport.Of(other.System)!.IsConnected(one.Address));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_on_Akka_NETs_own_transport_and_one_on_ours_communicate_by_remoting(bool isTls)
    {
        await using var ours = new LinkedNode(1, isTls ? _authority.Settings("ours") : "");
        await using var theirs = new LinkedNode(
            2, (isTls ? _authority.Settings("theirs", "suppress-validation = on") : "") + "\n" + DotNetty);
        await Link(ours, theirs);
        Assert.True(SocketTransport.Of(ours.System)!.IsConnected(theirs.Address));
    }

    [Theory]
    [InlineData("")]
    [InlineData(DotNetty)]
    public async Task A_link_reconnects_to_a_restarted_node_and_to_one_that_now_accepts_direct_connections(string before)
    {
        await using var one = new LinkedNode(1);
        Address address;
        await using (var other = new LinkedNode(2, before))
        {
            address = other.Address;
            await Link(one, other);
        }
        await using var again = new LinkedNode(2, port: address.Port!.Value, start: 2);
        again.LinkTo(one);
        await Task.WhenAll(one.Reaches(again), again.Reaches(one));
    }

    [Theory]
    [InlineData("")]
    [InlineData(DotNetty)]
    public async Task Gossip_is_notified_when_a_connection_of_any_kind_opens_and_closes(string transport)
    {
        var peer = new NodeId(1, 2);
        await using var one = new LinkedNode(1);
        await using (var other = new LinkedNode(2, transport))
        {
            await Link(one, other);
            await one.Hears(new GossipActor.Connected(peer));
        }
        await one.Hears(new GossipActor.ConnectionLost(peer));
    }

    [Fact]
    public async Task No_request_waits_for_a_node_whose_port_accepts_connections_and_stays_silent()
    {
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        await using var one = new LinkedNode(1, "akka.remote.dot-netty.tcp.connection-timeout = 300ms");
        one.LinkTo(new NodeId(1, 2), one.Address.WithPort(((IPEndPoint)frozen.LocalEndpoint).Port));
        Assert.Equal(Refusal.Unreachable, Assert.IsType<ReplicaProtocol.ReplicaRefused>(await one.Asks()).Refusal);
    }

    /// <summary>An application's actor system runs before its node has started, and after it has stopped.</summary>
    [Fact]
    public async Task A_link_keeps_the_association_with_an_actor_system_whose_node_is_not_running()
    {
        await using var one = new LinkedNode(1);
        await using var other = new LinkedNode(2, DotNetty);
        var lost = other.Events<DisassociatedEvent>();
        var undelivered = other.Events<SuppressedDeadLetter>();
        one.LinkTo(other);
        using var timeout = new CancellationTokenSource(LinkedNode.Timeout);
        for (var hellos = 0; hellos < 3 * LinkedNode.Options.GreetingsToHangUp;)
            if (await undelivered.ReadAsync(timeout.Token) is AllDeadLetters { Message: NodeProtocol.Hello }) hellos++;
        await one.PatientNetwork.DisconnectIfSilent(other.Address);

        other.LinkTo(one);
        await Task.WhenAll(one.Reaches(other), other.Reaches(one));
        Assert.False(lost.TryRead(out var disassociated), $"{disassociated}");
    }

    [Fact]
    public async Task An_association_is_closed_if_the_actor_system_does_not_answer()
    {
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        await using var one = new LinkedNode(1, "akka.remote { handshake-timeout = 1h, dot-netty.tcp.connection-timeout = 1h }");
        var address = one.Address.WithPort(((IPEndPoint)frozen.LocalEndpoint).Port);
        var network = new RemotingNetwork(one.System, LinkedNode.Options);
        using var timeout = new CancellationTokenSource(LinkedNode.Timeout);
        network.At(address, "/user/any").Tell("opens the association");
        using var connection = await frozen.AcceptSocketAsync(timeout.Token);
        var buffer = new byte[4096];
        await connection.ReceiveAsync(buffer, timeout.Token);

        await network.DisconnectIfSilent(address);
        await Assert.ThrowsAnyAsync<IOException>(
            () => new NetworkStream(connection).ReadExactlyAsync(buffer, timeout.Token).AsTask());
    }

    /// <summary>
    /// Simulates a request of a later release. It fails long before its one-minute budget, and the connection stays open.
    /// </summary>
    [Fact]
    public async Task A_request_that_the_other_node_cannot_read_ends_at_once_as_not_done()
    {
        await using var one = new LinkedNode(1) { IsPatient = true };
        await using var other = new LinkedNode(2) { IsPatient = true };
        await Link(one, other);
        var unreadable = new ReplicaProtocol.ListReplica(
            new RingEpoch(1, 1), new PartitionId(7), BucketName.Default, ScanPosition.Start, WireLimits.MaxPage + 1,
            WireLimits.MaxBudget);
        Assert.Equal(Refusal.Unreachable, Assert.IsType<ReplicaProtocol.ReplicaRefused>(await one.Asks(unreadable)).Refusal);
        Assert.IsType<ReplicaProtocol.ReplicaFenced>(await one.Asks());
    }

    private static async Task Link(LinkedNode one, LinkedNode other)
    {
        one.LinkTo(other);
        other.LinkTo(one);
        await Task.WhenAll(one.Reaches(other), other.Reaches(one));
    }
}
