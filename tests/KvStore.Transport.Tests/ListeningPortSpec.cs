using System.Net;
using System.Net.Sockets;
using Akka.Remote;

namespace KvStore.Transport.Tests;

/// <summary>Tests the port that accepts connections.</summary>
public sealed class ListeningPortSpec
{
    [Theory]
    [InlineData(Kind.Ours)]
    [InlineData(Kind.DotNetty)]
    public async Task A_port_in_use_stops_the_start_and_the_message_says_what_to_do(Kind holder)
    {
        await using var first = new TestSystem(holder);
        var problem = Assert.IsType<RemoteTransportException>(
            StartFailure.Of(Assert.ThrowsAny<Exception>(() => new TestSystem(port: first.Port))));
        Assert.Contains($"Port {first.Port} of 127.0.0.1 is taken", problem.Message, StringComparison.Ordinal);
        Assert.Contains(
            "set another port in akka.remote.dot-netty.tcp.port. Nothing was started.", problem.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void An_address_of_another_machine_stops_the_start()
    {
        var problem = StartFailure.Of(
            Assert.ThrowsAny<Exception>(() => new TestSystem(settings: "akka.remote.dot-netty.tcp.hostname = 192.0.2.1")));
        Assert.Contains("192.0.2.1 is not an address of this machine", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_file_descriptors_new_connections_wait_and_nothing_stops()
    {
        using var stopping = new CancellationTokenSource();
        using var caller = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var failures = new List<SocketError>();
        var taken = new TaskCompletionSource<Socket>();
        var calls = 0;
        await ListeningPort.Serve(
            _ => calls++ < 2 ? throw new SocketException((int)SocketError.TooManyOpenSockets) : ValueTask.FromResult(caller),
            socket =>
            {
                taken.SetResult(socket);
                stopping.Cancel();
            },
            problem => failures.Add(problem.SocketErrorCode), stopping.Token);
        Assert.Same(caller, await taken.Task);
        Assert.Equal([SocketError.TooManyOpenSockets, SocketError.TooManyOpenSockets], failures);
    }

    [Fact]
    public void A_port_is_free_again_as_soon_as_its_listener_has_closed_it()
    {
        using var first = ListeningPort.Keep(new IPEndPoint(IPAddress.Loopback, 0));
        ListeningPort.Open(first, 10);
        var endpoint = (IPEndPoint)first.LocalEndPoint!;
        using var caller = new Socket(SocketType.Stream, ProtocolType.Tcp);
        caller.Connect(endpoint);
        // the side that closes first holds the port for a minute
        using (var accepted = first.Accept()) accepted.Shutdown(SocketShutdown.Both);
        first.Dispose();
        using var second = ListeningPort.Keep(endpoint);
        ListeningPort.Open(second, 10);
        Assert.Equal(endpoint, second.LocalEndPoint);
    }
}
