using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using KvStore.Node.Memory;
using KvStore.Node.Settings;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Redis.Server;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>One connection from its first byte to its last, without a socket and without a store.</summary>
public sealed class RespConnectionHandlerSpec : IDisposable
{
    private static readonly TimeSpan Timeout = HangGuard.Timeout;
    private readonly Pipe _toServer = new();
    private readonly Pipe _toClient = new();
    private readonly ListenerMetrics _metrics = new();
    private readonly Stopping _stopping = new();
    private readonly TaskCompletionSource _aborted = new();

    [Fact]
    public async Task An_idle_connection_ends_when_the_node_stops()
    {
        var served = Serve();
        await Send("PING\r\n");
        Assert.Equal("+PONG\r\n", await Receive("+PONG\r\n".Length));

        _stopping.RequestClose();
        await served.WaitAsync(Timeout);
    }

    [Fact]
    public async Task No_more_commands_are_accepted_from_a_client_that_keeps_sending_during_a_stop()
    {
        var served = Serve();
        // The connection discards input only briefly after its last reply, so a large unread one holds it until the late input.
        var bulk = $"$200000\r\n{new string('x', 200_000)}\r\n";
        await Send($"*2\r\n$4\r\nECHO\r\n{bulk}");
        var begun = await _toClient.Reader.ReadAsync().AsTask().WaitAsync(Timeout);
        _toClient.Reader.AdvanceTo(begun.Buffer.Start);

        _stopping.RequestClose();
        await Send("PING late\r\n");
        Assert.Equal(bulk, await Receive(bulk.Length));
        await served.WaitAsync(Timeout);
        Assert.False(
            _toServer.Reader.TryRead(out _),
            "something was left unread: the socket would be reset, and the last replies with it");
        await _toClient.Writer.CompleteAsync();
        Assert.Equal("", await Receive(1));
    }

    [Fact]
    public async Task Input_after_invalid_RESP_is_discarded_and_the_error_arrives()
    {
        var served = Serve();
        await Send("*many\r\nand so on");
        await served.WaitAsync(Timeout);
        Assert.False(_toServer.Reader.TryRead(out _));
        Assert.StartsWith("-ERR Protocol error", await Receive(1), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_closes_its_sending_side_gets_its_replies()
    {
        await Send("PING\r\n");
        await _toServer.Writer.CompleteAsync();
        await Serve().WaitAsync(Timeout);
        Assert.Equal("+PONG\r\n", await Receive("+PONG\r\n".Length));
    }

    [Fact]
    public async Task A_client_that_closes_its_sending_side_and_never_reads_is_disconnected()
    {
        var served = Serve();
        await Send(string.Concat(Enumerable.Repeat("PING\r\n", 20_000)));
        await _toServer.Writer.CompleteAsync();
        await served.WaitAsync(Timeout);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Receive(1));
    }

    [Fact]
    public async Task A_client_that_keeps_sending_and_never_reads_is_cut_off()
    {
        var served = Serve(new RespLimits { MaxBytesInFlight = 10_000, ReadsWithin = TimeSpan.FromMilliseconds(1) });
        _ = Send(string.Concat(Enumerable.Repeat("PING\r\n", 100_000)));
        await served.WaitAsync(Timeout);
        await _aborted.Task.WaitAsync(Timeout);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_that_stalls_is_disconnected_once_another_needs_its_memory(bool isAnswered)
    {
        var memory = new RequestMemory(1 << 20);
        var served = Serve(new RespLimits { Memory = memory, StallsWithin = TimeSpan.FromMilliseconds(1) });
        await Send("*2\r\n$4\r\nECHO\r\n$2000000\r\n");
        // The client either does not complete its command, or does not consume the reply.
        if (isAnswered)
        {
            await Send($"{new string('x', 2_000_000)}\r\n");
            await _toClient.Reader.ReadAsync();
        }
        Assert.True(SpinWait.SpinUntil(() => memory.Held >= 2_000_000, Timeout));
        Assert.False(served.IsCompleted);

        using var other = memory.Open();
        await other.Take(1 << 20, input: 0, default).AsTask().WaitAsync(Timeout);
        await _aborted.Task.WaitAsync(Timeout);
        Assert.Equal(1 << 20, memory.Held);
    }

    [Fact]
    public async Task The_commands_of_a_new_connection_do_not_wait_behind_large_ones()
    {
        var memory = new RequestMemory(1 << 20);
        using var full = memory.Open();
        Assert.True(full.TryTake(memory.Limit));
        using var connection = new ConnectionMemory(new RespLimits { Memory = memory });

        await connection.Take(ConnectionMemory.ReservationFor(100, keys: 1), input: 0, default).AsTask().WaitAsync(Timeout);
        Assert.True(ConnectionMemory.ReservationFor(100, keys: 1) <= RequestMemory.SmallBytes);
    }

    [Fact]
    public async Task A_large_argument_is_read_only_when_the_node_has_memory_for_it()
    {
        var memory = new RequestMemory(1 << 20);
        using var other = memory.Open();
        Assert.True(other.TryTake(memory.Limit));
        var served = Serve(new RespLimits { Memory = memory });
        await Send("PING\r\n*2\r\n$6\r\nSELECT\r\n$600000\r\n");
        Assert.Equal("+PONG\r\n", await Receive("+PONG\r\n".Length));
        Assert.True(SpinWait.SpinUntil(() => memory.Waiting == 1, Timeout));

        other.Dispose();
        await Send($"{new string('x', 600_000)}\r\n").WaitAsync(Timeout);
        Assert.StartsWith("-ERR", await Receive(4), StringComparison.Ordinal);
        _stopping.RequestClose();
        await served.WaitAsync(Timeout);
        Assert.Equal(0, memory.Held);
    }

    public void Dispose()
    {
        _stopping.Dispose();
        _metrics.Dispose();
    }

    private Task Serve(RespLimits? limits = null)
    {
        var connection = new DefaultConnectionContext("one") { Transport = new Duplex(_toServer.Reader, _toClient.Writer) };
        connection.Features.Set<IConnectionLifetimeNotificationFeature>(_stopping);
        connection.ConnectionClosed.Register(_aborted.SetResult);
        return new RespConnectionHandler(Listener(), limits ?? new RespLimits(), _metrics).OnConnectedAsync(connection);
    }

    private async Task Send(string text) => await _toServer.Writer.WriteAsync(Encoding.Latin1.GetBytes(text));

    private async Task<string> Receive(int bytes)
    {
        var read = await _toClient.Reader.ReadAtLeastAsync(bytes).AsTask().WaitAsync(Timeout);
        var text = Encoding.Latin1.GetString(read.Buffer.ToArray());
        _toClient.Reader.AdvanceTo(read.Buffer.End);
        return text;
    }

    private RespListener Listener()
    {
        var config = ConfigurationFactory.ParseString("""
            kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
            kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
            """);
        var settings = NodeSettings.Read(config.WithFallback(ConfigurationFiles.Reference));
        var spaces = new KeySpaces(
            new KeyValueGateway(ActorRefs.Nobody, settings), new BucketChanges(ActorRefs.Nobody),
            () => throw new InvalidOperationException(), _metrics);
        return new RespListener(spaces, new RespConnections(max: 1), TestAccounts.Open(), () => []);
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class Stopping : IConnectionLifetimeNotificationFeature, IDisposable
    {
        private readonly CancellationTokenSource _requested = new();

        public CancellationToken ConnectionClosedRequested
        {
            get => _requested.Token;
            set => throw new NotSupportedException();
        }

        public void RequestClose() => _requested.Cancel();

        public void Dispose() => _requested.Dispose();
    }
}
