using KvStore.Simulator.Combined.Features;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Feeds;

/// <summary>
/// Writes keys of every type. Most keys and members are written once or twice, because a later write would hide that a consumer
/// has missed an earlier one.
/// </summary>
internal sealed class FeedWriters(RedisCluster cluster, string bucket)
{
    /// <summary>The keys that begin with this expire within seconds.</summary>
    public const string ShortLived = "short";

    private int _writes;

    public async Task Fill()
    {
        await cluster.Ask(bucket, $"HSET hash {ExpiryClients.Members(100, withValues: true)}");
        await cluster.Ask(bucket, $"ZADD zset {ExpiryClients.Members(100, withValues: true)}");
        await cluster.Ask(bucket, $"SADD set {ExpiryClients.Members(100, withValues: false)}");
        await cluster.Ask(bucket, "SET untouched value");
    }

    public Task Run(Task until) => Task.WhenAll(cluster.Repeat(until, bucket, Write), cluster.Repeat(until, bucket, Write));

    private async Task Write(RedisConnection connection)
    {
        var commands = Draw(++_writes);
        var sent = cluster.World.Now;
        connection.Send(commands);
        cluster.ResultOf((await connection.Receive(commands.Length))[^1], sent);
        await cluster.Think(600);
    }

    private string[] Draw(int number)
    {
        var random = cluster.World.Random;
        var earlier = 1 + random.Next(number);
        var member = $"m{random.Next(100)}{new string('.', 60)}";
        return random.Next(16) switch
        {
            0 => [$"DEL key{earlier}"],
            1 => [$"SET key{earlier} again{number}"],
            2 => [$"HSET hash {number} new{number}"],
            3 => [$"HDEL hash {earlier}"],
            4 => [$"ZADD zset {number} {member}"],
            5 => [$"SREM set {member}"],
            6 => [$"RPUSH list{number % 3} {number}"],
            7 => [$"XADD stream{number % 3} * field {number}"],
            8 => [$"INCR {FeedConsumer.Counter}"],
            9 => [$"SET {ShortLived}{number} value PX {1 + random.Next(8000)}"],
            10 => [$"EXPIRE key{earlier} 86400"],
            11 => ["MULTI", $"DEL replaced{number % 4}", $"HSET replaced{number % 4} {Fields(number)}", "EXEC"],
            12 => [$"MSET key{number} {number} twin{number} {number}"],
            _ => [$"SET key{number} {number}"],
        };
    }

    private static string Fields(int number) => ExpiryClients.Members(1 + (number % 90), withValues: true);
}
