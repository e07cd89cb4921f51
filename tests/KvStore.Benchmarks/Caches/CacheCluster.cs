using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Caches;

/// <summary>Nodes with a cache and a bucket without a limit, and the loads and figures that the parts share.</summary>
internal sealed class CacheCluster(NodeGroup nodes, int limit)
{
    public const string Cache = "cache", Plain = "plain";
    public const int Clients = 20, Depth = 10;

    private const int ValueBytes = 1024, KeyBytes = 12;

    private readonly ConcurrentDictionary<string, long> _errors = new();
    private int _running = 3;

    public static Workload Writes { get; } = Workload.Concurrent.Only(CommandTemplate.SetOf(ValueBytes));

    /// <summary>The number of keys that fill the limit.</summary>
    public int Capacity => limit / (KeyBytes + ValueBytes);

    public string Errors => string.Join(", ", _errors.Select(error => $"{error.Value:N0} {error.Key}").DefaultIfEmpty("none"));

    public static string KeyOf(long number) => $"key:{number:D8}";

    public static string NewValue() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(ValueBytes / 4 * 3));

    public async Task Prepare(string policy, int warmUpSeconds)
    {
        await nodes.UntilConnected();
        await nodes.Api(1).Put($"buckets/{Plain}?policy={policy}");
        await nodes.Api(1).Put($"buckets/{Cache}?policy={policy}&max_bytes={limit}&when_full=evict");
        for (var node = 0; node < _running; node++) (await Connect(node)).Dispose();
        using var warmUp = Open(Workload.Concurrent, keys: 10_000);
        if (warmUpSeconds > 0) warmUp.RunFor(warmUpSeconds);
        _errors.Clear();
    }

    public Task KillOneNode() => nodes[_running--].Kill();

    public WorkloadRun Open(Workload load, int keys) => new(nodes.Endpoints, load, keys, Count);

    public async Task<RespClient> Connect(int number)
    {
        var client = await RespClient.Connect(nodes.RespPort(1 + (number % _running)));
        await Waiting.Until(async () => (await client.Ask("KV.USE", Cache)).Error is null, "the node knows the cache");
        return client;
    }

    /// <summary>Counts the reply if it is an error.</summary>
    public bool IsDone(RedisReply reply)
    {
        if (reply.Error is { } code) Count(code);
        return reply.Error is null;
    }

    /// <summary>Runs steps of <see cref="Depth"/> operations on each connection, on a fixed schedule.</summary>
    /// <param name="step">Gets a connection and the number of the step's first operation.</param>
    /// <returns>The achieved rate, and samples of the cache's size as a share of the limit.</returns>
    public async Task<(double Rate, List<double> Sizes)> Paced(int operations, int rate, Func<RespClient, int, Task> step)
    {
        var clock = Stopwatch.StartNew();
        var sizes = new List<double>();
        var load = Task.WhenAll(Enumerable.Range(0, Clients).Select(async number =>
        {
            using var client = await Connect(number);
            for (var first = number * Depth; first < operations; first += Clients * Depth)
            {
                await Pause(TimeSpan.FromSeconds((double)first / rate) - clock.Elapsed);
                await step(client, first);
            }
        }));
        do
        {
            await Task.WhenAny(load, Pause(TimeSpan.FromSeconds(0.5)));
            sizes.Add(await Size());
        }
        while (!load.IsCompleted);
        await load;
        return (operations / clock.Elapsed.TotalSeconds, sizes);
    }

    public Task UntilWithinLimit() => Waiting.Until(
        async () =>
        {
            if (await Size() <= 1) return true;
            await Pause(TimeSpan.FromSeconds(0.2));
            return false;
        },
        "the cache is within its limit");

    /// <summary>Returns the size as a share of the limit, or NaN. Under load, DBSIZE would list the keys.</summary>
    private async Task<double> Size()
    {
        var bytes = (await nodes.Api(1).Get("buckets")).GetProperty("buckets").EnumerateArray()
            .Single(bucket => bucket.GetProperty("name").ValueEquals(Cache)).GetProperty("bytes");
        if (bytes.ValueKind == JsonValueKind.Number) return bytes.GetDouble() / limit;
        Count("missing samples of the size");
        return double.NaN;
    }

    private static async Task Pause(TimeSpan time)
    {
        if (time.TotalMilliseconds < 1) return;
        using var timer = new PeriodicTimer(time);
        await timer.WaitForNextTickAsync();
    }

    private void Count(string code) => _errors.AddOrUpdate(code, 1, (_, count) => count + 1);
}
