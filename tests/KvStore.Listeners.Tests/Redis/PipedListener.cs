using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using KvStore.Node.Settings;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Redis.Server;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>A Redis listener without a store, with additional commands, whose connections are pipes.</summary>
internal sealed class PipedListener : IConnectionLifetimeNotificationFeature, IDisposable
{
    public static readonly TimeSpan Timeout = HangGuard.Timeout;

    private readonly ListenerMetrics _metrics = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly RespListener _listener;

    public PipedListener(params RespCommandInfo[] commands)
    {
        var config = ConfigurationFactory.ParseString("""
            kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
            kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
            """);
        var spaces = new KeySpaces(
            new KeyValueGateway(ActorRefs.Nobody, NodeSettings.Read(config.WithFallback(ConfigurationFiles.Reference))),
            new BucketChanges(ActorRefs.Nobody), () => throw new InvalidOperationException(), _metrics);
        _listener = new RespListener(spaces, Connections, TestAccounts.Open(), () => [])
        {
            Commands = TestAccounts.Table(
                [.. new RespListener(spaces, Connections, TestAccounts.Open(), () => []).Commands.All, .. commands]),
        };
    }

    public RespConnections Connections { get; } = new(max: 100);

    public RespLimits Limits { get; set; } = new();

    public CancellationToken ConnectionClosedRequested
    {
        get => _stopping.Token;
        set => throw new NotSupportedException();
    }

    public Client Connect()
    {
        var toServer = new Pipe();
        var toClient = new Pipe();
        var connection = new DefaultConnectionContext { Transport = new Duplex(toServer.Reader, toClient.Writer) };
        connection.Features.Set<IConnectionLifetimeNotificationFeature>(this);
        var served = new RespConnectionHandler(_listener, Limits, _metrics).OnConnectedAsync(connection);
        return new Client(toServer.Writer, toClient, served, Connections.Find(Connections.Accepted)!);
    }

    /// <summary>Stops the node.</summary>
    public void RequestClose() => _stopping.Cancel();

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
        _metrics.Dispose();
    }

    internal sealed class Client(PipeWriter output, Pipe input, Task served, RespSession session)
    {
        public RespSession Session => session;

        public Task Ended => served.WaitAsync(Timeout);

        public async Task Send(string text) => await output.WriteAsync(Encoding.Latin1.GetBytes(text));

        public async Task CloseSendingSide() => await output.CompleteAsync();

        /// <summary>Asserts that these bytes arrive next.</summary>
        public async Task Expect(string expected)
        {
            var read = await input.Reader.ReadAtLeastAsync(expected.Length).AsTask().WaitAsync(Timeout);
            var taken = read.Buffer.Slice(0, Math.Min(expected.Length, read.Buffer.Length));
            Assert.Equal(expected, Encoding.Latin1.GetString(taken.ToArray()));
            input.Reader.AdvanceTo(taken.End);
        }

        /// <summary>Returns what remains to be read once the connection has ended.</summary>
        public async Task<string> Rest()
        {
            await Ended;
            await input.Writer.CompleteAsync();
            return Encoding.Latin1.GetString((await input.Reader.ReadAtLeastAsync(int.MaxValue)).Buffer.ToArray());
        }
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
