using Akka.Actor;
using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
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
        routes.MapRead("/health/live", () => "ok").Needs(RouteRule.Open);
        routes.MapRead("/health/ready", () => Ready(node)).Needs(RouteRule.Open);
        routes.MapRead("/health/safe", () => Health(node.Readiness.WhyNotSafe())).Needs(RouteRule.Open);
        // The default path of load balancers' health checks. HAProxy uses OPTIONS.
        routes.MapMethods("/", [HttpMethods.Get, HttpMethods.Head, HttpMethods.Options], () => Ready(node))
            .Needs(RouteRule.Open);
        HealingEndpoints.Map(routes, node);
        KeyEndpoints.Map(routes, node);
        StatsEndpoints.Map(routes, node);
        CompactionEndpoints.Map(routes, node);
        routes.MapRead("/v1/status", () => Status(node, address, publicAddress)).Needs(RouteRule.Read);
    }

    private static IResult Ready(KvNode node) => Health(node.Readiness.WhyNotReady());

    private static IResult Health(string? why) =>
        why is null ? Results.Text("ok") : Results.Text(why, statusCode: StatusCodes.Status503ServiceUnavailable);

    internal static IResult Status(KvNode node, Address address, string? publicAddress = null) =>
        Status(node, address, publicAddress, node.Safety);

    private static IResult Status(KvNode node, Address address, string? publicAddress, DataSafety safety) => Results.Json(new
    {
        schema = 1,
        node_id = node.Settings.Id.ToString(),
        cluster = node.Ring.Cluster.ToString(),
        address = address.ToString(),
        public_address = publicAddress,
        directory = node.Settings.Storage.InMemory ? null : node.Settings.Storage.Directory,
        runtime = Release.ActorRuntime,
        version = Release.Version,
        // Every release of kv shows a node that is not ready as "waiting" or "unheard", so a fault has its own field.
        ready = node.Readiness.WhyUnavailable() is null,
        fault = node.Readiness.DescribeFault(),
        ring_epoch = node.Ring.Epoch.ToString(),
        level = node.Ring.Level,
        can_do = ClusterVersion.Highest,
        membership = node.Ring.IsAutomatic ? "automatic" : "manual",
        waits = MembershipEndpoints.WaitsOf(node),
        sites = node.Ring.HasSites ? SiteEndpoints.Describe(node, safety) : null,
        site_warnings = node.Ring.HasSites ? SiteRules.Warnings(node.Ring) : null,
        partitions = node.PartitionCount,
        incomplete = node.IncompletePartitions,
        start = node.Disk.Data.StartNumber,
        keys = node.Keys,
        items = node.Disk.Rows.Items,
        events = node.Disk.Rows.IfComplete()?.Events,
        snapshots = node.Disk.Rows.IfComplete()?.Snapshots,
        bytes = BytesOf(node.Disk.Store.Statistics()),
        sync = node.Disk.Settings.Sync.ToString().ToLowerInvariant(),
        max_value = node.Settings.Limits.ValueBytes,
        quorum = NumbersOf(QuorumOf(node.Ring)),
        quorum_now = NumbersOf(node.Ring.InForce(QuorumOf(node.Ring))),
        clock = ClockOf(NodeClock.Get(node.Disk.ActorSystem).Cluster),
        safety = safety.Label,
        summary = safety.Summary,
        copies = safety.Copies.Select(count => new
        {
            data = count.IsStrong ? "strong" : "keys",
            wanted = count.Wanted,
            intact = count.Intact,
            degraded_partitions = count.Degraded,
            partitions_at_risk = count.AtRisk,
        }),
        problems = safety.Problems.Select(
            problem => new { kind = problem.Kind, node_id = problem.Node.ToString(), what = problem.What, fix = problem.Remedy }),
        akka_split = node.InOtherAkkaCluster.Select(member => member.ToString()),
        backups = node.Backups.Select(Describe),
        members = node.Ring.Members.Select(member => new
        {
            node_id = member.Id.ToString(),
            address = member.Address,
            rack = member.Rack,
            reachable = node.IsReachable(member.Id),
            highest_level = node.DescriptionOf(member.Id)?.Level,
            redis = node.DescriptionOf(member.Id)?.Redis,
            http = node.DescriptionOf(member.Id)?.Http,
            free_bytes = node.DiskUseOf(member.Id)?.FreeBytes,
            slow = node.ReportedSlowReasonOf(member.Id)?.Label(),
            slow_because = node.ReportedSlowReasonOf(member.Id)?.Describe(),
        }),
    });

    /// <summary>Returns the default bucket's quorum.</summary>
    private static Quorum QuorumOf(Ring ring) => ring.Buckets.Find(BucketName.Default)!.Quorum;

    private static object Describe(BackupStatus backup) => new
    {
        name = backup.Name,
        restorable_from = backup.RestorableFrom,
        restorable_through = backup.RestorableThrough,
        age_seconds = backup.AgeSeconds,
        stalled = backup.IsStalled,
        lost = backup.IsLost,
        summary = backup.Summary,
        fix = backup.Remedy,
    };

    private static object ClockOf(ClusterTime time) =>
        new { state = time.State.ToString().ToLowerInvariant(), offset_ms = time.Offset, compared = time.Clocks };

    private static object NumbersOf(Quorum quorum) => new { n = quorum.N, r = quorum.R, w = quorum.W };

    /// <summary>Returns the size of the node's data in tables and memtables.</summary>
    internal static long BytesOf(StoreStatistics statistics) =>
        statistics.Levels.Sum(level => level.Bytes) + statistics.MemtableBytes;
}
