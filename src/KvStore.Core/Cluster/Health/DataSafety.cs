using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Health;

/// <summary>
/// Whether the cluster's data is safe, as one node sees it. Every interface shows this one result. A copy is intact if its
/// primary is reachable, and reports nothing against it. Immutable.
/// </summary>
/// <param name="Copies">The counts for each kind of data that the cluster has.</param>
/// <param name="Problems">The reasons, each with its remedy.</param>
internal sealed record DataSafety(IReadOnlyList<CopyCount> Copies, IReadOnlyList<SafetyProblem> Problems)
{
    private const string DiskFull = "disk_full";

    private static readonly (CopyFaults Fault, string Kind, string What, string Remedy)[] Faults =
    [
        (CopyFaults.Unrepairable, "unrepairable", "has damaged data of which no other copy is available",
            "Start the other nodes. If there are none, run kv repair --accept-risk, and then kv restore."),
        (CopyFaults.Diverged, "diverged", "has strong data that differs from the other copies",
            "Start all nodes, and run kv repair. If it persists, run kv replace on the node whose disk was reverted."),
        (CopyFaults.Forked, "forked", "had strong writes that the other nodes have lost",
            "List its former keys with kv dump forks/N in its data directory, and then delete the folder forks."),
        (CopyFaults.Abstaining, "abstaining", "has lost its votes on some strong data",
            "Start all nodes, and run kv repair. If another copy is lost as well, add --accept-risk."),
        (CopyFaults.Damaged, "damaged", "has damaged data", "Run kv repair, and check the disk."),
        (CopyFaults.DiskFull, DiskFull, "has a full disk, and misses writes", "Free space, or add a node with kv join."),
        (CopyFaults.Incomplete, "incomplete", "is catching up with the other copies", "Wait, or run kv repair."),
    ];

    /// <summary>Whether the unreachable members could have acknowledged a write among themselves.</summary>
    public bool HasMissingQuorum { get; init; }

    public SafetyLevel Level =>
        HasMissingQuorum || Copies.Any(count => count.WithoutMajority > 0) ? SafetyLevel.AtRisk
        : Problems.Count > 0 ? SafetyLevel.Degraded
        : SafetyLevel.Safe;

    /// <summary>The level's name in JSON.</summary>
    public string Label => Level switch { SafetyLevel.Safe => "safe", SafetyLevel.Degraded => "degraded", _ => "at_risk" };

    public string Summary =>
        $"The data is {Label.Replace('_', ' ')}. Intact copies: " + string.Join("; ", Copies.Select(one => one.Describe())) + "."
        + FullDisksWarning;

    /// <summary>The counts alone would suggest that the copies on full disks are lost.</summary>
    private string FullDisksWarning => Problems.Count(problem => problem.Kind == DiskFull) switch
    {
        0 => "",
        1 => " One disk is full, so its copies miss new writes and do not count.",
        var count => $" {count} disks are full, so their copies miss new writes and do not count. Writes may be refused.",
    };

    /// <param name="ring">The ring.</param>
    /// <param name="reportOf">Returns a member's report, or null if it is unreachable.</param>
    public static DataSafety Of(Ring ring, Func<NodeId, CopyReport?> reportOf)
    {
        var reports = ring.Members.ToDictionary(member => member.Id, member => reportOf(member.Id));
        var copies = ring.Buckets.Definitions.Select(bucket => (bucket.IsStrong, Copies: ring.CopiesOf(bucket))).Distinct()
            .OrderBy(kind => kind.IsStrong).ThenByDescending(kind => kind.Copies)
            .Select(kind => Count(ring, kind.IsStrong, kind.Copies, reports));
        var down = ring.Members.Select(member => member.Id).Where(node => reports[node] is null).ToHashSet();
        var quorum = MissingQuorum.Find(ring, down.Contains, [.. down.Where(node => !ring.IsLost(node))]);
        var problems = ring.Members.SelectMany(member => reports[member.Id] is { } report
            ? Faults.Where(one => report.Faults.HasFlag(one.Fault))
                .Select(one => new SafetyProblem(one.Kind, member.Id, one.What, one.Remedy))
            : [new SafetyProblem("unreachable", member.Id, "is unreachable", RemedyOfLoss(ring, member.Id, down, quorum))]);
        return new DataSafety([.. copies], [.. problems]) { HasMissingQuorum = quorum is not null };
    }

    private static CopyCount Count(Ring ring, bool isStrong, int copies, Dictionary<NodeId, CopyReport?> reports)
    {
        var counts = (
            from partition in ring.Partitions
            let primaries = ring.PreferenceList(partition, copies).Primaries
            let intact = primaries.Count(node => reports[node] is { } report && IsIntact(report, partition))
            select (Wanted: primaries.Length, Intact: intact)).ToList();
        return new CopyCount(
            isStrong, counts.Min(one => one.Wanted), counts.Min(one => one.Intact), counts.Count(one => one.Intact < one.Wanted),
            counts.Count(one => one.Intact <= one.Wanted / 2));

        bool IsIntact(CopyReport report, PartitionId partition) =>
            !report.Faults.HasFlag(CopyFaults.DiskFull) && !CopyReport.Has(isStrong ? report.Logs : report.Keys, partition);
    }

    private static string RemedyOfLoss(Ring ring, NodeId node, HashSet<NodeId> down, MissingQuorum? quorum) =>
        ring.IsLost(node) ? "Its copies are being rebuilt: see kv transfers."
        : ring.Voters().Count(voter => !down.Contains(voter)) < ring.Majority
            ? "If it is running, check the network. Otherwise start it. "
                + "If the unreachable nodes are lost, stop the others and run kv recover."
        : "If it is running, check the network. Otherwise start it, unless its log says that its data is unusable. "
            + $"In that case, or if it is lost, run kv {(ring.IsChanging ? "remove" : "replace")} {node.Short()}."
            + (quorum is null ? "" : $" That needs --accept-risk, because {quorum.Description}.");
}

/// <summary>The values are those of the metric.</summary>
internal enum SafetyLevel
{
    Safe = 0,

    /// <summary>A node has a problem, but most copies of every partition are intact.</summary>
    Degraded = 1,
    AtRisk = 2,
}

/// <summary>The copies of the logs, or of the quorum buckets with one N.</summary>
/// <param name="IsStrong">Whether they are those of the logs.</param>
/// <param name="Wanted">The number of a partition's primaries.</param>
/// <param name="Intact">The number of intact copies of the partition that has the fewest.</param>
/// <param name="Degraded">The number of partitions with a copy that is not intact.</param>
/// <param name="WithoutMajority">The number of partitions of which at most half of the copies are intact.</param>
internal sealed record CopyCount(bool IsStrong, int Wanted, int Intact, int Degraded, int WithoutMajority)
{
    public string Describe() => $"{Intact} of {Wanted} for {(IsStrong ? "strong keys, tables and journals" : "keys")}"
        + (Degraded == 0 ? "" : $" ({Degraded} {(Degraded == 1 ? "partition" : "partitions")} affected)");
}

/// <param name="Kind">One word for scripts.</param>
/// <param name="Node">The affected member.</param>
/// <param name="What">A phrase that follows the node's name.</param>
/// <param name="Remedy">Sentences that name the command to run.</param>
internal sealed record SafetyProblem(string Kind, NodeId Node, string What, string Remedy);
