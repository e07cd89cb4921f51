using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Disks;

/// <summary>
/// Keys that fill many blocks and change only while all nodes are up, so that every copy's state is known. The other clients
/// rewrite their few keys too often to depend on old tables.
/// </summary>
internal sealed class ColdKeys(World world, SimulatedCluster cluster)
{
    public const int Count = 96;
    private const int ValueBytes = 700, Tags = 6;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private readonly HashSet<int> _deleted = [];
    private ulong _requests;

    public static BucketKey KeyOf(int number) => new(BucketName.Default, Key.Of($"{{cold{number % Tags}}}{number}"));

    public Task Fill() => Task.WhenAll(Enumerable.Range(0, Count).Select(Write));

    /// <summary>Deletes a fifth of the keys.</summary>
    public Task Delete(int fifth)
    {
        var keys = Enumerable.Range(0, Count).Where(key => key % 5 == fifth).ToList();
        _deleted.UnionWith(keys);
        return Task.WhenAll(keys.Select(Write));
    }

    /// <summary>Fails the run if a node's replicas serve a deleted key or deny a live one. They may refuse to reply.</summary>
    public async Task CheckServed(int node)
    {
        foreach (var (key, reply) in (await Task.WhenAll(Enumerable.Range(0, Count).Select(key => Read(node, key)))).Index())
        {
            if (reply is ReplicaProtocol.ReplicaRead { Answer: { Kind: not ReadReplyKind.Unreadable } read })
                Check(node, key, isLive: !read.Set.IsEmpty && !read.Set.IsDeadAt(0));
        }
    }

    /// <summary>Fails the run unless each running node stores exactly the live keys.</summary>
    public void CheckStored()
    {
        foreach (var node in Enumerable.Range(0, cluster.Count).Where(node => cluster.Ring(node) is not null))
        {
            for (var key = 0; key < Count; key++) Check(node, key, IsStored(node, key));
        }
    }

    public async Task<IWireMessage?> Read(int node, int key)
    {
        var ring = cluster.Ring(node)!;
        var reply = cluster.Replicas(node).Ask<IWireMessage>(
            new ReplicaProtocol.ReadReplica(ring.Epoch, ring.PartitionOf(KeyOf(key)), KeyOf(key), Budget),
            Timeout.InfiniteTimeSpan);
        return await Task.WhenAny(reply, world.Delay(Budget)) == reply ? await reply : null;
    }

    private void Check(int node, int key, bool isLive)
    {
        if (isLive == _deleted.Contains(key))
            throw world.Failed($"{(isLive ? "resurrection" : "lost write")}: {KeyOf(key)} at node {node}");
    }

    private bool IsStored(int node, int key) =>
        cluster.Node(node)!.Disk.Load(DataKeys.State(cluster.Ring(node)!.PartitionOf(KeyOf(key)), KeyOf(key))).Set
            is { IsEmpty: false } set && !set.IsDeadAt(0);

    private async Task Write(int key)
    {
        ReadOnlyMemory<byte>? value = null;
        if (!_deleted.Contains(key)) value = Enumerable.Range(0, ValueBytes).Select(_ => (byte)world.Random.Next(256)).ToArray();
        do
        {
            var reply = cluster.Coordinator(0)!.Ask(
                new ClientProtocol.Put(new RequestId(0xC01D, ++_requests), KeyOf(key), value, Budget), Timeout.InfiniteTimeSpan);

            // A link drops a request or reply that arrives after its deadline, so every caller needs its own timeout.
            await Task.WhenAny(reply, world.Delay(2 * Budget));
            await world.Delay(TimeSpan.FromMilliseconds(300));
        }
        while (Enumerable.Range(0, cluster.Count).Any(node => IsStored(node, key) != value.HasValue));
    }
}
