using System.Text.Json.Serialization;
using KvStore.Http.Contracts.Membership;

namespace KvStore.Http.Contracts.Nodes;

/// <summary>The response to <c>GET /v1/status</c>.</summary>
internal sealed record NodeStatus : ApiResponse
{
    public required string NodeId { get; init; }

    public required string Cluster { get; init; }

    public required string Address { get; init; }

    public required string? PublicAddress { get; init; }

    public required string? Directory { get; init; }

    public required string Runtime { get; init; }

    public required string Version { get; init; }

    public required bool Ready { get; init; }

    public required string? Fault { get; init; }

    public required string RingEpoch { get; init; }

    /// <summary>The cluster version.</summary>
    public required int Level { get; init; }

    /// <summary>The highest cluster version that the node's release supports.</summary>
    public required int CanDo { get; init; }

    /// <summary>Whether strong keys are moving to the partition logs. Only release 0.5.0 sends it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Migrating { get; init; }

    public required string Membership { get; init; }

    public required IReadOnlyList<Wait> Waits { get; init; }

    public required IReadOnlyList<SiteSummary>? Sites { get; init; }

    public required IReadOnlyList<string>? SiteWarnings { get; init; }

    public required int Partitions { get; init; }

    public required int Incomplete { get; init; }

    public required long Start { get; init; }

    public required long Keys { get; init; }

    public required long Items { get; init; }

    public required long? Events { get; init; }

    public required long? Snapshots { get; init; }

    public required long Bytes { get; init; }

    public required string Sync { get; init; }

    public required int MaxValue { get; init; }

    public required QuorumSizes Quorum { get; init; }

    public required QuorumSizes QuorumNow { get; init; }

    public required ClockComparison Clock { get; init; }

    public required string Safety { get; init; }

    public required string Summary { get; init; }

    public required IReadOnlyList<CopyCounts> Copies { get; init; }

    public required IReadOnlyList<Problem> Problems { get; init; }

    public required IReadOnlyList<string> AkkaSplit { get; init; }

    public required IReadOnlyList<Backup> Backups { get; init; }

    public required IReadOnlyList<Member> Members { get; init; }

    /// <summary>A node that is not admitted or removed yet.</summary>
    public sealed record Wait(string NodeId, string Why, long? Seconds);

    public sealed record QuorumSizes(int N, int R, int W);

    public sealed record ClockComparison(string State, long OffsetMs, int Compared);

    /// <param name="Data"><c>keys</c> or <c>strong</c>.</param>
    public sealed record CopyCounts(string Data, int Wanted, int Intact, int DegradedPartitions, int PartitionsAtRisk);

    public sealed record Problem(string Kind, string NodeId, string What, string Fix);

    /// <summary>A continuous backup.</summary>
    public sealed record Backup(
        string Name, DateTimeOffset? RestorableFrom, DateTimeOffset? RestorableThrough, long AgeSeconds, bool Stalled, bool Lost,
        string Summary, string Fix);

    /// <summary>What the node has not heard from the member yet is null.</summary>
    public sealed record Member(
        string NodeId, string Address, string Rack, bool Reachable, int? HighestLevel, string? Redis, string? Http,
        long? FreeBytes, string? Slow, string? SlowBecause);
}
