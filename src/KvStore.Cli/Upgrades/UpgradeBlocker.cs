namespace KvStore.Cli.Upgrades;

/// <summary>A reason not to stop a node now.</summary>
/// <param name="Kind">A one-word identifier for scripts.</param>
/// <param name="Message">A description of the problem, with advice.</param>
internal sealed record UpgradeBlocker(string Kind, string Message)
{
    /// <summary>Whether --accept-risk overrides it, because waiting would not resolve it.</summary>
    public bool IsRisk { get; init; }

    public static IEnumerable<UpgradeBlocker> AllOf(ClusterFacts cluster) =>
        cluster.Members.SelectMany(OfMember)
            .Concat(OfVerdicts(cluster)).Concat(OfRing(cluster)).Concat(OfBuckets(cluster));

    /// <summary>
    /// The check must not pass while any node says that the data is not safe. This adds what the affected member has not
    /// reported, because it was not asked, or does not know yet that it has missed writes.
    /// </summary>
    private static IEnumerable<UpgradeBlocker> OfVerdicts(ClusterFacts cluster)
    {
        var verdicts = cluster.Members.Select(member => member.Reported).OfType<NodeFacts>();
        var problems = verdicts.SelectMany(node => node.ProblemsOfOthers.Where(problem => !node.Misses.Contains(problem.Node)));
        foreach (var problem in problems.DistinctBy(problem => (problem.Kind, problem.Node)))
        {
            var affected = cluster.Members.FirstOrDefault(member => member.Name == problem.Node);
            var isSelfReported = affected?.Reported?.Problems.Any(own => own.Kind == problem.Kind) == true;
            if (isSelfReported || affected?.Silence is not null) continue;
            var kind = problem.IsDamage ? "damage" : problem.Kind;
            yield return new(kind, problem.Describe(problem.Node)) { IsRisk = problem.IsDamage };
        }
    }

    private static IEnumerable<UpgradeBlocker> OfMember(MemberFacts member)
    {
        var node = $"node {member.Name}";
        var kv = Installation.Kv;
        if (member.Silence is { } silence) yield return new("down", $"{node} {silence}");
        if (member.Reported is not { } reported) yield break;
        if (!reported.IsReady)
            yield return new("unheard", $"{node} cannot send messages to the other nodes. Wait, or read its log.");
        if (reported.Misses.Count > 0)
            yield return new(
                "unreachable",
                $"{node} does not reach {string.Join(", ", reported.Misses)}. If all of them run, wait, or check the network.");
        if (reported.Transfers > 0)
            yield return new(
                "transfers", $"{node} sends or receives partitions ({reported.Transfers}). Wait: {kv} transfers shows them.");
        if (reported.IncompletePartitions > 0)
            yield return new(
                "incomplete",
                $"{node} has partitions that may lack keys ({reported.IncompletePartitions}). "
                + "Wait until the others have filled them.");
        else if (reported.Problems.FirstOrDefault(problem => problem.Kind == "incomplete") is { } behind)
            yield return new("incomplete", behind.Describe(member.Name));
        if (reported.Hints > 0)
            yield return new("hints", $"{node} holds hints for other nodes ({reported.Hints}). Wait until they are delivered.");
        if (reported.IsDiskFull) yield return new("disk_full", $"the disk of {node} is full. Make room on it.");
        var damage = reported.Problems.Where(problem => problem.IsDamage).ToList();
        foreach (var problem in damage) yield return new("damage", problem.Describe(member.Name)) { IsRisk = true };
        if (reported.IsDamaged && damage.Count == 0)
            yield return new("damage", $"{node} has read damaged data. Run {kv} repair and check its disk, or replace the node.")
            {
                IsRisk = true,
            };
    }

    private static IEnumerable<UpgradeBlocker> OfRing(ClusterFacts cluster)
    {
        var nodes = cluster.Members.Select(member => member.Reported).OfType<NodeFacts>().ToList();
        if (nodes.Exists(node => node.IsRingChanging))
            yield return new("ring", $"the ring is changing. Wait: {Installation.Kv} transfers --watch.");
        else if (nodes.DistinctBy(node => node.Epoch).Count() > 1)
            yield return new("ring", "not all nodes have the newest ring. Wait.");
        // The next release does not start on data that is half converted.
        if (nodes.Exists(node => node.IsMigrating))
            yield return new("ring", "strong keys are being migrated to the partition logs. Wait.");
        if (cluster.Sites == 2)
            yield return new(
                "sites",
                "a write needs both sites, so some fail while a node is stopped. "
                + $"Add a third site, or run {Installation.Kv} sites --off until the upgrade is done.")
            {
                IsRisk = true,
            };
        if (cluster.IsRising)
            yield return new("level", "all nodes support a higher cluster version, and it is about to be raised. Wait.");
    }

    private static IEnumerable<UpgradeBlocker> OfBuckets(ClusterFacts cluster) =>
        from bucket in cluster.Buckets
        where !bucket.SparesOneOf(cluster.Members.Count)
        let copies = Math.Min(bucket.Quorum.N, cluster.Members.Count)
        let remedy = copies < bucket.Quorum.N ? "Add a node"
            : bucket.IsStrong || copies == 1 ? "Move its keys to a bucket with 3 copies"
            : $"Lower its quorums with {Installation.Kv} bucket change"
        select new UpgradeBlocker(
            "quorum",
            $"bucket {bucket.Name} needs every copy of a key ({copies}), so requests fail while a node is stopped. {remedy}.")
        {
            IsRisk = true,
        };
}
