using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Simulator.Redis;

/// <summary>
/// Clients of a bucket that evicts, with twice as many keys as fit. Each key has one writer, which changes between the nodes. A
/// read returns nothing, the last acknowledged value, or one whose write had an unknown outcome. In the end, the bucket is within
/// its limit, and at least half full.
/// </summary>
internal sealed class CacheClients(RedisCluster cluster, BucketPolicy policy) : IRedisWorkload
{
    private const int Clients = 2, Capacity = 60, Keys = 2 * Capacity, ValueBytes = 1024, StepsAtOneNode = 5;

    private readonly string _bucket = $"cache-{PolicyNames.Of(policy)}";
    private readonly string?[] _acknowledged = new string?[Keys];
    private readonly HashSet<(int Key, string Value)> _unknown = [];
    private readonly List<string> _violations = [];

    public int Operations { get; private set; }

    /// <summary>
    /// Whether a request may now run without a majority of the primaries. Its read can be stale, and its write can appear later.
    /// </summary>
    public Func<bool> MayLackMajority { get; init; } = () => false;

    public async Task Start()
    {
        await cluster.Create(new BucketChange.Create(BucketName.Create(_bucket), policy, Quorum.OfMajorities(3))
        {
            MaxBytes = Capacity * ValueBytes,
            WhenFull = WhenFull.Evict,
        });
        var connection = await cluster.Connect(bucket: _bucket);
        for (var key = 0; key < Capacity; key++) await Write(connection, key);
        connection.Close();
    }

    public Task Run(Task until) => Task.WhenAll(Enumerable.Range(0, Clients).Select(client => Run(client, until)));

    public async Task<IReadOnlyList<string>> Check()
    {
        await cluster.World.Delay(TimeSpan.FromSeconds(10));
        var connection = await cluster.Connect(bucket: _bucket);
        var left = 0;
        for (var key = 0; key < Keys; key++) left += await Read(connection, key) ? 1 : 0;
        connection.Close();
        var written = _acknowledged.Count(value => value is not null);
        if (left is < Capacity / 2 or > Capacity || written <= Capacity)
            _violations.Add($"wrong size: {_bucket} has {left} of {written} written keys, and room for {Capacity}");
        return _violations;
    }

    private async Task Run(int client, Task until)
    {
        while (!until.IsCompleted)
        {
            var connection = await cluster.Connect(bucket: _bucket);
            for (var step = 0; step < StepsAtOneNode && !connection.IsClosed; step++)
            {
                await Write(connection, OwnKey());
                await Read(connection, OwnKey());
                await cluster.Think(400);
            }
            connection.Close();
        }

        int OwnKey() => (cluster.World.Random.Next(Keys / Clients) * Clients) + client;
    }

    private async Task Write(RedisConnection connection, int key)
    {
        var value = $"v{++Operations}";
        var sent = cluster.World.Now;
        var reply = await connection.Ask($"SET page{key} {value.PadRight(ValueBytes, '.')}");
        if (reply.Text.StartsWith("OOM ", StringComparison.Ordinal) && sent < cluster.HealthySince) return;
        var result = cluster.ResultOf(reply, sent);
        if (result == RequestResult.Done) _acknowledged[key] = value;
        var mayAppearLater = result == RequestResult.Unknown || (result == RequestResult.Done && MayLackMajority());
        if (mayAppearLater) _unknown.Add((key, value));
    }

    /// <summary>Returns whether the key has a value.</summary>
    private async Task<bool> Read(RedisConnection connection, int key)
    {
        var sent = cluster.World.Now;
        var reply = await connection.Ask($"GET page{key}");
        if (cluster.ResultOf(reply, sent) != RequestResult.Done || reply.IsNull) return false;
        var value = reply.Text.TrimEnd('.');
        if (value != _acknowledged[key] && !_unknown.Contains((key, value)) && !MayLackMajority())
            _violations.Add($"overwritten value: {_bucket}/page{key} was {value} at {sent}, after {_acknowledged[key]}");
        return true;
    }
}
