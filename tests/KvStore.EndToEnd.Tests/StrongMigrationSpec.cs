using System.Collections.Concurrent;
using System.Diagnostics;
using KvStore.Core.Placement;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// Upgrades three nodes of release 0.3.0 that were held at cluster version 3, which takes a full stop. Clients keep trying to
/// take a lock and count. Whether the kill interrupts the migration depends on timing; <see cref="UpgradeSpec"/> starts from one
/// that is known to be interrupted, and needs no build of that release.
/// </summary>
[Trait("Part", "upgrades")]
public sealed class StrongMigrationSpec(ITestOutputHelper output)
{
    private const string Bucket = "strong";
    private const int Clients = 6;
    private const int Keys = 100_000;
    private const int Steps = 300;
    private const string Release = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end";

    private readonly ConcurrentBag<long> _counted = [];
    private readonly ConcurrentBag<long> _fencingTokens = [];
    private readonly int[] _holds = new int[Clients];
    private int _increments;
    private int _holders;

    [Fact]
    [Trait("Run", "Long")]
    public async Task No_key_is_lost_and_no_version_is_used_twice_although_a_node_is_killed_when_the_version_rises()
    {
        await using var group = await NodeGroup.Up(
            nodes: 3, TestPorts.OffsetOf(nameof(StrongMigrationSpec)),
            $"kv-store.cluster.partitions = {TestLength.Partitions}\nkv-store.doors.resp.bucket = {Bucket}",
            build: (await NodeBuild.ThirdRelease()).HeldAt(ClusterVersion.Objects));
        await group[1].Api.Put($"buckets/{Bucket}?policy=strong");
        var before = await WriteKeys(group[1]);

        int[] ports = [.. group.Nodes.Select(node => node.Ports.Resp)];
        await using (ReconnectingClients counters = new(ports, Clients, Count), lockers = new(ports, Clients, HoldLock))
            await Upgrade(group, () => Task.WhenAll(counters.Go(Steps), lockers.Go(Steps)));

        Assert.Equal(before, await ReadKeys(group[2]));
        using var redis = await RespClient.Connect(group[1].Ports.Resp);
        Assert.Distinct(_counted);
        Assert.Distinct(_fencingTokens);
        Assert.InRange(long.Parse((await redis.Ask("GET", "counter")).Text!), _counted.Max(), _increments);
        Assert.InRange(long.Parse((await redis.Ask("DBSIZE")).Text!), Keys + 1, Keys + 2);
        output.WriteLine($"{_counted.Count} of {_increments} increments acknowledged, lock held {_fencingTokens.Count} times");
    }

    /// <summary>
    /// Repeats the commands that fail, because a node's first requests can time out while its code is compiled.
    /// </summary>
    private static async Task<List<string>> ForAllKeys(RealNode node, Func<int, string[]> command)
    {
        using var redis = await RespClient.Connect(node.Ports.Resp);
        var replies = new List<string>();
        foreach (var keys in Enumerable.Range(0, Keys).Chunk(200))
        {
            await Waiting.Until(
                async () =>
                {
                    var chunk = await redis.AskAll([.. keys.Select(command)]);
                    if (chunk.Any(reply => reply.Error is not null)) return false;
                    replies.AddRange(chunk.Select(reply => $"{reply}"));
                    return true;
                },
                $"the commands on the keys from {keys[0]} succeed");
        }
        return replies;
    }

    private static async Task<List<string>> WriteKeys(RealNode node)
    {
        await ForAllKeys(node, key => ["SET", $"key-{key}", $"value-{key}"]);
        return await ReadKeys(node);
    }

    /// <summary>Returns the value and the version of each key.</summary>
    private static Task<List<string>> ReadKeys(RealNode node) => ForAllKeys(node, key => ["KV.GET", $"key-{key}"]);

    private static async Task<bool> IsMigrating(RealNode node) =>
        (await node.Api.Get("status")).GetProperty("migrating").GetBoolean();

    private async Task Upgrade(NodeGroup group, Func<Task> go)
    {
        await go();
        foreach (var node in group.Nodes)
        {
            Assert.Equal(0, await node.Stop());
            node.Build = NodeBuild.Today;
        }
        await Task.WhenAll(Enumerable.Range(1, 3).Select(group.Restart));
        // The member with the lowest id drives the migration.
        var driver = Enumerable.Range(1, 3).MinBy(NodeGroup.IdOf, StringComparer.Ordinal);
        var other = group[driver % 3 + 1];
        await Waiting.Until(
            async () => await other.Api.Number("status", "level") == ClusterVersion.Highest, "the cluster version has risen");
        var migration = Stopwatch.StartNew();
        await group[driver].Kill();
        output.WriteLine($"The node was killed {(await IsMigrating(other) ? "during" : "after")} the migration");
        await go();
        await group.Restart(driver);
        foreach (var node in group.Nodes) await Waiting.Until(async () => !await IsMigrating(node), "the migration has ended");
        output.WriteLine($"{Keys} keys were migrated within {migration.Elapsed.TotalSeconds:F0} s");
        await go();
    }

    private async Task<bool> Count(RespClient redis, int client)
    {
        Interlocked.Increment(ref _increments);
        var reply = await redis.Ask("INCR", "counter");
        if (reply.Error is null) _counted.Add(long.Parse(reply.Text!));
        else if (TransientErrors.IsNotDone(reply.Error)) Interlocked.Decrement(ref _increments);
        return reply.Error is null;
    }

    /// <summary>The lock has no expiry. A client uses each name once, and releases those that it has used before.</summary>
    private async Task<bool> HoldLock(RespClient redis, int client)
    {
        var name = $"{client}-{_holds[client]}";
        await redis.Ask("SET", "lock", name, "NX");
        var state = await redis.Ask("KV.GET", "lock");
        if (state.Error is not null || state["value"].Text is not { } holder || holder.Split('-')[0] != $"{client}") return false;
        if (holder == name)
        {
            _holds[client]++;
            _fencingTokens.Add(long.Parse(state["version"].Text!));
            await WhileHolding(redis);
        }
        await redis.Ask("EVAL", Release, "1", "lock", holder);
        return holder == name;
    }

    private async Task WhileHolding(RespClient redis)
    {
        try
        {
            Assert.Equal(1, Interlocked.Increment(ref _holders));
            await redis.Ask("GET", "counter");
        }
        finally
        {
            Interlocked.Decrement(ref _holders);
        }
    }
}
