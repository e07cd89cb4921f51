using Akka.Actor;
using KvStore.Http.Contracts.Maintenance;
using KvStore.Http.Contracts.Nodes;
using KvStore.Node;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Hints;
using KvStore.Node.Repair;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>HTTP routes for replica convergence: pending hints, anti-entropy progress and tombstones to be reaped.</summary>
internal static class HealingEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        routes.MapRead("/v1/hints", () => Hints(node)).Needs(RouteRule.Read).Returns<HintsResponse>();
        routes.MapRead("/v1/anti-entropy", () => AntiEntropy(node)).Needs(RouteRule.Read).Returns<AntiEntropyResponse>();
        routes.MapPost("/v1/repair", (bool? scrub, bool? acceptRisk) => Repair(node, scrub ?? false, acceptRisk ?? false))
            .Needs(RouteRule.Change("repair", "scrub", "acceptRisk")).Returns<RepairResponse>();
        routes.MapRead("/v1/links", () => Links(node)).Needs(RouteRule.Read).Returns<LinksResponse>();
    }

    internal static async Task<IResult> Hints(KvNode node) =>
        Shown(await node.Hints.Ask<HintStatus>(HintActor.GetStatus.Instance, node.Settings.Timeouts.Request));

    internal static async Task<IResult> AntiEntropy(KvNode node) => Shown(
        await node.AntiEntropy.Ask<AntiEntropyStatus>(AntiEntropyActor.GetStatus.Instance, node.Settings.Timeouts.Request),
        node.Repairs.Progress, node);

    internal static async Task<IResult> Repair(KvNode node, bool scrubs = true, bool acceptsRisk = false)
    {
        var begun = await node.AntiEntropy.Ask<AntiEntropyActor.RepairBegun>(
            AntiEntropyActor.Repair.Instance, node.Settings.Timeouts.Request);
        if (!scrubs && !acceptsRisk) return ApiResults.Of(new RepairResponse(begun.Pairs));
        node.Repairs.Start(acceptsRisk);
        return ApiResults.Of(new RepairResponse(begun.Pairs) { Repair = NameOf(RepairProgress.Step.Scrubbing) });
    }

    internal static IResult Links(KvNode node) => ApiResults.Of(new LinksResponse(
        Messages: node.Links.Messages,
        Items: node.Links.Items,
        Expired: node.Links.Expired,
        Refused: node.Links.Refused,
        Lost: node.Links.Lost));

    private static IResult Shown(HintStatus status) => ApiResults.Of(new HintsResponse(
        Hints: status.Hints,
        Bytes: status.Bytes,
        Delivered: status.Delivered,
        GivenUp: status.GivenUp,
        TakingRate: status.TakingRate,
        Owners: [.. status.ByPrimary.Select(primary => new HintsResponse.Owner(primary.Primary.ToString(), primary.Hints))]));

    private static IResult Shown(AntiEntropyStatus status, RepairProgress repair, KvNode node) => ApiResults.Of(
        new AntiEntropyResponse(
            Pairs: status.Pairs,
            Equal: status.Equal,
            Differing: status.Differing,
            Failing: status.Failing,
            Done: status.Done,
            Failed: status.Failed,
            KeysSent: status.KeysSent,
            KeysReceived: status.KeysReceived,
            Tombstones: status.Tombstones,
            Reaped: status.Reaped,
            Repair: NameOf(repair.Current),
            ScrubbedBytes: repair.ScrubbedBytes,
            RemainingBytes: repair.RemainingBytes,
            Healed: node.Disk.Damage.Healed,
            Damaged: node.Disk.Damage.Blocks,
            DamagedPartitions: node.Ring.Partitions.Count(node.Disk.Damage.Affects),
            Obstacle: node.Disk.Damage.Found.Obstacle,
            SoundLogs: repair.SoundLogs,
            UnverifiedLogs: repair.UnverifiedLogs,
            RemainingLogs: repair.RemainingLogs));

    private static string NameOf(RepairProgress.Step step) => step.ToString().ToLowerInvariant();
}
