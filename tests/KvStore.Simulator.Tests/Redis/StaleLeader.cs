using System.Text;
using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Simulator.Redis;
using KvStore.Wire;
using static KvStore.Simulator.CrossPartitionSession;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Makes the copies of leader A and of the primaries B and C differ, as they do after a restart or a failover.</summary>
internal static class StaleLeader
{
    public const int A = 0, B = 1, C = 2;

    public static readonly Dot Planted = new(Incarnation.Of(new NodeId(7, 7), 1, 1), 1);

    /// <summary>Returns unused keys of a partition in which A has a term.</summary>
    public static async Task<(RedisConnection Client, string[] Keys)> Elect(RedisCluster cluster, int count)
    {
        var tag = TagLedBy(cluster, A);
        var client = await cluster.Connect(A);
        await client.Expect($"INCR {tag}", ":1");
        await cluster.World.Delay(Second);
        return (client, [.. Enumerable.Range(0, count).Select(i => $"{tag}{i}")]);
    }

    private static string TagLedBy(RedisCluster cluster, int node) => Enumerable.Range(0, 1000).Select(i => $"{{t{i}}}")
        .First(tag => cluster.Nodes.Ring(A)!.PreferenceList(KeyOf(tag), 3).Primaries[0] == cluster.Nodes.Node(node)!.Settings.Id);

    /// <summary>Makes A miss the second of two commands. Their states are copied from a key that B leads.</summary>
    public static async Task PlantStale(RedisCluster cluster, string key, params Func<string, string>[] commands)
    {
        var model = TagLedBy(cluster, B) + key;
        for (var i = 0; i < 2; i++)
        {
            await cluster.Ask(RedisCluster.Default, commands[i](model));
            await cluster.World.Delay(Second / 10);
            await Plant(cluster, key, await CopyOn(cluster, B, model), i == 0 ? [A] : [B, C]);
        }
    }

    public static Task Plant(RedisCluster cluster, string key, string value, params int[] nodes)
    {
        var version = Sibling.OfValue(Planted, Encoding.ASCII.GetBytes(value));
        return Plant(cluster, key, SiblingSet.Empty.Update(VersionVector.Empty, version), nodes);
    }

    /// <summary>Stores a write of an earlier leader on some nodes.</summary>
    public static async Task Plant(RedisCluster cluster, string key, SiblingSet state, params int[] nodes)
    {
        var ring = cluster.Nodes.Ring(A)!;
        var store = new ReplicaProtocol.StoreReplica(ring.Epoch, ring.PartitionOf(KeyOf(key)), KeyOf(key), state, null, Second);
        foreach (var node in nodes)
            await cluster.Nodes.Replicas(node).Ask<ReplicaProtocol.ReplicaStored>(store, Timeout.InfiniteTimeSpan);
    }

    public static async Task<SiblingSet> CopyOn(RedisCluster cluster, int node, string key)
    {
        var ring = cluster.Nodes.Ring(node)!;
        var read = new ReplicaProtocol.ReadReplica(ring.Epoch, ring.PartitionOf(KeyOf(key)), KeyOf(key), Second);
        return (await cluster.Nodes.Replicas(node).Ask<ReplicaProtocol.ReplicaRead>(read, Timeout.InfiniteTimeSpan)).Answer.Set;
    }
}
