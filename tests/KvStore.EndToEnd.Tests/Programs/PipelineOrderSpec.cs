using System.Diagnostics;
using System.Net;
using KvStore.Simulator.Redis.Ordering;
using Xunit.Abstractions;
using Reply = KvStore.Simulator.Redis.RedisReply;

namespace KvStore.EndToEnd;

/// <summary>The checkers of order accept Redis and this build, and detect a server that does not keep the order.</summary>
[Trait("Part", "programs")]
public sealed class PipelineOrderSpec(ITestOutputHelper output) : IDisposable
{
    private const int Connections = 4, Pipelines = 1000, Rounds = 1000;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<RespConnection> _opened = [];

    public void Dispose() => _opened.ForEach(connection => connection.Dispose());

    [Fact]
    public async Task The_checkers_accept_Redis()
    {
        using var redis = await RedisServer.Start();

        Assert.Empty(await CheckLongHistory([redis.Endpoint]));
        Assert.Null(await CheckShortHistories([redis.Endpoint]));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 1)]
    [InlineData(4, 2)]
    [InlineData(5, 1)]
    public async Task The_checkers_accept_a_cluster(int size, int shards)
    {
        await using var nodes = await NodeGroup.Up(
            size, TestPorts.OffsetOf(nameof(PipelineOrderSpec)), $"kv-store.node.shards = {shards}");
        await nodes[1].Api.Put("buckets/locks?policy=strong");

        foreach (var bucket in (string[])["default", "locks"])
        {
            Assert.Empty(await CheckLongHistory(nodes.Endpoints, $"KV.USE {bucket}"));
            Assert.Null(await CheckShortHistories(nodes.Endpoints, $"KV.USE {bucket}"));
        }
    }

    /// <summary>A write that is redirected must have no effect, and the commands around it must keep their order.</summary>
    [Fact]
    public async Task The_checker_accepts_the_cluster_port()
    {
        await using var nodes = await NodeGroup.Up(
            nodes: 3, TestPorts.OffsetOf(nameof(PipelineOrderSpec)), "kv-store.listeners.resp.cluster.enabled = on");
        IPEndPoint[] ports = [.. nodes.Nodes.Select(node => new IPEndPoint(IPAddress.Loopback, node.ClusterPort))];

        Assert.Empty(await CheckLongHistory(ports, "READONLY"));
    }

    [Fact]
    public async Task The_checkers_reject_the_last_release()
    {
        await using var nodes = await NodeGroup.Up(
            nodes: 3, TestPorts.OffsetOf(nameof(PipelineOrderSpec)), build: await NodeBuild.LastRelease());

        var inLongHistory = await CheckLongHistory(nodes.Endpoints);
        var inShortHistory = await CheckShortHistories(nodes.Endpoints);

        output.WriteLine($"{inLongHistory.FirstOrDefault()}\n{inShortHistory}");
        Assert.NotEmpty(inLongHistory);
        Assert.NotNull(inShortHistory);
    }

    private async Task<List<string>> CheckLongHistory(IReadOnlyList<IPEndPoint> servers, string greeting = "PING") =>
        OrderChecker.Check(await new OrderLoad(await Connect(servers, greeting), new Random(1).Next).Run(Pipelines));

    private async Task<string?> CheckShortHistories(IReadOnlyList<IPEndPoint> servers, string greeting = "PING")
    {
        var connections = await Connect(servers, greeting);
        var load = new CrossedLoad(new Random(1).Next);
        for (var round = 0; round < Rounds; round++)
        {
            if (SerialSearch.Check(await load.Run(connections)) is { } violation) return violation;
        }
        return null;
    }

    private async Task<List<RecordedConnection>> Connect(IReadOnlyList<IPEndPoint> servers, string greeting)
    {
        var connections = new List<RecordedConnection>();
        for (var number = 0; number < Connections; number++)
        {
            _opened.Add(new RespConnection(servers[number % servers.Count]));
            var port = new SocketPort(_opened[^1]);
            port.Send(greeting);
            Assert.Equal('+', (await port.Receive()).Kind);
            connections.Add(new RecordedConnection(number, port, () => _clock.Elapsed));
        }
        return connections;
    }

    private sealed class SocketPort(RespConnection connection) : IPipelinePort
    {
        public void Send(params IEnumerable<string> commands)
        {
            foreach (var command in commands) connection.Write(command.Split(' '));
            connection.Flush();
        }

        public async Task<Reply> Receive()
        {
            var encoded = (await connection.ReadAsync()).Span;
            return Reply.Read(ref encoded)!;
        }
    }
}
