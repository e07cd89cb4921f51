using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Maintenance;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Maintenance;

/// <summary>Commands for the nodes' background work and resource usage: hints, anti-entropy, repair and stats.</summary>
internal static class HealingCommands
{
    private static OutputColumn<AntiEntropyResponse>[] AntiEntropyColumns =>
    [
        new("pairs", node => node.Pairs),
        new("equal", node => node.Equal),
        new("differing", node => node.Differing),
        new("failing", node => node.Failing),
        new("done", node => node.Done),
        new("failed", node => node.Failed),
        new("keys sent", node => node.KeysSent),
        new("keys received", node => node.KeysReceived),
        new("tombstones", node => node.Tombstones),
        new("reaped", node => node.Reaped),
        new("repair", node => node.Repair),
    ];

    private static OutputColumn<StatsResponse>[] StatsColumns =>
    [
        new("keys", node => node.Keys),
        new("bytes", node => node.Bytes),
        new("tables", node => node.Tables),
        new("requests", node => node.Requests),
        new("writes", node => node.Writes),
        new("log syncs", node => node.LogSyncs),
        new("remote messages", node => node.RemoteMessages),
        new("remote items", node => node.RemoteItems),
        new("redis connections", node => node.RedisConnections),
        new("cache hits", node => node.CacheHits),
        new("cache misses", node => node.CacheMisses),
        new("damage", node => node.Damage),
        new("cpu milliseconds", node => node.CpuMilliseconds),
        new("memory bytes", node => node.MemoryBytes),
        new("items", node => node.Items),
        new("events", node => node.Events),
    ];

    public static IEnumerable<Command> Create() =>
    [
        HttpVerb.CreateForEachNode("hints", "Show the hints that each node holds for unreachable nodes.", Hints),
        HttpVerb.CreateForEachNode("anti-entropy", "Show the progress of anti-entropy on each node.", context =>
            HttpVerb.ShowAll(context, "/v1/anti-entropy", AntiEntropyColumns)),
        RepairCommand.Create(),
        HttpVerb.CreateForEachNode("stats", "Show summary statistics for each node.", context =>
            HttpVerb.ShowAll(context, "/v1/stats", StatsColumns)),
    ];

    private static Task<int> Hints(VerbContext context) => HttpVerb.ShowAll<HintsResponse>(context, "/v1/hints",
    [
        new("hints", node => node.Hints),
        new("bytes", node => node.Bytes),
        new("delivered", node => node.Delivered),
        new("given up", node => node.GivenUp),
        new("for", node => node.Owners.Select(primary => $"{context.Cluster.NameOf(primary.NodeId)}:{primary.Hints}")),
    ]);
}
