using System.Buffers;
using System.IO.Pipelines;
using KvStore.Redis.Server.Sockets;
using KvStore.Transport.Loop;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>Tests a connection's output, with a pipe for its socket.</summary>
public sealed class SocketOutputSpec
{
    [Fact]
    public async Task For_HTTP_a_failed_flush_closes_the_connection_instead_of_throwing()
    {
        var socket = new MemoryStream();
        var isClosed = false;
        await socket.DisposeAsync();
        var output = new HttpOutput(new SocketOutput(new StreamSocket(socket)), () => Task.FromResult(isClosed = true));

        Assert.True((await output.WriteAsync(new byte[1])).IsCompleted);
        Assert.True(isClosed);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(40_000, true)]
    [InlineData(300_000, false)]
    public async Task A_flush_sends_all_buffers_in_order_and_waits_only_for_a_full_socket(int length, bool fits)
    {
        var socket = new Pipe();
        var bytes = new byte[length];
        new Random(1).NextBytes(bytes);
        var output = new SocketOutput(new StreamSocket(socket.Writer.AsStream()));
        output.Write(bytes);
        Assert.Equal(length, output.UnflushedBytes);

        var flush = output.FlushAsync().AsTask();
        Assert.Equal(fits, flush.IsCompleted);
        Assert.Equal(bytes, (await socket.Reader.ReadAtLeastAsync(length)).Buffer.ToArray());
        await socket.Reader.CompleteAsync();
        await flush;
        Assert.Equal(0, output.UnflushedBytes);
    }

    [Fact]
    public async Task A_long_value_is_sent_from_its_own_array_between_its_neighbors()
    {
        var value = new byte[SocketOutput.MinSharedBytes];
        using var sent = new MemoryStream();
        var socket = new StreamSocket(sent);
        var output = new SocketOutput(socket);
        output.Write<byte>([1]);
        output.WriteShared(value);
        output.WriteShared(new byte[] { 2 });
        Assert.Equal(value.Length + 2, output.UnflushedBytes);

        await output.FlushAsync();

        Assert.Equal([1, .. value, 2], sent.ToArray());
        Assert.Equal(3, socket.LastBuffers.Length);
        Assert.Same(value, socket.LastBuffers[1].Array);
    }

    private sealed class StreamSocket(Stream stream) : IGatherWriter
    {
        public ArraySegment<byte>[] LastBuffers { get; private set; } = [];

        public async ValueTask WriteAsync(List<ArraySegment<byte>> buffers, CancellationToken cancelled)
        {
            LastBuffers = [.. buffers];
            foreach (var buffer in buffers) await stream.WriteAsync(buffer, cancelled);
            buffers.Clear();
        }

        public void Dispose() => stream.Dispose();
    }
}
