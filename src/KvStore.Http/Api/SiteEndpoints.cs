using System.Collections.Immutable;
using KvStore.Core.Health;
using KvStore.Core.Placement;
using KvStore.Core.Sites;
using KvStore.Node;
using KvStore.Node.RingOwner;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>HTTP routes that show the sites and what losing each would do, and that change them.</summary>
internal static class SiteEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        routes.MapRead("/v1/sites", () => Show(node)).Needs(RouteRule.Read);
        routes.MapPut("/v1/sites", (string order) => Set(node, order)).Needs(RouteRule.Change("sites set", "order"));
        routes.MapDelete("/v1/sites", () => TurnOff(node)).Needs(RouteRule.Change("sites off"));
    }

    public static IResult Show(KvNode node) => Results.Json(new
    {
        schema = 1,
        sites = Describe(node, node.Safety),
        site_warnings = SiteRules.Warnings(node.Ring),
    });

    /// <summary>Sets the sites, which <paramref name="order"/> separates by commas.</summary>
    public static Task<IResult> Set(KvNode node, string order)
    {
        ImmutableArray<string> sites = [.. order.Split(',', StringSplitOptions.TrimEntries)];
        return SiteRules.ProblemOf(sites) is { } problem
            ? Task.FromResult(RingEndpoints.Malformed($"{problem} Nothing was changed."))
            : RingEndpoints.Do(node, new RingCommands.SetSites(sites));
    }

    public static Task<IResult> TurnOff(KvNode node) => RingEndpoints.Do(node, new RingCommands.SetSites([]));

    public static IEnumerable<object> Describe(KvNode node, DataSafety safety) =>
        Describe(SiteLoss.Of(node.Ring, node.IsReachable, safety.Problems.Select(problem => problem.Node)));

    public static IEnumerable<object> Describe(ImmutableArray<SiteLoss> losses) => losses.Select((loss, rank) => new
    {
        name = loss.Site,
        preferred = rank == 0,
        members = loss.Members,
        if_lost = new
        {
            keeps_data = loss.KeepsData,
            quorum_writes = loss.KeepsQuorumWrites,
            strong_writes = loss.KeepsStrongWrites,
            ring_changes = loss.KeepsRingChanges,
            summary = loss.Summary,
        },
    });
}
