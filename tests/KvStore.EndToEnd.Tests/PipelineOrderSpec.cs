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
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public async Task The_checkers_accept_a_cluster(int size)
    {
        await using var nodes = await NodeGroup.Up(size, TestPorts.OffsetOf(nameof(PipelineOrderSpec)));

        Assert.Empty(await CheckLongHistory(nodes.Endpoints));
        Assert.Null(await CheckShortHistories(nodes.Endpoints));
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

    private async Task<List<string>> CheckLongHistory(IReadOnlyList<IPEndPoint> servers) =>
        OrderChecker.Check(await new OrderLoad(Connect(servers), new Random(1).Next).Run(Pipelines));

    private async Task<string?> CheckShortHistories(IReadOnlyList<IPEndPoint> servers)
    {
        var connections = Connect(servers);
        var load = new CrossedLoad(new Random(1).Next);
        for (var round = 0; round < Rounds; round++)
        {
            if (SerialSearch.Check(await load.Run(connections)) is { } violation) return violation;
        }
        return null;
    }

    private List<RecordedConnection> Connect(IReadOnlyList<IPEndPoint> servers)
    {
        var connections = new List<RecordedConnection>();
        for (var number = 0; number < Connections; number++)
        {
            _opened.Add(new RespConnection(servers[number % servers.Count]));
            connections.Add(new RecordedConnection(number, new SocketPort(_opened[^1]), () => _clock.Elapsed));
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
