using Akka.Actor;
using Akka.Configuration;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.Settings;
using KvStore.Storage;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Recovers a ring that has permanently lost its majority. An operator's decision replaces the vote, and is written to the data
/// of one stopped survivor. The other survivors learn the new generation from it like any newer ring; nodes that are not in it
/// are excluded. Holds the data directory's lock, so it cannot be used on a running node.
/// </summary>
internal sealed class RingRecovery : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly ActorSystem _system;
    private readonly DataSet _data;
    private readonly IActorRef _journal;

    private RingRecovery(ActorSystem system, DataSet data, IActorRef journal, Ring ring)
    {
        _system = system;
        _data = data;
        _journal = journal;
        Ring = ring;
    }

    /// <summary>The node that the data belongs to.</summary>
    public NodeId Node => _data.Identity.Node;

    /// <summary>The newest ring that the node knows.</summary>
    public Ring Ring { get; }

    /// <summary>Opens a stopped node's data.</summary>
    /// <exception cref="DataSetException">The data is missing, belongs to another node, or has no ring.</exception>
    /// <exception cref="StorageException">The data is in use or damaged.</exception>
    public static async Task<RingRecovery> Open(Config config, NodeSettings settings, NodeStartup startup)
    {
        var directory = settings.Storage.Directory;
        if (!Directory.Exists(directory) || !Directory.EnumerateFiles(directory, "MANIFEST*").Any())
            throw new DataSetException($"{directory} does not exist, or has no node's data. Nothing was changed.");
        // No remoting and no cluster: other nodes must not see this node before it is started.
        var system = ActorSystem.Create(
            settings.Cluster.Name, ConfigurationFactory.ParseString("akka.actor.provider = local").WithFallback(config));
        try
        {
            var data = NodeDisk.Get(system).Open(settings, startup, mayBeEmpty: false);
            var journal = system.ActorOf(RingRecoveryActor.Props(), "recovery");
            var found = await journal.Ask<RingRecoveryActor.Found>(RingRecoveryActor.GetRing.Instance, Timeout);
            if (found.Ring is not { } ring)
                throw new DataSetException(
                    $"{directory} has no ring: its node was never a member of a cluster. Nothing was changed.");
            if (ring.Level > ClusterVersion.Highest)
                throw new DataSetException(
                    $"{directory} has a ring of cluster version {ring.Level}, and this release of KvStore supports version "
                    + $"{ClusterVersion.Highest} at most. Nothing was changed. Recover it with the release that its node ran.");
            return new RingRecovery(system, data, journal, ring);
        }
        catch
        {
            await system.Terminate();
            throw;
        }
    }

    /// <summary>Returns the reason that recovery without the lost nodes is refused, or null if it is allowed.</summary>
    public string? Refusal(IReadOnlySet<NodeId> lost, bool acceptsRisk) => Refusal(Ring, Node, lost, acceptsRisk);

    internal static string? Refusal(Ring ring, NodeId self, IReadOnlySet<NodeId> lost, bool acceptsRisk = false)
    {
        var rest = ring.Members.Count(member => !lost.Contains(member.Id));
        if (lost.Count == 0) return "No lost node was given.";
        if (lost.FirstOrDefault(node => !ring.Contains(node)) is { IsNone: false } stranger)
            return $"{stranger} is not a member of the ring.";
        if (lost.Contains(self)) return "This node itself was given as lost. Run kv recover on a surviving node.";
        if (!ring.Contains(self)) return "This node is not a member of its ring any more.";
        if (!DisasterRecovery.IsNeeded(ring, lost))
            return $"{rest} of {ring.Members.Length} members are left, which is a majority. Use kv remove or kv replace instead.";
        if (acceptsRisk || DisasterRecovery.KeepsStrongKeys(ring, DisasterRecovery.Recover(ring, lost))) return null;
        var strong = ring.Buckets.Definitions.FirstOrDefault(bucket => bucket.IsStrong);
        return strong is null
            ? null
            : $"Bucket '{strong.Name}' is strong, and the remaining nodes may lack the latest values of its keys. "
                + "Add --accept-risk to continue with what they have. "
                + "You can bring a lost node back, or run kv backup on the others and restore it into a new cluster. "
                + "Do not wipe them: see \"Back up the survivors\" in docs/operations/disaster-recovery.md.";
    }

    /// <summary>Returns the ring that recovery would produce.</summary>
    public Ring After(IReadOnlySet<NodeId> lost, bool acceptsRisk) => DisasterRecovery.After(Ring, lost, acceptsRisk);

    /// <summary>Persists the recovered ring. It is durable on return, and takes effect at the node's next start.</summary>
    /// <exception cref="StorageException">The ring was not written.</exception>
    public async Task<Ring> Begin(Ring recovered) =>
        (await _journal.Ask<RingRecoveryActor.Found>(new RingRecoveryActor.Begin(recovered), Timeout)).Ring!;

    /// <summary>Lets the node start although its directory has gone back in time. Durable on return.</summary>
    public void Readmit() => _data.Readmit(requiredRewinds: Ring.Rewinds.Count + 1);

    /// <summary>
    /// Closes the data. If the node had stopped cleanly, the marker is restored so that the next start needs no scan.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        await _journal.GracefulStop(Timeout);
        if (_data.IsUnbroken) _data.MarkCleanStop();
        await _system.Terminate();
    }
}
