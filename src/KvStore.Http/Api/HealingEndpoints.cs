using Akka.Actor;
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
        routes.MapRead("/v1/hints", () => Hints(node)).Needs(RouteRule.Read);
        routes.MapRead("/v1/anti-entropy", () => AntiEntropy(node)).Needs(RouteRule.Read);
        routes.MapPost("/v1/repair", (bool? scrub, bool? acceptRisk) => Repair(node, scrub ?? false, acceptRisk ?? false))
            .Needs(RouteRule.Change("repair", "scrub", "acceptRisk"));
        routes.MapRead("/v1/links", () => Links(node)).Needs(RouteRule.Read);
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
        if (!scrubs && !acceptsRisk) return Results.Json(new { schema = 1, pairs = begun.Pairs });
        node.Repairs.Start(acceptsRisk);
        return Results.Json(new { schema = 1, pairs = begun.Pairs, repair = NameOf(RepairProgress.Step.Scrubbing) });
    }

    internal static IResult Links(KvNode node) => Results.Json(new
    {
        schema = 1,
        messages = node.Links.Messages,
        items = node.Links.Items,
        expired = node.Links.Expired,
        refused = node.Links.Refused,
        lost = node.Links.Lost,
    });

    private static IResult Shown(HintStatus status) => Results.Json(new
    {
        schema = 1,
        hints = status.Hints,
        bytes = status.Bytes,
        delivered = status.Delivered,
        given_up = status.GivenUp,
        taking_rate = status.TakingRate,
        owners = status.ByPrimary.Select(primary => new { node_id = primary.Primary.ToString(), hints = primary.Hints }),
    });

    private static IResult Shown(AntiEntropyStatus status, RepairProgress repair, KvNode node) => Results.Json(new
    {
        schema = 1,
        pairs = status.Pairs,
        equal = status.Equal,
        differing = status.Differing,
        failing = status.Failing,
        done = status.Done,
        failed = status.Failed,
        keys_sent = status.KeysSent,
        keys_received = status.KeysReceived,
        tombstones = status.Tombstones,
        reaped = status.Reaped,
        repair = NameOf(repair.Current),
        scrubbed_bytes = repair.ScrubbedBytes,
        remaining_bytes = repair.RemainingBytes,
        healed = node.Disk.Damage.Healed,
        damaged = node.Disk.Damage.Blocks,
        damaged_partitions = node.Ring.Partitions.Count(node.Disk.Damage.Affects),
        obstacle = node.Disk.Damage.Found.Obstacle,
        sound_logs = repair.SoundLogs,
        unverified_logs = repair.UnverifiedLogs,
        remaining_logs = repair.RemainingLogs,
    });

    private static string NameOf(RepairProgress.Step step) => step.ToString().ToLowerInvariant();
}
