using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Health;

/// <summary>
/// Whether the cluster's data is safe, as one node sees it. Every interface shows this one result. A copy is intact if its
/// primary is reachable and reports nothing against it, and if no member has writes that the primary may have missed. Immutable.
/// </summary>
/// <param name="Copies">The counts for each kind of data that the cluster has.</param>
/// <param name="Problems">The reasons, each with its remedy.</param>
internal sealed record DataSafety(IReadOnlyList<CopyCount> Copies, IReadOnlyList<SafetyProblem> Problems)
{
    public const string Unreachable = "unreachable";

    private const string DiskFull = "disk_full", Incomplete = "incomplete";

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
        (CopyFaults.Incomplete, Incomplete, "is catching up with the other copies", "Wait, or run kv repair."),
    ];

    /// <summary>The members whose disks are full.</summary>
    public IEnumerable<NodeId> FullNodes => Problems.Where(problem => problem.Kind == DiskFull).Select(problem => problem.Node);

    /// <summary>Whether the unreachable members could have acknowledged a write among themselves.</summary>
    public bool HasMissingQuorum { get; init; }

    public SafetyLevel Level =>
        HasMissingQuorum || Copies.Any(count => count.AtRisk > 0) ? SafetyLevel.AtRisk
        : Problems.Count > 0 ? SafetyLevel.Degraded
        : SafetyLevel.Safe;

    /// <summary>The level's name in JSON.</summary>
    public string Label => Level switch { SafetyLevel.Safe => "safe", SafetyLevel.Degraded => "degraded", _ => "at_risk" };

    public string Summary =>
        $"The data is {Label.Replace('_', ' ')}. Intact copies: " + string.Join("; ", Copies.Select(one => one.Describe())) + "."
        + FullDisksWarning + (Problems.Any(problem => problem.IsLag) ? " Copies that are catching up do not count." : "");

    /// <summary>The counts alone would suggest that the copies on full disks are lost.</summary>
    private string FullDisksWarning => Problems.Count(problem => problem.Kind == DiskFull) switch
    {
        0 => "",
        1 => " One disk is full, so its copies miss new writes and do not count.",
        var count => $" {count} disks are full, so their copies miss new writes and do not count. Writes may be refused.",
    };

    /// <param name="ring">The ring.</param>
    /// <param name="descriptionOf">Returns a member's description, or null if it is unreachable.</param>
    public static DataSafety Of(Ring ring, Func<NodeId, NodeDescription?> descriptionOf)
    {
        var members = new MemberCopies(ring, descriptionOf);
        var copies = ring.Buckets.Definitions.Select(bucket => (bucket.IsStrong, Copies: ring.CopiesOf(bucket))).Distinct()
            .OrderBy(kind => kind.IsStrong).ThenByDescending(kind => kind.Copies)
            .Select(kind => Count(ring, kind.IsStrong, kind.Copies, members));
        var down = ring.Members.Select(member => member.Id).Where(node => members.ReportOf(node) is null).ToHashSet();
        var quorum = MissingQuorum.Find(ring, down.Contains, [.. down.Where(node => !ring.IsLost(node))]);
        var problems = ring.Members.SelectMany(member => members.ReportOf(member.Id) is { } report
            ? ProblemsOf(member.Id, report.Faults, members)
            : [new SafetyProblem(Unreachable, member.Id, "is unreachable", RemedyOfLoss(ring, member.Id, down, quorum))]);
        return new DataSafety([.. copies], [.. problems]) { HasMissingQuorum = quorum is not null };
    }

    /// <summary>
    /// Like <see cref="Of"/>, for the decision to rebuild a member's copies from the others. A full disk can still be read. No
    /// copy counts as catching up while there is one, because hints and exchanges cannot finish then.
    /// </summary>
    public static DataSafety OfSources(Ring ring, Func<NodeId, NodeDescription?> descriptionOf)
    {
        var hasFullDisk = ring.Members.Select(member => descriptionOf(member.Id)).OfType<NodeDescription>()
            .Any(description => description.Copies.Faults.HasFlag(CopyFaults.DiskFull));
        return hasFullDisk ? Of(ring, node => AsSource(descriptionOf(node))) : Of(ring, descriptionOf);

        static NodeDescription? AsSource(NodeDescription? description) => description is { Copies: var copies }
            ? new NodeDescription { Copies = copies with { Faults = copies.Faults & ~CopyFaults.DiskFull } }
            : null;
    }

    private static CopyCount Count(Ring ring, bool isStrong, int copies, MemberCopies members)
    {
        var counts = (
            from partition in ring.Partitions
            let primaries = ring.PreferenceList(partition, copies).Primaries
            let sound = primaries.Where(node => members.IsSound(node, partition, isStrong)).ToList()
            let intact = sound.Count(node => isStrong || !members.IsCatchingUp(node, partition))
            // While all copies are sound, each write is still on the quorum that has acknowledged it.
            let isAtRisk = sound.Count < primaries.Length && intact <= primaries.Length / 2
            select (Wanted: primaries.Length, Intact: intact, IsAtRisk: isAtRisk)).ToList();
        return new CopyCount(
            isStrong, counts.Min(one => one.Wanted), counts.Min(one => one.Intact), counts.Count(one => one.Intact < one.Wanted),
            counts.Count(one => one.IsAtRisk));
    }

    private static IEnumerable<SafetyProblem> ProblemsOf(NodeId node, CopyFaults faults, MemberCopies members)
    {
        foreach (var (_, kind, what, remedy) in Faults.Where(one => faults.HasFlag(one.Fault)))
            yield return new SafetyProblem(kind, node, what, remedy);

        // These faults already say that the node lacks writes.
        if ((faults & (CopyFaults.Incomplete | CopyFaults.DiskFull)) != CopyFaults.None) yield break;
        if (members.DescribeLag(node) is { } lag)
            yield return new SafetyProblem(Incomplete, node, lag, "Wait. See kv hints, or run kv repair.") { IsLag = true };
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
/// <param name="AtRisk">The number of partitions that have lost a copy, and of which at most half are intact.</param>
internal sealed record CopyCount(bool IsStrong, int Wanted, int Intact, int Degraded, int AtRisk)
{
    public string Describe() => $"{Intact} of {Wanted} for {(IsStrong ? "strong keys, tables and journals" : "keys")}"
        + (Degraded == 0 ? "" : $" ({Degraded} {(Degraded == 1 ? "partition" : "partitions")} affected)");
}

/// <param name="Kind">One word for scripts.</param>
/// <param name="Node">The affected member.</param>
/// <param name="What">A phrase that follows the node's name.</param>
/// <param name="Remedy">Sentences that name the command to run.</param>
internal sealed record SafetyProblem(string Kind, NodeId Node, string What, string Remedy)
{
    /// <summary>Whether the node has lost nothing, and only waits for hints or exchanges.</summary>
    public bool IsLag { get; init; }
}
