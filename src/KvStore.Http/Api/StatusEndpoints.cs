using Akka.Actor;
using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Contracts.Nodes;
using KvStore.Node;
using KvStore.Node.Clocks;
using KvStore.Node.Health;
using KvStore.Ports;
using KvStore.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>HTTP routes for node status and health probes.</summary>
internal static class StatusEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, KvNode node, Address address, string? publicAddress = null)
    {
        ResponseShape[] health =
            [ResponseShape.Text, ResponseShape.Text with { Status = StatusCodes.Status503ServiceUnavailable }];
        routes.MapRead("/health/live", () => "ok").Needs(RouteRule.Open).Returns(ResponseShape.Text);
        routes.MapRead("/health/ready", () => Ready(node)).Needs(RouteRule.Open).Returns(health);
        routes.MapRead("/health/safe", () => Health(node.Readiness.WhyNotSafe())).Needs(RouteRule.Open).Returns(health);
        // The default path of load balancers' health checks. HAProxy uses OPTIONS.
        routes.MapMethods("/", [HttpMethods.Get, HttpMethods.Head, HttpMethods.Options], () => Ready(node))
            .Needs(RouteRule.Open).Returns(health);
        HealingEndpoints.Map(routes, node);
        KeyEndpoints.Map(routes, node);
        StatsEndpoints.Map(routes, node);
        CompactionEndpoints.Map(routes, node);
        routes.MapRead("/v1/status", () => Status(node, address, publicAddress)).Needs(RouteRule.Read).Returns<NodeStatus>();
    }

    private static IResult Ready(KvNode node) => Health(node.Readiness.WhyNotReady());

    private static IResult Health(string? why) =>
        why is null ? Results.Text("ok") : Results.Text(why, statusCode: StatusCodes.Status503ServiceUnavailable);

    internal static IResult Status(KvNode node, Address address, string? publicAddress = null) =>
        ApiResults.Of(Describe(node, address, publicAddress, node.Safety));

    private static NodeStatus Describe(KvNode node, Address address, string? publicAddress, DataSafety safety) => new()
    {
        NodeId = node.Settings.Id.ToString(),
        Cluster = node.Ring.Cluster.ToString(),
        Address = address.ToString(),
        PublicAddress = publicAddress,
        Directory = node.Settings.Storage.InMemory ? null : node.Settings.Storage.Directory,
        Runtime = Release.ActorRuntime,
        Version = Release.Version,
        // Every release of kv shows a node that is not ready as "waiting" or "unheard", so a fault has its own field.
        Ready = node.Readiness.WhyUnavailable() is null,
        Fault = node.Readiness.DescribeFault(),
        RingEpoch = node.Ring.Epoch.ToString(),
        Level = node.Ring.Level,
        CanDo = ClusterVersion.Highest,
        Membership = node.Ring.IsAutomatic ? "automatic" : "manual",
        Waits = [.. MembershipEndpoints.WaitsOf(node)],
        Sites = node.Ring.HasSites ? SiteEndpoints.Describe(node, safety) : null,
        SiteWarnings = node.Ring.HasSites ? [.. SiteRules.Warnings(node.Ring)] : null,
        Partitions = node.PartitionCount,
        Incomplete = node.IncompletePartitions,
        Start = node.Disk.Data.StartNumber,
        Keys = node.Keys,
        Items = node.Disk.Rows.Items,
        Events = node.Disk.Rows.IfComplete()?.Events,
        Snapshots = node.Disk.Rows.IfComplete()?.Snapshots,
        Bytes = BytesOf(node.Disk.Store.Statistics()),
        Sync = node.Disk.Settings.Sync.ToString().ToLowerInvariant(),
        MaxValue = node.Settings.Limits.ValueBytes,
        Quorum = NumbersOf(QuorumOf(node.Ring)),
        QuorumNow = NumbersOf(node.Ring.InForce(QuorumOf(node.Ring))),
        Clock = ClockOf(NodeClock.Get(node.Disk.ActorSystem).Cluster),
        Safety = safety.Label,
        Summary = safety.Summary,
        Copies = [.. safety.Copies.Select(Describe)],
        Problems = [.. safety.Problems.Select(Describe)],
        AkkaSplit = [.. node.InOtherAkkaCluster.Select(member => member.ToString())],
        Backups = [.. node.Backups.Select(Describe)],
        Members = [.. node.Ring.Members.Select(member => Describe(node, member))],
    };

    private static NodeStatus.CopyCounts Describe(CopyCount count) => new(
        Data: count.IsStrong ? "strong" : "keys",
        Wanted: count.Wanted,
        Intact: count.Intact,
        DegradedPartitions: count.Degraded,
        PartitionsAtRisk: count.AtRisk);

    private static NodeStatus.Problem Describe(SafetyProblem problem) =>
        new(problem.Kind, problem.Node.ToString(), problem.What, Fix: problem.Remedy);

    private static NodeStatus.Member Describe(KvNode node, RingMember member) => new(
        NodeId: member.Id.ToString(),
        Address: member.Address,
        Rack: member.Rack,
        Reachable: node.IsReachable(member.Id),
        HighestLevel: node.DescriptionOf(member.Id)?.Level,
        Redis: node.DescriptionOf(member.Id)?.Redis,
        Http: node.DescriptionOf(member.Id)?.Http,
        FreeBytes: node.DiskUseOf(member.Id)?.FreeBytes,
        Slow: node.ReportedSlowReasonOf(member.Id)?.Label(),
        SlowBecause: node.ReportedSlowReasonOf(member.Id)?.Describe());

    /// <summary>Returns the default bucket's quorum.</summary>
    private static Quorum QuorumOf(Ring ring) => ring.Buckets.Find(BucketName.Default)!.Quorum;

    private static NodeStatus.Backup Describe(BackupStatus backup) => new(
        Name: backup.Name,
        RestorableFrom: backup.RestorableFrom,
        RestorableThrough: backup.RestorableThrough,
        AgeSeconds: backup.AgeSeconds,
        Stalled: backup.IsStalled,
        Lost: backup.IsLost,
        Summary: backup.Summary,
        Fix: backup.Remedy);

    private static NodeStatus.ClockComparison ClockOf(ClusterTime time) =>
        new(time.State.ToString().ToLowerInvariant(), OffsetMs: time.Offset, Compared: time.Clocks);

    private static NodeStatus.QuorumSizes NumbersOf(Quorum quorum) => new(quorum.N, quorum.R, quorum.W);

    /// <summary>Returns the size of the node's data in tables and memtables.</summary>
    internal static long BytesOf(StoreStatistics statistics) =>
        statistics.Levels.Sum(level => level.Bytes) + statistics.MemtableBytes;
}
