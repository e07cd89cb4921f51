using KvStore.Core.Identity;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>
/// A client on each side of a network partition of five nodes, for the keys with the tag <c>{t}</c>. The minority has their first
/// primary and a fallback, and so a sloppy quorum.
/// </summary>
internal sealed record Sides(
    RedisCluster Cluster, int FormerLeader, int Fallback, RedisConnection Minority, RedisConnection Majority)
{
    /// <summary>The setting with which both sides run every command.</summary>
    public const string Unprotected = "kv-store.cluster.split-brain-protection = off";

    public static async Task<Sides> Connect(RedisCluster cluster)
    {
        // A node that has just started uses no fallbacks.
        await cluster.World.Delay(6 * Second);
        var ids = Enumerable.Range(0, cluster.Nodes.Count).Select(cluster.Nodes.Id).ToList();
        var list = cluster.Nodes.Ring(0)!.PreferenceList(new BucketKey(BucketName.Default, Key.Of("{t}")), 3);
        var leader = ids.IndexOf(list.Primaries[0]);
        var minority = await cluster.Connect(leader);
        var majority = await cluster.Connect(ids.IndexOf(list.Primaries[1]));
        return new Sides(cluster, leader, ids.IndexOf(list.Fallbacks[0]), minority, majority);
    }

    /// <summary>Splits the network once all primaries have the earlier writes, and then waits.</summary>
    public async Task Split(TimeSpan wait)
    {
        await Cluster.World.Delay(Second / 2);
        Cluster.Nodes.Split([FormerLeader, Fallback]);
        await Cluster.World.Delay(wait);
    }

    /// <summary>Heals the network, and waits for the hints.</summary>
    public async Task Heal()
    {
        Cluster.Nodes.HealAll();
        await Cluster.Nodes.Connected();
        await Cluster.World.Delay(20 * Second);
    }
}
