using KvStore.Simulator.Combined.Faults;
using KvStore.Simulator.Combined.Features;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Combined;

/// <summary>
/// The cluster, the features and the faults of one seed. A seed leaves most of them out, because one can mask another, and the
/// few that remain meet more often (Groce et al., Swarm Testing, 2012).
/// </summary>
/// <param name="Nodes">The number of founding nodes.</param>
/// <param name="HasSites">Whether the nodes are spread over three sites.</param>
/// <param name="IsAutomatic">Whether membership is automatic.</param>
/// <param name="Features">The workloads, which run concurrently.</param>
/// <param name="Faults">The kinds of faults, which may overlap.</param>
internal sealed record Mix(int Nodes, bool HasSites, bool IsAutomatic, Feature[] Features, FaultKind[] Faults)
{
    public const string Sites = "sites", AutomaticMembership = "automatic membership";

    private static readonly int[] NodeCounts = [3, 3, 3, 4, 4, 5, 5, 6, 7];

    /// <summary>Whether the cluster can have more nodes than a key has primaries.</summary>
    public bool HasFallbacks => Nodes > 3 || Faults.Contains(FaultKind.RingChange) || Faults.Contains(FaultKind.LostDisk);

    /// <summary>Whether a disk may stay full through a ring change.</summary>
    public bool ChangesRingOnFullDisk => Faults.Contains(FaultKind.FullDisk) && Faults.Contains(FaultKind.RingChange);

    /// <summary>
    /// The writes that are in flight when a disk fills can use up the smaller reserve, so that its node must wait for space. The
    /// larger one also has room for the fences of a ring change.
    /// </summary>
    public int ReserveBytes => ChangesRingOnFullDisk ? 1 << 20 : 128 << 10;

    /// <summary>The features of the cluster as a whole, which every request uses.</summary>
    public IEnumerable<string> ClusterFeatures
    {
        get
        {
            if (HasSites) yield return Sites;
            if (IsAutomatic) yield return AutomaticMembership;
        }
    }

    public static Mix Of(ulong seed) => Draw(new SimulationRandom(seed).Fork("mix"));

    public static Mix Draw(SimulationRandom random)
    {
        var mix = new Mix(
            NodeCounts[random.Next(NodeCounts.Length)], HasSites: random.Chance(0.2), IsAutomatic: random.Chance(0.25),
            DrawFeatures(random), Some(Enum.GetValues<FaultKind>(), 2 + random.Next(4), random));
        return mix with { Features = [.. mix.Features, .. Some(Feature.Feeds, 1, random)] };
    }

    public override string ToString() =>
        $"{Nodes} nodes; {string.Join(", ", ClusterFeatures.Concat(Features.Select(feature => feature.Name)))}; "
        + string.Join(", ", Faults);

    /// <summary>Favors the default bucket, which most users have.</summary>
    private static Feature[] DrawFeatures(SimulationRandom random)
    {
        var drawn = Some(Feature.All, 2 + random.Next(3), random);
        return random.Chance(0.3) ? [.. drawn.Skip(1).Union([Feature.DefaultBucket])] : drawn;
    }

    private static T[] Some<T>(IEnumerable<T> all, int count, SimulationRandom random) =>
        [.. all.OrderBy(_ => random.NextUInt64()).Take(count)];
}
