using KvStore.Simulator.Scenarios;

namespace KvStore.Simulator.Redis;

/// <summary>The faults of other scenarios, while clients use the Redis listeners.</summary>
internal static class RedisScenarios
{
    public static IReadOnlyList<Scenario> All { get; } =
    [
        With("crash", "redis-crash", "nodes are killed or lose power"),
        With("partition", "redis-partition", "network partitions isolate one node at a time"),
        With("pause", "redis-pause", "nodes pause and resume"),
        With("restart", "redis-restart", "nodes stop gracefully and restart"),
        With("lines", "redis-lines", "connections between nodes break"),
        With("outage", "redis-outage", "all nodes lose power at once"),
        With("commands-sick", "redis-sick", "nodes stall and leaders fail over"),
    ];

    private static Scenario With(string faults, string name, string when) => new(
        name, $"pipelines, blocking commands and pub/sub run while {when}", 3,
        Scenario.All.First(one => one.Name == faults).Faults)
    {
        HasRedisClients = true,
    };
}
