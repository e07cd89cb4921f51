using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Sites;

/// <summary>The options of the benchmark, and the cluster that its parts share. Not thread-safe.</summary>
internal sealed class SiteTestbed(Options options, string directory) : IDisposable
{
    /// <summary>The round trips: between the first two sites, and from either to the third.</summary>
    public const int NearMs = 20, FarMs = 80;

    private readonly int _rate = options.Number("rate", 10, 10_000);
    private SiteCluster? _shared;

    public Options Options => options;

    public int Nodes { get; } = options.Number("nodes", 3, 6);

    public int Seconds { get; } = options.Number("seconds", 5, 3600);

    public int JitterSeconds { get; } = options.Number("jitter-seconds", 1, 3600);

    public int WarmUp { get; } = options.Number("warmup", 0, 3600);

    public NodeSetup Setup { get; } = new(RequestsPlan.AppOf(options)) { ServesDynamoDb = true };

    /// <summary>Stops the shared cluster, and starts an empty one, which the caller disposes of.</summary>
    public Task<SiteCluster> NewCluster()
    {
        Dispose();
        var portOffset = options.Number("port-offset", 0, 50_000);
        Testbed.RequireFreePorts(Nodes, portOffset);
        return Setup.StartSites(Nodes, directory, portOffset);
    }

    /// <summary>Returns the shared cluster, which is ready for a <see cref="SiteLoad"/>.</summary>
    public async Task<SiteCluster> WarmCluster()
    {
        if (_shared is not null) return _shared;
        _shared = await NewCluster();
        StrongKeysBucket.CreateIn(_shared.Group);
        SiteClient.Prepare(_shared.Group[1]);
        await Settle(_shared.Group, WarmUp);
        return _shared;
    }

    public SiteLoad StartLoad(IReadOnlyList<RealNode> nodes, int seconds) => new(nodes, _rate, seconds);

    /// <summary>Runs the load for a time, and then until it causes no more elections and no node is slow.</summary>
    public async Task Settle(NodeGroup group, int seconds)
    {
        const int TurnSeconds = 5, MaxTurns = 24;
        await StartLoad(group.Nodes, seconds).Finish();
        for (var turn = 0; turn < MaxTurns; turn++)
        {
            var elections = group.Elections();
            await StartLoad(group.Nodes, TurnSeconds).Finish();
            if (group.Elections() == elections && !group.SeesSlowNode()) return;
            Console.Error.WriteLine($"settling: {group.Elections() - elections} elections in {TurnSeconds} s");
        }
        Console.WriteLine($"**The leaders did not settle within {TurnSeconds * MaxTurns} s, which affects the next figures.**");
    }

    public void Dispose()
    {
        _shared?.Dispose();
        _shared = null;
    }
}
