using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Nodes;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Node;
using KvStore.Node.RingOwner;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>HTTP routes that switch automatic membership, and that make this node leave without a staged change.</summary>
internal static class MembershipEndpoints
{
    private static readonly TimeSpan LongPoll = TimeSpan.FromSeconds(2);

    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        routes.MapPost("/v1/ring/membership", (string mode) => mode is "automatic" or "manual"
            ? RingEndpoints.Do(node, new RingCommands.SetMembership(IsAutomatic: mode == "automatic"))
            : Task.FromResult(RingEndpoints.Malformed("mode must be automatic or manual. Nothing was changed.")))
            .Needs(RouteRule.Change("ring membership", "mode")).Returns<ChangeResponse>();
        routes.MapPost("/v1/ring/departure", () => RingEndpoints.Do(node, new RingCommands.LeaveNow()))
            .Needs(RouteRule.Change("ring departure")).Returns<ChangeResponse>();
        routes.MapRead("/v1/ring/departure", () => Departure(node)).Needs(RouteRule.Read).Returns<DepartureResponse>();
    }

    public static IEnumerable<NodeStatus.Wait> WaitsOf(KvNode node) => node.MembershipWaits.Select(wait => new NodeStatus.Wait(
        wait.Node.ToString(), wait.Why, wait.Remaining is { } remaining ? (long)Math.Ceiling(remaining.TotalSeconds) : null));

    /// <summary>Uses no actor, because it must reply after the node has left and stopped.</summary>
    private static async Task<IResult> Departure(KvNode node)
    {
        if (node.Ring.IsChanging && !node.Stopped.IsCompleted)
        {
            var elapsed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            node.Disk.ActorSystem.Scheduler.Advanced.ScheduleOnce(LongPoll, () => elapsed.TrySetResult());
            await Task.WhenAny(node.Stopped, elapsed.Task);
        }
        var ring = node.Ring;
        return ApiResults.Of(new DepartureResponse(
            State: ring.Member(node.Settings.Id) switch
            {
                null => "left",
                { Stays: false } => "leaving",
                _ => ring.IsChanging ? "blocked" : "member",
            },
            Epoch: ring.Epoch.ToString(),
            Remaining: ring.Phases.Count(phase => phase is not (MovePhase.None or MovePhase.Done)),
            Advice: StalledChange.Advice(ring, node.IsReachable, node.GossipedDescriptionOf)));
    }
}
