using System.Collections.Concurrent;
using System.Diagnostics;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Simulator.Expectations;

namespace KvStore.EndToEnd.Users;

/// <summary>Clients that write, delete and read the default bucket through every port of node processes, until stopped.</summary>
internal sealed class RealUsers : IAsyncDisposable
{
    /// <summary>From this size, an import writes in batches.</summary>
    private const int LargeImportKeys = 500;

    private const int KeysPerCommand = 200, Readers = 8;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, int> _writes = [];
    private readonly IReadOnlyList<AnnouncedNode> _nodes;
    private readonly KvClient _client;
    private readonly RealHttp _http;
    private readonly RealClusterClient _clusterClient;
    private readonly Task[] _clients;
    private int _sweeps;

    /// <param name="cluster">The cluster, for <c>kv import</c>.</param>
    /// <param name="nodes">The addresses of its nodes.</param>
    /// <param name="keys">The number of keys that are not contended.</param>
    public RealUsers(RealCluster cluster, IReadOnlyList<AnnouncedNode> nodes, int keys)
    {
        _nodes = nodes;
        _client = KvClient.Connect(nodes.Select(node => node.Remoting));
        _http = new RealHttp(nodes);
        _clusterClient = new RealClusterClient(nodes);
        Load = new UserLoad(() => Now, new Random(1).Next, () => nodes.Count) { Keys = keys, LargeImportKeys = LargeImportKeys };
        var dotnet = new DotnetPort(_client, BucketName.Default, () => DateTimeOffset.UtcNow);
        var clusterClient = new TextPort("ClusterClient", (_, words) => _clusterClient.Ask(words)) { ChoosesNode = true };
        var console = new TextPort("console", new RealConsole(nodes).Ask);
        _clients =
        [
            Run(redis => redis, everyMilliseconds: 10), Run(redis => redis, everyMilliseconds: 10),
            Run(_ => Http, everyMilliseconds: 10), Run(_ => dotnet, everyMilliseconds: 10),
            Run(_ => clusterClient, everyMilliseconds: 40), Run(_ => console, everyMilliseconds: 40),
            Run(_ => new RealImport(cluster), everyMilliseconds: 3000),
        ];
    }

    public UserLoad Load { get; }

    public TimeSpan Now => _clock.Elapsed;

    private HttpPort Http => new(BucketName.Default.Value, _http.Send);

    /// <summary>Waits until every port has acknowledged one more write.</summary>
    public Task UntilEveryPortHasWritten()
    {
        var before = _writes.ToArray();
        return Waiting.Until(
            async () =>
            {
                // A client ends early only with an exception.
                await Task.WhenAll(_clients.Where(client => client.IsCompleted));
                return before.All(port => _writes[port.Key] > port.Value);
            },
            "every port has acknowledged a write");
    }

    /// <summary>Overwrites each key that is not contended, through the given nodes.</summary>
    public Task Sweep(int[] through)
    {
        _sweeps++;
        var requests = Enumerable.Range(0, Load.Keys)
            .Select(key => new UserRequest(Verb.SetMany, UserLoad.KeyOf(key)) { Value = $"sweep{_sweeps}" });
        var commands = new ConcurrentQueue<UserRequest[]>(requests.Chunk(KeysPerCommand));
        return Task.WhenAll(through.Select(async node =>
        {
            using var connections = new RealRedis(_nodes);
            var redis = new RedisPort(connections.Ask);
            while (commands.TryDequeue(out var command)) await Load.Send(redis, node, command);
        }));
    }

    public async Task Stop()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
    }

    /// <summary>Reads every key, with and without its siblings.</summary>
    public Task ReadEverything()
    {
        var reads = new ConcurrentQueue<UserRequest>(Load.FinalReads());
        return Task.WhenAll(Enumerable.Range(0, Readers).Select(async reader =>
        {
            using var connections = new RealRedis(_nodes);
            var redis = new RedisPort(connections.Ask);
            while (reads.TryDequeue(out var read))
            {
                await Read(redis, reader % _nodes.Count, read);
                if (!read.IsOnCounter) await Read(Http, (reader + 1) % _nodes.Count, read);
            }
        }));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _client.DisposeAsync();
        _clusterClient.Dispose();
        _http.Dispose();
        _stop.Dispose();
    }

    private Task Read(IUserPort port, int node, UserRequest read) =>
        Waiting.Until(async () => (await Load.Send(port, node, read)).IsAcknowledged, $"{read} succeeds");

    /// <summary>Runs a client, which reads its writes back over Redis and HTTP in turn.</summary>
    private async Task Run(Func<IUserPort, IUserPort> portOf, int everyMilliseconds)
    {
        using var connections = new RealRedis(_nodes);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(everyMilliseconds));
        IUserPort[] readers = [new RedisPort(connections.Ask), Http];
        var port = portOf(readers[0]);
        _writes.TryAdd(port.Name, 0);
        for (var step = 0; !_stop.IsCancellationRequested; step++)
        {
            await pace.WaitForNextTickAsync();
            var call = await Load.Step(port, readers[step % readers.Length]);
            if (call is { IsAcknowledged: true, Request.Value: not null }) _writes.AddOrUpdate(port.Name, 1, (_, sum) => sum + 1);
        }
    }
}
