using System.Buffers;
using System.IO.Pipelines;
using KvStore.Listeners.Resp.Sockets;

namespace KvStore.Listeners.Tests.Resp;

/// <summary>Tests a connection's input, with a stream or a pipe for its socket.</summary>
public sealed class SocketInputSpec
{
    [Fact]
    public async Task Bytes_that_are_not_consumed_precede_the_next_read()
    {
        var (random, sent, received) = (new Random(1), new byte[500_000], new List<byte>());
        random.NextBytes(sent);
        var input = new SocketInput(new MemoryStream(sent));
        while (await input.ReadAsync() is not { IsCompleted: true, Buffer.IsEmpty: true } and var read)
        {
            var taken = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, random.Next(6000)));
            received.AddRange(taken.ToArray());
            input.AdvanceTo(taken.End, random.Next(2) == 0 ? taken.End : read.Buffer.End);
        }
        Assert.Equal(sent, received.ToArray());
    }

    [Fact]
    public async Task A_large_request_takes_few_reads_and_leaves_a_small_buffer()
    {
        const int RequestBytes = 200_000;
        var input = new SocketInput(new MemoryStream(new byte[2 * RequestBytes]));
        var reads = 1;
        var read = await input.ReadAsync();
        for (; read.Buffer.Length < RequestBytes; reads++)
        {
            input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            read = await input.ReadAsync();
        }
        input.AdvanceTo(read.Buffer.End);

        Assert.Equal(5, reads);
        Assert.Equal(4096, (await input.ReadAsync()).Buffer.Length);
    }

    [Fact]
    public async Task A_cancellation_ends_one_read_and_loses_no_input()
    {
        var socket = new Pipe();
        var input = new SocketInput(socket.Reader.AsStream());
        using var gone = new CancellationTokenSource();
        var waiting = input.ReadAsync(gone.Token).AsTask();
        input.CancelPendingRead();
        Assert.True((await waiting).IsCanceled);

        waiting = input.ReadAsync(gone.Token).AsTask();
        Assert.False(waiting.IsCompleted);
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);

        await socket.Writer.WriteAsync(new byte[3]);
        Assert.Equal(3, (await input.ReadAsync()).Buffer.Length);
    }
}
