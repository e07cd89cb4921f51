using System.Buffers;
using KvStore.Redis.Server.Sockets;
using KvStore.Transport.Loop;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>Tests a connection's input, with a socket in memory.</summary>
public sealed class SocketInputSpec
{
    [Fact]
    public async Task Bytes_that_are_not_consumed_precede_the_next_read()
    {
        var random = new Random(1);
        var sent = new byte[500_000];
        var received = new List<byte>();
        random.NextBytes(sent);
        var input = new SocketInput(new FakeSocket(sent));
        while (true)
        {
            var read = await input.ReadAsync();
            if (read is { IsCompleted: true, Buffer.IsEmpty: true }) break;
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
        var input = new SocketInput(new FakeSocket(new byte[2 * RequestBytes]));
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
        var socket = new FakeSocket(bytes: null);
        var input = new SocketInput(socket);
        using var gone = new CancellationTokenSource();
        var waiting = input.ReadAsync(gone.Token).AsTask();
        input.CancelPendingRead();
        Assert.True((await waiting).IsCanceled);

        waiting = input.ReadAsync(gone.Token).AsTask();
        Assert.False(waiting.IsCompleted);
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);

        socket.Receive(new byte[3]);
        Assert.Equal(3, (await input.ReadAsync()).Buffer.Length);
    }

    /// <summary>Has no input until it receives some, and ends after that. It runs its reader on the calling thread.</summary>
    private sealed class FakeSocket(byte[]? bytes) : ISocketReader
    {
        private MemoryStream? _input = bytes is null ? null : new(bytes);
        private IThreadPoolWorkItem? _waiting;

        public void Receive(byte[] arriving)
        {
            _input = new MemoryStream(arriving);
            WakeReader();
        }

        public int? TryRead(Span<byte> buffer) => _input?.Read(buffer);

        public void WhenReadable(IThreadPoolWorkItem reader)
        {
            _waiting = reader;
            if (_input is not null) WakeReader();
        }

        public void WakeReader() => Interlocked.Exchange(ref _waiting, null)?.Execute();

        public void Dispose() => _input?.Dispose();
    }
}
