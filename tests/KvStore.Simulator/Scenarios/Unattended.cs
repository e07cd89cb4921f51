using KvStore.Core.Coordination;
using KvStore.Core.Health;
using KvStore.Node;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Scenarios;

/// <summary>Starts identical nodes as an orchestrator does, and waits for the cluster to look after them.</summary>
internal sealed class Unattended(World world, SimulatedCluster cluster)
{
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(3);

    private IEnumerable<KvNode> Running =>
        Enumerable.Range(0, cluster.Count).Where(node => cluster.Ring(node) is not null).Select(node => cluster.Node(node)!);

    /// <summary>The settings of a node that chooses its own id.</summary>
    public string WithoutId => "kv-store.node.id = \"\"\nkv-store.cluster.members = []\nkv-store.cluster.seeds = ["
        + string.Join(", ", Enumerable.Range(0, cluster.Count).Take(3).Select(node => $"\"{cluster.Address(node)}\"")) + "]";

    public int Add() => cluster.Add(WithoutId);

    public void Start(int node)
    {
        cluster.Set(node, WithoutId);
        _ = cluster.TryStart(node, init: false);
    }

    public void Wipe(int node, CrashKind kind = CrashKind.Reset)
    {
        cluster.Crash(node, kind);
        cluster.Wipe(node);
        Start(node);
    }

    /// <summary>Starts a node whose data the cluster no longer accepts, and starts it again when it has noticed that.</summary>
    public async Task StartTwice(int node)
    {
        Start(node);
        await UntilExited(node);
        Start(node);
    }

    public async Task UntilExited(int node)
    {
        await Until($"n{node + 1} to exit", () => cluster.System(node).WhenTerminated.IsCompleted);
        cluster.Crash(node, CrashKind.Reset);
    }

    public Task UntilSafe(int members) => Until($"{members} members with intact copies", () =>
        Running.Count() == members && Running.All(node => node.Ring is { IsAutomatic: true, IsChanging: false } ring
            && ring.Members.Select(member => member.Id).SequenceEqual(Running.Select(one => one.Settings.Id).Order())
            && node.Safety.Level == SafetyLevel.Safe));

    /// <summary>Also checks that the quorums never shrink meanwhile.</summary>
    public async Task Until(string what, Func<bool> isDone)
    {
        for (var until = world.Now + Longest; !isDone(); await world.Delay(TimeSpan.FromMilliseconds(200)))
        {
            if (Running.Any(node => node.Ring.InForce(Quorum.Default).N < Quorum.Default.N))
                throw world.Failed($"a ring has too few copies: {cluster.Waits}");
            if (world.Now > until)
                throw world.Failed(
                    $"waited in vain for {what}: {string.Join(' ', Running.First().MembershipWaits)} "
                    + $"{string.Join(' ', Running.First().Safety.Problems)} {cluster.Waits}");
        }
    }
}
