using System.Buffers;
using System.IO.Pipelines;
using KvStore.Listeners.Resp.Sockets;

namespace KvStore.Listeners.Tests.Resp;

/// <summary>Tests a connection's output, with a pipe for its socket.</summary>
public sealed class SocketOutputSpec
{
    [Fact]
    public async Task For_HTTP_a_failed_flush_closes_the_connection_instead_of_throwing()
    {
        var (socket, isClosed) = (new MemoryStream(), false);
        await socket.DisposeAsync();
        var output = new HttpOutput(new SocketOutput(socket), () => Task.FromResult(isClosed = true));

        Assert.True((await output.WriteAsync(new byte[1])).IsCompleted);
        Assert.True(isClosed);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(40_000, true)]
    [InlineData(300_000, false)]
    public async Task A_flush_sends_all_buffers_in_order_and_waits_only_for_a_full_socket(int length, bool fits)
    {
        var (socket, bytes) = (new Pipe(), new byte[length]);
        new Random(1).NextBytes(bytes);
        var output = new SocketOutput(socket.Writer.AsStream());
        output.Write(bytes);
        Assert.Equal(length, output.UnflushedBytes);

        var flush = output.FlushAsync().AsTask();
        Assert.Equal(fits, flush.IsCompleted);
        Assert.Equal(bytes, (await socket.Reader.ReadAtLeastAsync(length)).Buffer.ToArray());
        await socket.Reader.CompleteAsync();
        await flush;
        Assert.Equal(0, output.UnflushedBytes);
    }
}
