using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Hints;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator;

/// <summary>
/// Checks the state after all faults end: every primary is complete, the primaries of each key agree, no hint is pending, and
/// anti-entropy finds no difference.
/// </summary>
internal static class Convergence
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3);

    /// <summary>Replicas that differed are compared again automatically, but much later.</summary>
    private static readonly TimeSpan CompareAgain = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    public static async Task<IReadOnlyList<string>> Check(World world, SimulatedCluster cluster, IEnumerable<BucketKey> keys)
    {
        var violations = new List<string>();
        foreach (var node in Members(cluster)) cluster.Node(node)!.AntiEntropy.Tell(AntiEntropyActor.Repair.Instance);
        foreach (var node in Members(cluster))
            if (await Settled(world, cluster, node) is { } unsettled) violations.Add(unsettled);
        foreach (var key in keys) violations.AddRange(await Alike(world, cluster, key));
        return violations;
    }

    public static IEnumerable<int> PrimariesOf(SimulatedCluster cluster, BucketKey key) =>
        Members(cluster).Where(node => cluster.Node(0)!.Ring.PreferenceList(key, 3).IsPrimary(cluster.Node(node)!.Settings.Id));

    /// <summary>Reads one replica. Returns null if it refuses.</summary>
    public static async Task<ReadReply?> CopyOn(SimulatedCluster cluster, int node, BucketKey key)
    {
        var ring = cluster.Node(node)!.Ring;
        var answer = await cluster.Replicas(node).Ask<IWireMessage>(
            new ReplicaProtocol.ReadReplica(ring.Epoch, ring.PartitionOf(key), key, Budget), Timeout.InfiniteTimeSpan);
        return answer is ReplicaProtocol.ReplicaRead read ? read.Answer : null;
    }

    /// <summary>Returns the nodes that have not left the ring. All of them must be running.</summary>
    private static int[] Members(SimulatedCluster cluster)
    {
        var ring = cluster.Node(0)!.Ring;
        int[] nodes =
            [.. Enumerable.Range(0, cluster.Count).Where(i => cluster.Node(i) is { } up && ring.Contains(up.Settings.Id))];
        return nodes.Length == ring.Members.Length
            ? nodes
            : throw new InvalidOperationException($"A member is down: {cluster.Waits}");
    }

    /// <summary>
    /// Waits until the primaries of a key agree. They reap a deleted key one after another, long after all other activity has
    /// ended, and may differ only during that time.
    /// </summary>
    public static async Task<IReadOnlyList<string>> Alike(World world, SimulatedCluster cluster, BucketKey key)
    {
        var until = world.Now + MaxWait;
        while (true)
        {
            var violations = await Copies(cluster, key);
            if (violations.Count == 0 || world.Now >= until) return violations;
            await world.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private static async Task<string?> Settled(World world, SimulatedCluster cluster, int node)
    {
        var until = world.Now + MaxWait;
        var again = world.Now + CompareAgain;
        while (true)
        {
            if (world.Now >= again)
            {
                cluster.Node(node)!.AntiEntropy.Tell(AntiEntropyActor.Repair.Instance);
                again = world.Now + CompareAgain;
            }
            var hints = await cluster.Node(node)!.Hints.Ask<HintStatus>(HintActor.GetStatus.Instance, Timeout.InfiniteTimeSpan);
            var trees = await cluster.Node(node)!.AntiEntropy.Ask<AntiEntropyStatus>(
                AntiEntropyActor.GetStatus.Instance, Timeout.InfiniteTimeSpan);
            if (hints.Hints == 0 && trees.Equal == trees.Pairs) return null;
            if (world.Now >= until) return $"not converged: node {node} keeps {hints.Hints} hints, and {trees}";
            await world.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private static async Task<IReadOnlyList<string>> Copies(SimulatedCluster cluster, BucketKey key)
    {
        var violations = new List<string>();
        var copies = new List<ReadReply>();
        foreach (var node in PrimariesOf(cluster, key))
        {
            var answer = await CopyOn(cluster, node, key);
            if (answer is { Kind: ReadReplyKind.Found or ReadReplyKind.NotFound, Provisional: false } copy) copies.Add(copy);
            else violations.Add($"not whole: node {node} says {answer} of {key}");
        }
        if (copies.Exists(copy => !copy.Set.StateEquals(copies[0].Set)))
            violations.Add($"copies of {key} differ: {string.Join(" | ", copies.Select(copy => copy.Set))}");
        return violations;
    }
}
