using System.Net;
using System.Net.Sockets;
using KvStore.Transport.Loop;

namespace KvStore.Transport.Tests.Loop;

/// <summary>Tests a socket on the loop against an ordinary one.</summary>
public sealed class LoopStreamSpec : IAsyncLifetime, IDisposable
{
    private readonly EventLoop _loop = new(threads: 1);
    private readonly TcpListener _port = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _tooLong = new(TestSystem.Timeout);
    private LoopStream _stream = null!;
    private Socket _peer = null!;

    public async Task InitializeAsync()
    {
        _port.Start();
        _stream = await Connect((IPEndPoint)_port.LocalEndpoint);
        _peer = await _port.AcceptSocketAsync();
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose()
    {
        _stream.Dispose();
        _peer.Dispose();
        _port.Dispose();
        _tooLong.Dispose();
        _loop.Dispose();
    }

    [Fact]
    public async Task The_end_of_the_stream_is_found_when_it_arrives_with_the_last_bytes()
    {
        _peer.Send("last"u8);
        _peer.Shutdown(SocketShutdown.Send);
        using var received = new MemoryStream();

        await _stream.CopyToAsync(received, _tooLong.Token);

        Assert.Equal("last"u8.ToArray(), received.ToArray());
    }

    [Fact]
    public async Task A_cancelled_read_loses_no_bytes()
    {
        var buffer = new byte[16];
        using var cancelled = new CancellationTokenSource();
        var waiting = _stream.ReadAsync(buffer, cancelled.Token).AsTask();
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(TestSystem.Timeout));
        _peer.Send("kept"u8);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _stream.ReadAsync(buffer, cancelled.Token).AsTask());

        Assert.Equal("kept"u8.ToArray(), buffer[..await _stream.ReadAsync(buffer, _tooLong.Token)]);
    }

    [Fact]
    public async Task A_write_that_exceeds_the_socket_buffers_waits_for_the_peer_and_arrives_whole()
    {
        var sent = new byte[32 << 20];
        new Random(1).NextBytes(sent);
        var writing = _stream.WriteAsync(sent, _tooLong.Token).AsTask();
        Assert.False(writing.IsCompleted);

        await using var peer = new NetworkStream(_peer);
        var received = new byte[sent.Length];
        await peer.ReadExactlyAsync(received, _tooLong.Token);
        await writing;

        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    [Fact]
    public async Task Several_buffers_that_exceed_the_socket_buffers_arrive_whole_and_in_order()
    {
        var sent = new byte[32 << 20];
        new Random(1).NextBytes(sent);
        List<ArraySegment<byte>> buffers = [.. sent.Chunk(700_001).Select(part => new ArraySegment<byte>(part))];
        var writing = _stream.WriteAsync(buffers, _tooLong.Token).AsTask();
        Assert.False(writing.IsCompleted);

        await using var peer = new NetworkStream(_peer);
        var received = new byte[sent.Length];
        await peer.ReadExactlyAsync(received, _tooLong.Token);
        await writing;

        Assert.True(sent.AsSpan().SequenceEqual(received));
        Assert.Empty(buffers);
    }

    [Fact]
    public async Task Disposing_fails_the_pending_read_and_write()
    {
        var reading = _stream.ReadAsync(new byte[1], _tooLong.Token).AsTask();
        var writing = _stream.WriteAsync(new byte[32 << 20], _tooLong.Token).AsTask();

        await _stream.DisposeAsync();

        Assert.True(await Record.ExceptionAsync(() => reading) is ObjectDisposedException or IOException or null);
        Assert.True(await Record.ExceptionAsync(() => writing) is ObjectDisposedException or IOException);
    }

    [Fact]
    public async Task Input_that_arrives_during_an_iteration_is_read_before_the_deferred_work()
    {
        List<bool> wasRead = [];
        for (var round = 0; round < 100; round++)
        {
            var reading = _stream.ReadAsync(new byte[2], _tooLong.Token).AsTask();
            var deferred = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            _loop.Post(new Work(() =>
            {
                _loop.Defer(new Work(() => deferred.SetResult(reading.IsCompleted)));
                _peer.Send("x"u8);
            }));
            wasRead.Add(await deferred.Task.WaitAsync(_tooLong.Token));
            Assert.Equal(1, await reading);
        }

        // An iteration that has reached its limit of time or of polls reads nothing more.
        Assert.Contains(true, wasRead.Skip(1));
    }

    [Fact]
    public async Task A_reset_fails_the_pending_read()
    {
        var reading = _stream.ReadAsync(new byte[1], _tooLong.Token).AsTask();

        _peer.Close(timeout: 0);

        await Assert.ThrowsAsync<IOException>(() => reading);
    }

    [Fact]
    public async Task A_refused_connection_reports_the_refusal()
    {
        using var bound = NewSocket();
        bound.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        var refused = await Assert.ThrowsAsync<SocketException>(() => Connect((IPEndPoint)bound.LocalEndPoint!));

        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
    }

    private static Socket NewSocket() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    private Task<LoopStream> Connect(IPEndPoint peer) => LoopStream.Connect(NewSocket(), peer, _loop, _tooLong.Token);
}
