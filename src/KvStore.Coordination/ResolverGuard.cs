using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using KvStore.Client;

namespace KvStore.Coordination;

/// <summary>
/// Keeps the split-brain resolver's lease out of the cluster that it arbitrates. There, a network partition would give the lease
/// to whichever side has a majority of that one key's replicas, even a small one, and the loss of two nodes would down all
/// others.
/// </summary>
internal sealed class ResolverGuard
{
    private const string Section = "akka.cluster.split-brain-resolver";

    private const string Refusal =
        "The split-brain resolver's lease must not be stored in the cluster that it arbitrates. Nothing was acquired. "
        + "Give the lease the contact-points of a separate KvStore cluster, or use the strategy keep-majority.";

    /// <summary>Null for any other lease.</summary>
    private readonly ActorSystem? _system;

    /// <exception cref="ConfigurationException">The resolver's lease would use the system's own node.</exception>
    public ResolverGuard(ActorSystem system, string leaseName, bool hasContactPoints)
    {
        var config = system.Settings.Config;
        var name = config.GetString($"{Section}.lease-majority.lease-name") is { } given && !string.IsNullOrWhiteSpace(given)
            ? given.Trim()
            : $"{system.Name}-akka-sbr";
        if (!system.Settings.HasCluster || config.GetString($"{Section}.active-strategy") != "lease-majority"
            || name != leaseName)
            return;
        _system = hasContactPoints ? system : throw new ConfigurationException(Refusal);
    }

    public bool IsResolvers => _system is not null;

    /// <exception cref="ConfigurationException">A node of the store is a member of the actor system's cluster.</exception>
    public async Task Check(KvClient client)
    {
        if (_system is null) return;

        // A fresh ring brings the nodes' time. After a suspension of this machine, the lease would otherwise expire too early.
        var ring = await client.RequireRing(isFresh: true, CancellationToken.None);
        var cluster = Cluster.Get(_system);
        var members = cluster.State.Members.Select(member => member.Address).Append(cluster.SelfAddress)
            .Select(address => $"{address.Host}:{address.Port}");
        if (ring.Members.Select(node => node.Address).Intersect(members).Any()) throw new ConfigurationException(Refusal);
    }
}
