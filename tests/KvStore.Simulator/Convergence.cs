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
        for (var node = 0; node < cluster.Count; node++) cluster.Node(node)!.AntiEntropy.Tell(AntiEntropyActor.Repair.Instance);
        for (var node = 0; node < cluster.Count; node++)
            if (await Settled(world, cluster, node) is { } unsettled) violations.Add(unsettled);
        foreach (var key in keys) violations.AddRange(await Alike(world, cluster, key));
        return violations;
    }

    /// <summary>
    /// Waits until the primaries of a key agree. They reap a deleted key one after another, long after all other activity has
    /// ended, and may differ only during that time.
    /// </summary>
    private static async Task<IReadOnlyList<string>> Alike(World world, SimulatedCluster cluster, BucketKey key)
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
        var (until, again) = (world.Now + MaxWait, world.Now + CompareAgain);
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
        var ring = cluster.Node(0)!.Ring;
        var list = ring.PreferenceList(key, 3);
        var copies = new List<ReadReply>();
        for (var node = 0; node < cluster.Count; node++)
        {
            if (!list.IsPrimary(cluster.Node(node)!.Settings.Id)) continue;
            var answer = await cluster.Replicas(node).Ask<IWireMessage>(
                new ReplicaProtocol.ReadReplica(ring.Epoch, list.Partition, key, Budget), Timeout.InfiniteTimeSpan);
            if (answer is ReplicaProtocol.ReplicaRead
                {
                    Answer: { Kind: ReadReplyKind.Found or ReadReplyKind.NotFound, Provisional: false } copy,
                })
                copies.Add(copy);
            else violations.Add($"not whole: node {node} says {answer} of {key}");
        }
        if (copies.Exists(copy => !copy.Set.StateEquals(copies[0].Set)))
            violations.Add($"copies of {key} differ: {string.Join(" | ", copies.Select(copy => copy.Set))}");
        return violations;
    }
}
