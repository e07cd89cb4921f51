using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Health;

/// <summary>
/// Decides whether a node that has started does its share, so that an orchestrator may stop the next one. Immutable.
/// <para>Invariants: (1) a member waits for a copy only while all its other copies are intact, so members never wait for each
/// other's data; (2) it does not wait for a damaged copy.</para>
/// </summary>
/// <param name="Ring">The current ring.</param>
/// <param name="Self">This node.</param>
/// <param name="ReportOf">Returns the report of a member, which may be this node, or null if it is unreachable.</param>
internal sealed record StartupCheck(Ring Ring, NodeId Self, Func<NodeId, CopyReport?> ReportOf)
{
    /// <summary>Begins every reason. Such a node already serves the requests for which it has a quorum.</summary>
    public const string Starting = "This node is starting: ";

    public const string Connecting = Starting + "it is connecting to the other nodes. No action is needed.";

    public const string Alone = Starting + "it reaches too few of the other nodes. Start them, or check the network.";

    public const string Joining = Starting + "it is receiving its partitions. Stop no other node. See kv transfers.";

    public const string CatchingUp = Starting + "it is catching up with the other copies. Stop no other node. See kv status.";

    /// <summary>The time after which a node with a majority no longer waits for the remaining members.</summary>
    public static readonly TimeSpan MaxWaitForAll = TimeSpan.FromSeconds(30);

    /// <summary>Whether the first attempt to connect to some member has not ended.</summary>
    public bool IsConnecting { get; init; }

    /// <summary>Whether the node admits no client until a majority has confirmed its accounts.</summary>
    public bool AwaitsAccounts { get; init; }

    /// <summary>Whether the other nodes are started even while this one is not ready, so that it can wait for them.</summary>
    public bool WaitsForPeers { get; init; }

    public TimeSpan Uptime { get; init; }

    public Func<PartitionId, bool> IsDamaged { get; init; } = static _ => false;

    /// <summary>Returns what the node waits for, or null.</summary>
    public string? Reason()
    {
        var reports = Ring.Members.ToDictionary(member => member.Id, member => ReportOf(member.Id));
        var hasMajority = Ring.Voters().Count(voter => reports[voter] is not null) >= Ring.Majority;
        var missesMember = reports.Any(member => member.Value is null && !Ring.IsLost(member.Key));
        if (IsConnecting || (hasMajority && AwaitsAccounts)) return Connecting;
        if (WaitsForPeers && (!hasMajority || (missesMember && Uptime < MaxWaitForAll))) return Alone;
        if (Ring.Member(Self)?.Status == RingMemberStatus.Joining) return Joining;
        if (reports.GetValueOrDefault(Self) is not { } own || own.Faults.HasFlag(CopyFaults.DiskFull)) return null;
        return Ring.Partitions.Any(one => !IsIntact(Self, one) && !IsDamaged(one) && IsServedByOthers(one)) ? CatchingUp : null;

        bool IsIntact(NodeId node, PartitionId partition) =>
            reports[node] is { } report && !CopyReport.Has(report.Keys | report.Logs, partition);

        bool IsServedByOthers(PartitionId partition) =>
            Ring.PreferenceList(partition, Ring.Replicas).Primaries is { Length: > 1 } primaries
            && primaries.All(node => node == Self || IsIntact(node, partition));
    }
}
