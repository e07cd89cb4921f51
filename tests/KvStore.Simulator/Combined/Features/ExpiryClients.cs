using KvStore.Core.Calls;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Combined.Features;

/// <summary>
/// Clients that write keys of every type with a short or a long time to live, or delete them again. Each key is written by one
/// transaction, so it never exists without its expiry. In the end, a key with a long life exists if it was acknowledged. The
/// others are garbage, which the audit must not find.
/// </summary>
internal sealed class ExpiryClients(RedisCluster cluster, string bucket) : IRedisWorkload
{
    private const int LongLifeMilliseconds = 86_400_000;

    private readonly Ledger _lasting = new($"{bucket}'s lasting keys");
    private readonly List<string> _lastingKeys = [];

    public int Operations { get; private set; }

    public Task Run(Task until) => Task.WhenAll(cluster.Repeat(until, bucket, Write), cluster.Repeat(until, bucket, Write));

    public async Task<IReadOnlyList<string>> Check()
    {
        var found = new List<string>();
        foreach (var key in _lastingKeys)
        {
            if ((await cluster.Ask(bucket, $"EXISTS {key}")).Text == "1") found.Add(key);
        }
        return [.. _lasting.Check(found)];
    }

    /// <summary>Returns members of a collection, which is often large enough for pages.</summary>
    public static string Members(int count, bool withValues) => string.Join(
        ' ', Enumerable.Range(0, count).Select(member => $"{(withValues ? $"{member} " : "")}m{member}{new string('.', 60)}"));

    private async Task Write(RedisConnection connection)
    {
        var random = cluster.World.Random;
        var key = $"expiring{++Operations}";
        var isLasting = random.Chance(0.25);
        var commands = Draw(key, isLasting ? LongLifeMilliseconds : 1 + random.Next(8000));
        var sent = cluster.World.Now;
        connection.Send(commands);
        var result = cluster.ResultOf((await connection.Receive(commands.Length))[^1], sent);
        if (isLasting)
        {
            _lasting.Add(key, result, connection);
            _lastingKeys.Add(key);
        }
        await cluster.Think(800);
        if (!isLasting && result == RequestResult.Done && random.Chance(0.3)) await connection.Ask($"DEL {key}");
    }

    private string[] Draw(string key, int life)
    {
        var count = 1 + cluster.World.Random.Next(30);
        return cluster.World.Random.Next(8) switch
        {
            0 => Expiring($"HSET {key} {Members(count, withValues: true)}"),
            1 => Expiring($"ZADD {key} {Members(count, withValues: true)}"),
            2 => Expiring($"RPUSH {key} {Members(count, withValues: false)}"),
            3 => Expiring($"SADD {key} {Members(count, withValues: false)}"),
            4 => Expiring($"INCR {key}"),
            5 => ["MULTI", $"HSET {key} field value", $"HPEXPIRE {key} {life} FIELDS 1 field", "EXEC"],
            _ => [$"SET {key} value PX {life}"],
        };

        string[] Expiring(string write) => ["MULTI", write, $"PEXPIRE {key} {life}", "EXEC"];
    }
}
