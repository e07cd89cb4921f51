using System.Collections.Immutable;
using KvStore.Core.Health;
using KvStore.Core.Placement;
using KvStore.Core.Sites;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Outcomes;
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
        routes.MapRead("/v1/sites", () => Show(node)).Needs(RouteRule.Read).Returns<SitesResponse>();
        routes.MapPut("/v1/sites", (string order) => Set(node, order))
            .Needs(RouteRule.Change("sites set", "order")).Returns<ChangeResponse>();
        routes.MapDelete("/v1/sites", () => TurnOff(node)).Needs(RouteRule.Change("sites off")).Returns<ChangeResponse>();
    }

    public static IResult Show(KvNode node) =>
        ApiResults.Of(new SitesResponse(Describe(node, node.Safety), [.. SiteRules.Warnings(node.Ring)]));

    /// <summary>Sets the sites, which <paramref name="order"/> separates by commas.</summary>
    public static Task<IResult> Set(KvNode node, string order)
    {
        ImmutableArray<string> sites = [.. order.Split(',', StringSplitOptions.TrimEntries)];
        return SiteRules.ProblemOf(sites) is { } problem
            ? Task.FromResult(RingEndpoints.Malformed($"{problem} Nothing was changed."))
            : RingEndpoints.Do(node, new RingCommands.SetSites(sites));
    }

    public static Task<IResult> TurnOff(KvNode node) => RingEndpoints.Do(node, new RingCommands.SetSites([]));

    public static SiteSummary[] Describe(KvNode node, DataSafety safety) =>
        Describe(SiteLoss.Of(node.Ring, node.IsReachable, safety.Problems.Select(problem => problem.Node), safety.FullNodes));

    public static SiteSummary[] Describe(ImmutableArray<SiteLoss> losses) =>
        [.. losses.Select((loss, rank) => new SiteSummary(loss.Site, Preferred: rank == 0, loss.Members, Describe(loss)))];

    private static SiteSummary.Loss Describe(SiteLoss loss) => new(
        KeepsData: loss.KeepsData,
        QuorumWrites: loss.KeepsQuorumWrites,
        StrongWrites: loss.KeepsStrongWrites,
        RingChanges: loss.KeepsRingChanges,
        Summary: loss.Summary);
}
