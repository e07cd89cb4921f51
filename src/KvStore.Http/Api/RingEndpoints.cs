using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Core.Sites;
using KvStore.Node;
using KvStore.Node.Handoff;
using KvStore.Node.Images;
using KvStore.Node.RingOwner;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>
/// HTTP routes that show the ring and the changes staged on this node, and that change the ring. A refused change returns 409,
/// and one with an unknown outcome 503. Both responses say what happened and what to do.
/// </summary>
internal static class RingEndpoints
{
    /// <summary>Longer than the ring owner waits for a majority.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(15);

    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        routes.MapRead("/v1/ring", (bool? partitions) => Status(node, partitions ?? false)).Needs(RouteRule.Read);
        // A commit applies the plan that was computed last.
        routes.MapRead("/v1/ring/plan", () => Plan(node)).Needs(RouteRule.Admin);
        routes.MapRead("/v1/ring/transfers", () => Transfers(node)).Needs(RouteRule.Read);
        routes.MapPost("/v1/ring/leave", (string id) =>
            WithNode(node, id, leaver => Do(node, new RingCommands.Stage(new RingChange.Leave(leaver)))))
            .Needs(RouteRule.Change("ring leave", "id"));
        routes.MapPost("/v1/ring/remove", (string id) =>
            WithNode(node, id, lost => Do(node, new RingCommands.Stage(new RingChange.Remove(lost)))))
            .Needs(RouteRule.Change("ring remove", "id"));
        routes.MapPost("/v1/ring/replace", (string id, string by) =>
            WithNode(
                node, id, lost => WithNode(node, by, joiningNode => Do(node, new RingCommands.StageReplace(lost, joiningNode)))))
            .Needs(RouteRule.Change("ring replace", "id", "by"));
        routes.MapPost("/v1/ring/commit", (bool? acceptRisk) => Do(node, new RingCommands.Commit(acceptRisk ?? false)))
            .Needs(RouteRule.Change("ring commit", "acceptRisk"));
        routes.MapPost("/v1/ring/cancel", () => Do(node, RingCommands.Cancel.Instance)).Needs(RouteRule.Change("ring cancel"));
        routes.MapPost("/v1/ring/clear", () => Do(node, RingCommands.Clear.Instance)).Needs(RouteRule.Change("ring clear"));
        MembershipEndpoints.Map(routes, node);
        SiteEndpoints.Map(routes, node);
    }

    internal static async Task<IResult> Status(KvNode node, bool withPartitions)
    {
        var status = await node.RingOwner.Ask<RingCommands.RingStatus>(RingCommands.GetStatus.Instance, Longest);
        var ring = status.Ring!;
        return Results.Json(new
        {
            schema = 1,
            cluster = ring.Cluster.ToString(),
            epoch = ring.Epoch.ToString(),
            level = ring.Level,
            partitions = ring.PartitionCount,
            replicas = ring.Replicas,
            changing = ring.IsChanging,
            advice = StalledChange.Advice(ring, node.IsReachable, node.GossipedDescriptionOf),
            proposing = status.IsProposing,
            moving = status.Moving,
            waiting = status.Waiting,
            moved = ring.Phases.Count(phase => phase == MovePhase.Done),
            staged = status.Staged.Select(change => change.ToString()),
            newcomers = status.Staged.Select(JoiningNode).OfType<object>(),
            members = ring.Members.Select(member => new
            {
                node_id = member.Id.ToString(),
                address = member.Address,
                rack = member.Rack,
                weight = member.Weight,
                status = member.Status.ToString().ToLowerInvariant(),
                owns = ring.Owners.Count(owner => owner == member.Id),
                will_own = ring.NextOwners.Count(owner => owner == member.Id),
                reachable = node.IsReachable(member.Id),
                redis = node.DescriptionOf(member.Id)?.Redis,
                http = node.DescriptionOf(member.Id)?.Http,
            }),
            removed = ring.Removed.Select(gone => gone.ToString()),
            owners = withPartitions ? ring.Partitions.Select(partition => ShownPartition(ring, partition)) : null,
        });
    }

    /// <summary>
    /// Describes the node that a staged change adds, and the node that it replaces; null if the change adds none.
    /// </summary>
    private static object? JoiningNode(RingChange change) => change switch
    {
        RingChange.Join join => new { node_id = join.Node.ToString(), address = join.Member.Address, replaces = "" },
        RingChange.Replace replace =>
            new { node_id = replace.Member.Id.ToString(), address = replace.Member.Address, replaces = replace.Lost.ToString() },
        _ => null,
    };

    private static object ShownPartition(Ring ring, PartitionId partition) => new
    {
        partition = partition.Value,
        phase = NameOf(ring.PhaseOf(partition)),
        primaries = ring.PreferenceList(partition, ring.Replicas).Primaries.Select(owner => owner.ToString()),
    };

    private static string NameOf(MovePhase phase) => phase switch
    {
        MovePhase.None => "at rest",
        MovePhase.Waiting => "waiting to move",
        MovePhase.WriteBothReadOld => "being filled",
        MovePhase.WriteBothReadNew => "read from its new owners",
        _ => "moved",
    };

    internal static async Task<IResult> Plan(KvNode node)
    {
        var planned = await node.RingOwner.Ask<RingCommands.Planned>(RingCommands.Plan.Instance, Longest);
        if (planned.Value is not { } plan) return Refused(planned.Refusal);
        return Results.Json(new
        {
            schema = 1,
            base_epoch = plan.Base.Epoch.ToString(),
            changes = plan.Changes.Select(change => change.ToString()),
            owners_changed = plan.OwnersChanged,
            at_risk = plan.IsAtRisk,
            warnings = plan.Warnings,
            sites = plan.Next.HasSites ? SiteEndpoints.Describe(SiteLoss.After(plan.Next)) : null,
            moves = plan.Moves.Select(move => new
            {
                partition = move.Partition.Value,
                from = move.Old.Select(old => old.ToString()),
                to = move.New.Select(next => next.ToString()),
                fills = move.Fills.Select(
                    fill => new { receiver = fill.Receiver.ToString(), sources = fill.Sources.Select(s => s.ToString()) }),
            }),
        });
    }

    internal static async Task<IResult> Transfers(KvNode node)
    {
        var transfers = await node.Handoff.Ask<HandoffActor.Transfers>(HandoffActor.GetTransfers.Instance, Longest);
        var move = node.Moves.Measure();
        return Results.Json(new
        {
            schema = 1,
            filling = transfers.In.Select(partition => partition.Value).Order(),
            sending = transfers.Out.Select(fill => new { partition = fill.Partition.Value, to = fill.Receiver.ToString() }),
            images = node.Moves.Images.Select(image => new
            {
                partition = image.Partition.Value,
                kind = image.Kind == ImageKind.Keys ? "keys" : "rows",
                direction = image.Direction == ImageDirection.In ? "in" : "out",
                peer = image.Peer.ToString(),
                bytes = image.BytesDone,
                total_bytes = image.Length,
            }),
            received_bytes = move.BytesReceived,
            received_bytes_per_second = move.ReceiveRate,
            sent_bytes = move.BytesSent,
            sent_bytes_per_second = move.SendRate,
            remaining_seconds = move.RemainingSeconds,
        });
    }

    /// <summary>Sends a change to the ring owner and returns its outcome.</summary>
    internal static async Task<IResult> Do(KvNode node, object command)
    {
        var answer = await node.RingOwner.Ask<RingCommands.Answered>(command, Longest);
        var body = new
        {
            schema = 1,
            outcome = answer.Outcome.ToString().ToLowerInvariant(),
            message = answer.Message,
            epoch = answer.Epoch.ToString(),
        };
        return Results.Json(body, statusCode: answer.Outcome switch
        {
            RingCommands.Outcome.Done => StatusCodes.Status200OK,
            RingCommands.Outcome.Refused => StatusCodes.Status409Conflict,
            _ => StatusCodes.Status503ServiceUnavailable,
        });
    }

    private static async Task<IResult> WithNode(KvNode node, string named, Func<NodeId, Task<IResult>> then) =>
        await NodeNames.Find(node, named) is { } id ? await then(id) : NodeNames.Unknown(named);

    /// <summary>Returns 400 for a request that is invalid regardless of the ring's state.</summary>
    internal static IResult Malformed(string why) =>
        Results.Json(
            new { schema = 1, outcome = "refused", message = why, epoch = "" }, statusCode: StatusCodes.Status400BadRequest);

    private static IResult Refused(string why) =>
        Results.Json(
            new { schema = 1, outcome = "refused", message = why, epoch = "" }, statusCode: StatusCodes.Status409Conflict);
}
