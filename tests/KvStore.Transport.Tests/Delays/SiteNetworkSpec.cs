using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using KvStore.Transport.Delays;
using KvStore.Transport.Loop;

namespace KvStore.Transport.Tests.Delays;

/// <summary>Tests the file of an emulated network, and its streams on real sockets.</summary>
public sealed class SiteNetworkSpec : IDisposable
{
    private static readonly NetworkConditions Three = NetworkConditions.Of(["a", "b", "c"]) with
    {
        Ports = new Dictionary<int, string> { [1] = "a", [2] = "b", [3] = "c" },
        RoundTripsMs = [20, 70, 80],
    };

    private readonly string _file = Path.GetTempFileName();
    private readonly CancellationTokenSource _tooLong = new(TestSystem.Timeout);

    public void Dispose()
    {
        File.Delete(_file);
        _tooLong.Dispose();
    }

    [Fact]
    public void Each_pair_has_its_round_trip_and_a_cut_spares_the_other_pairs()
    {
        var cut = Three with { CutOff = ["a"] };
        Assert.Equal((20, 70, 80), (cut.RoundTripMs("b", "a"), cut.RoundTripMs("a", "c"), cut.RoundTripMs("c", "b")));
        Assert.True(cut.IsCut("a", "b") && cut.IsCut("c", "a"));
        Assert.False(cut.IsCut("a", "a") || cut.IsCut("b", "c"));
    }

    [Theory]
    [InlineData("127.0.0.1", 2, true)]
    [InlineData("127.0.0.1", 1, false)]
    [InlineData("127.0.0.1", 4, false)]
    [InlineData("192.0.2.1", 2, false)]
    public void Only_listed_loopback_ports_of_other_sites_have_a_path(string host, int port, bool hasPath)
    {
        Three.Write(_file);
        using var network = new SiteNetwork(_file, "a");
        Assert.Equal(hasPath, network.PathTo(new Address("akka.tcp", "kv", host, port)) is not null);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("""{"Sites":null,"Ports":{},"RoundTripsMs":[],"JitterMs":0,"CutOff":[]}""")]
    [InlineData("""{"Sites":["a","b"],"Ports":{},"RoundTripsMs":[-1],"JitterMs":0,"CutOff":[]}""")]
    public void A_damaged_file_is_ignored(string text)
    {
        File.WriteAllText(_file, text);
        Assert.Null(NetworkConditions.Read(_file));
    }

    [Fact]
    public async Task Both_directions_are_delayed_and_end_behind_their_bytes()
    {
        var path = new SitePath(PreciseClock.Shared);
        path.Set(roundTripMs: 20, jitterMs: 2, isCut: false);
        var (stream, peer) = await Connect(path);
        byte[] sent = [.. Enumerable.Range(0, 300_000).Select(i => (byte)(i % 251))];
        using var received = new MemoryStream();
        var began = Stopwatch.GetTimestamp();

        await stream.WriteAsync(sent, _tooLong.Token);
        stream.EndSending();
        await using (peer) await peer.CopyToAsync(peer, _tooLong.Token);
        await using (stream) await stream.CopyToAsync(received, bufferSize: 1000, _tooLong.Token);

        Assert.Equal(sent, received.ToArray());
        Assert.True(Stopwatch.GetElapsedTime(began) >= TimeSpan.FromMilliseconds(20));
    }

    [Fact]
    public async Task Closing_during_a_cut_fails_the_reader_and_reaches_the_peer_only_afterwards()
    {
        var path = new SitePath(new ManualClock());
        var (stream, peer) = await Connect(path);
        path.Set(0, 0, isCut: true);
        var reading = stream.ReadAsync(new byte[1], _tooLong.Token).AsTask();
        var connecting = path.Handshake(_tooLong.Token);

        await stream.DisposeAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => reading);
        Assert.False(connecting.IsCompleted || peer.Socket.Poll(0, SelectMode.SelectRead));
        path.Set(0, 0, isCut: false);
        await connecting;
        await using (peer) Assert.Equal(0, await peer.ReadAsync(new byte[1], _tooLong.Token));
    }

    private static async Task<(DelayedStream Stream, NetworkStream Peer)> Connect(SitePath path)
    {
        using var port = new TcpListener(IPAddress.Loopback, 0);
        port.Start();
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(port.LocalEndpoint);
        var inner = new NetworkStream(socket, ownsSocket: true);
        return (
            new DelayedStream(inner, () => socket.Shutdown(SocketShutdown.Send), path, ThreadPoolQueue.Instance),
            new NetworkStream(await port.AcceptSocketAsync(), ownsSocket: true));
    }
}
