namespace KvStore.Cli.Upgrades;

/// <summary>Decides whether a node can be stopped, how far an upgrade has progressed, and what the next step is. Pure.</summary>
internal sealed class UpgradeVerdict
{
    private const string Hold = "kv-store.node.max-cluster-version";

    private readonly (Version Release, int Level) _newest;

    /// <param name="cluster">The state that the nodes reported.</param>
    /// <param name="own">The release of this command. Nodes on an earlier release still need the upgrade.</param>
    /// <param name="acceptsRisk">Whether blockers that waiting would not resolve become warnings.</param>
    public UpgradeVerdict(ClusterFacts cluster, (Version Release, int Level) own, bool acceptsRisk)
    {
        Cluster = cluster;
        var accepted = UpgradeBlocker.AllOf(cluster).ToLookup(obstacle => acceptsRisk && obstacle.IsRisk);
        Obstacles = [.. accepted[false]];
        Warnings = [.. accepted[true].Select(obstacle => obstacle.Message), .. Unchecked()];
        _newest = cluster.Members.Select(member => member.Reported).OfType<NodeFacts>()
            .Select(node => (node.Release, node.ReleaseClusterVersion)).Append(own).Max();
    }

    public ClusterFacts Cluster { get; }

    public IReadOnlyList<UpgradeBlocker> Obstacles { get; }

    public IReadOnlyList<string> Warnings { get; }

    public bool IsReady => Obstacles.Count == 0;

    /// <summary>Whether the cluster version stays below the newest release's, or a node still runs an earlier release.</summary>
    public bool CanRollBack => !Cluster.IsRising && (Cluster.Level < _newest.Level || Cluster.Members.Any(IsBehind));

    public string Rollback =>
        CanRollBack ? $"open. A node can go back to a release that supports cluster version {Cluster.Level}."
        : Cluster.IsRising ? "closing now."
        : $"closed for releases that do not support cluster version {Cluster.Level}.";

    public string Next
    {
        get
        {
            if (!IsReady)
                return "stop no node. Check again when this is "
                    + $"fixed{(Obstacles.All(obstacle => obstacle.IsRisk) ? ", or add --accept-risk" : "")}.";
            if (Cluster.Members.Any(member => member.Reported is null))
                return "check the other nodes too. If all are ready, stop one node.";
            if (Cluster.Members.FirstOrDefault(IsBehind) is { } next)
            {
                var isLast = _newest.Level > Cluster.Level
                    && Cluster.Members.All(other => other == next || other.HighestClusterVersion > Cluster.Level);
                return $"stop node {next.Name}, update it, start it, and check again."
                    + (isLast ? $" This ends rollback, unless you start it with {Hold} = {Cluster.Level}." : "");
            }
            return Cluster.Members.FirstOrDefault(member => member.IsHeld) is { } held
                ? $"to finish, restart node {held.Name} without {Hold}, and check again. "
                    + "Rollback ends when no node is held."
                : $"nothing. All nodes run release {_newest.Release}. To go to a later one, begin with any node.";
        }
    }

    public bool IsBehind(MemberFacts member) =>
        member.Reported is { } reported && (reported.Release, reported.ReleaseClusterVersion).CompareTo(_newest) < 0;

    private IEnumerable<string> Unchecked()
    {
        if (Cluster.HidesBuckets)
            yield return "only the quorums of this account's buckets were checked. Use an account that may read all buckets.";
    }
}
