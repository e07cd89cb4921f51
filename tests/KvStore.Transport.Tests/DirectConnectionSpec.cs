using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Akka.Actor;
using KvStore.Transport.Connections;

namespace KvStore.Transport.Tests;

/// <summary>Tests direct connections, which share Akka.Remote's port but bypass it.</summary>
public sealed class DirectConnectionSpec
{
    private const int Room = 64 << 20;

    [Theory]
    [InlineData(false, Kind.Ours, Kind.OursOnThreadPool)]
    [InlineData(false, Kind.OursOnThreadPool, Kind.Ours)]
    [InlineData(true, Kind.Ours, Kind.OursOnThreadPool)]
    [InlineData(true, Kind.OursOnThreadPool, Kind.Ours)]
    public async Task Frames_of_any_size_arrive_in_order_both_ways_beside_Akka_Remote(bool isTls, Kind caller, Kind callee)
    {
        using var authority = new TestAuthority("ours");
        var settings = $"akka.remote.dot-netty.tcp.maximum-frame-size = 4 MiB\n{(isTls ? authority.Settings("node") : "")}";
        await using var here = new TestSystem(caller, settings: settings);
        await using var there = new TestSystem(callee, settings: settings);
        var (connected, called) = await Connections(here, there);
        int[] sizes = [0, 1, 32_000, 32_764, 32_768, 65_536, 1 << 20, 7, 4 << 20, .. Enumerable.Repeat(100, 5_000)];
        await Task.WhenAll(Says(connected, called, sizes), Says(called, connected, sizes), here.Reaches(there));
    }

    [Fact]
    public async Task A_peer_that_asks_for_an_unknown_name_is_disconnected_and_learns_that_direct_connections_work()
    {
        await using var here = new TestSystem();
        await using var there = new TestSystem();
        var answer = await Connector(here).OpenConnection(there.Address, "nobody", Room);
        Assert.Equal(
            "the peer closed the connection", await answer.DirectConnection!.Read(_ => { }).WaitAsync(TestSystem.Timeout));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_Akka_transport_is_detected_as_lacking_direct_connections_and_keeps_working(bool isTls)
    {
        using var authority = new TestAuthority("ours");
        await using var here = new TestSystem(settings: isTls ? authority.Settings("here") : "");
        await using var there = new TestSystem(
            Kind.DotNetty, settings: isTls ? authority.Settings("there", "suppress-validation = on") : "");
        await here.Reaches(there);
        Assert.True((await Connector(here).OpenConnection(there.Address, "link", Room)).Unsupported);
        await here.Reaches(there);
        await there.Reaches(here);
    }

    [Fact]
    public async Task A_refused_or_unanswered_connection_attempt_is_reported_as_such_and_not_as_unsupported()
    {
        await using var here = new TestSystem(settings: "akka.remote.dot-netty.tcp.connection-timeout = 200ms");
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        var address = here.Address.WithPort(((IPEndPoint)frozen.LocalEndpoint).Port);
        Assert.Equal(
            new ConnectResult(null, Unsupported: false, "no answer within 0.2 s"),
            await Connector(here).OpenConnection(address, "link", Room));
        frozen.Stop();
        var refused = await Connector(here).OpenConnection(address, "link", Room);
        Assert.Equal((null, false), (refused.DirectConnection, refused.Unsupported));
    }

    [Fact]
    public async Task A_peer_that_shows_no_certificate_of_the_authority_gets_no_connection()
    {
        using var ours = new TestAuthority("ours");
        using var strange = new TestAuthority("strange");
        await using var here = new TestSystem(settings: ours.Settings("here"));
        await using var stranger = new TestSystem(settings: strange.Settings("stranger"));
        Connector(here).Answer("link", Room, _ => Assert.Fail("a stranger has a line"));
        Assert.Null((await Connector(stranger).OpenConnection(here.Address, "link", Room)).DirectConnection);
        Assert.Null((await Connector(here).OpenConnection(stranger.Address, "link", Room)).DirectConnection);
    }

    [Fact]
    public async Task A_peer_that_never_reads_uses_bounded_memory_and_is_then_disconnected()
    {
        await using var here = new TestSystem();
        await using var there = new TestSystem();
        var (connected, _) = await Connections(here, there, room: 1 << 20, isRead: false);
        var ended = connected.DirectConnection.Read(_ => { });
        while (!ended.IsCompleted) connected.DirectConnection.Send(new byte[100_000]);
        Assert.Equal("the peer is not reading, and more than 1,048,576 bytes are queued for it", await ended);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Frames_sent_before_a_close_arrive_before_the_close_is_reported(bool endsSystem)
    {
        await using var there = new TestSystem();
        var here = new TestSystem(settings: TestSystem.PatientFlush);
        var (connected, called) = await Connections(here, there);
        for (var i = 0; i < 1_000; i++) connected.DirectConnection.Send(Numbered(i, 4_000));
        if (!endsSystem) connected.DirectConnection.End();
        await here.DisposeAsync();
        for (var i = 0; i < 1_000; i++) Assert.Equal(i, BitConverter.ToInt32(await called.Next()));
        Assert.Equal("the peer closed the connection", await called.Ended.WaitAsync(TestSystem.Timeout));
    }

    [Fact]
    public async Task A_connection_that_is_cut_ends_on_both_sides_and_the_next_one_works()
    {
        await using var here = new TestSystem();
        await using var there = new TestSystem();
        var (connected, called) = await Connections(here, there);
        called.DirectConnection.Cut();
        await Task.WhenAll(connected.Ended, called.Ended).WaitAsync(TestSystem.Timeout);
        (connected, called) = await Connections(here, there);
        await Says(connected, called, [1, 2, 3]);
    }

    [Fact]
    public async Task A_peer_that_asks_for_a_connection_with_an_empty_name_is_disconnected()
    {
        await using var here = new TestSystem();
        using var caller = await Call(here, "4B5601FF00000000");
        using var heard = new MemoryStream();
        await caller.GetStream().CopyToAsync(heard).WaitAsync(TestSystem.Timeout);
        Assert.Equal("4B5601FF", Convert.ToHexString(heard.ToArray()));
    }

    /// <summary>A short timeout may pass before the preamble is read, so the echo is checked on a second system.</summary>
    [Theory]
    [InlineData("4B5601FF")]
    [InlineData("4B5601FF0400000061")]
    public async Task A_peer_that_asks_for_a_connection_and_names_no_target_is_disconnected(string greeting)
    {
        await using var patient = new TestSystem();
        using var answered = await Call(patient, greeting);
        var echo = new byte[4];
        await answered.GetStream().ReadExactlyAsync(echo).AsTask().WaitAsync(TestSystem.Timeout);
        Assert.Equal("4B5601FF", Convert.ToHexString(echo));

        await using var here = new TestSystem(settings: "akka.remote.dot-netty.tcp.greeting-timeout = 200ms");
        using var caller = await Call(here, greeting);
        using var heard = new MemoryStream();
        try
        {
            await caller.GetStream().CopyToAsync(heard).WaitAsync(TestSystem.Timeout);
        }
        catch (IOException)
        {
            // A close with unread data on the other side is a reset.
        }
        Assert.Matches("^(4B5601FF)?$", Convert.ToHexString(heard.ToArray()));
    }

    private static async Task<TcpClient> Call(TestSystem system, string greeting)
    {
        var caller = new TcpClient();
        await caller.ConnectAsync("127.0.0.1", system.Port);
        await caller.GetStream().WriteAsync(Convert.FromHexString(greeting));
        return caller;
    }

    private static Connector Connector(TestSystem system) => SocketTransport.Of(system.System)!.Connections;

    /// <summary>Returns both ends of a new direct connection.</summary>
    private static async Task<(End Connected, End Called)> Connections(
        TestSystem here, TestSystem there, int room = Room, bool isRead = true)
    {
        var called = new TaskCompletionSource<DirectConnection>(TaskCreationOptions.RunContinuationsAsynchronously);
        Connector(there).Answer("link", room, called.SetResult);
        var answer = await Connector(here).OpenConnection(there.Address, "link", room);
        Assert.NotNull(answer.DirectConnection);
        return (new End(answer.DirectConnection, isRead), new End(await called.Task.WaitAsync(TestSystem.Timeout), isRead));
    }

    private static async Task Says(End from, End to, int[] sizes)
    {
        for (var i = 0; i < sizes.Length; i++) from.DirectConnection.Send(Numbered(i, sizes[i]));
        for (var i = 0; i < sizes.Length; i++) Assert.Equal(Numbered(i, sizes[i]), await to.Next());
    }

    private static byte[] Numbered(int number, int bytes)
    {
        var frame = new byte[bytes];
        BitConverter.TryWriteBytes(frame, number);
        return frame;
    }

    /// <summary>One end of a connection, and everything that it has received.</summary>
    private sealed class End
    {
        private readonly Channel<byte[]> _heard = System.Threading.Channels.Channel.CreateUnbounded<byte[]>();

        public End(DirectConnection connection, bool isRead)
        {
            DirectConnection = connection;
            Ended = isRead ? connection.Read(Hear) : Task.FromResult("");
        }

        public DirectConnection DirectConnection { get; }

        public Task<string> Ended { get; }

        public async Task<byte[]> Next() => await _heard.Reader.ReadAsync().AsTask().WaitAsync(TestSystem.Timeout);

        private void Hear(ArraySegment<byte> frame)
        {
            _heard.Writer.TryWrite(frame.ToArray());
            ArrayPool<byte>.Shared.Return(frame.Array!);
        }
    }
}
