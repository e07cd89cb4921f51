using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Core.Sites;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Outcomes;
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
        routes.MapRead("/v1/ring", (bool? partitions) => Status(node, partitions ?? false))
            .Needs(RouteRule.Read).Returns<RingResponse>();
        // A commit applies the plan that was computed last.
        routes.MapRead("/v1/ring/plan", () => Plan(node)).Needs(RouteRule.Admin).Returns<PlanResponse>();
        routes.MapRead("/v1/ring/transfers", () => Transfers(node)).Needs(RouteRule.Read).Returns<TransfersResponse>();
        routes.MapPost("/v1/ring/leave", (string id) =>
            WithNode(node, id, leaver => Do(node, new RingCommands.Stage(new RingChange.Leave(leaver)))))
            .Needs(RouteRule.Change("ring leave", "id")).Returns<ChangeResponse>();
        routes.MapPost("/v1/ring/remove", (string id) =>
            WithNode(node, id, lost => Do(node, new RingCommands.Stage(new RingChange.Remove(lost)))))
            .Needs(RouteRule.Change("ring remove", "id")).Returns<ChangeResponse>();
        routes.MapPost("/v1/ring/replace", (string id, string by) =>
            WithNode(
                node, id, lost => WithNode(node, by, joiningNode => Do(node, new RingCommands.StageReplace(lost, joiningNode)))))
            .Needs(RouteRule.Change("ring replace", "id", "by")).Returns<ChangeResponse>();
        routes.MapPost("/v1/ring/commit", (bool? acceptRisk) => Do(node, new RingCommands.Commit(acceptRisk ?? false)))
            .Needs(RouteRule.Change("ring commit", "acceptRisk")).Returns<ChangeResponse>();
        routes.MapPost("/v1/ring/cancel", () => Do(node, RingCommands.Cancel.Instance))
            .Needs(RouteRule.Change("ring cancel")).Returns<ChangeResponse>();
        routes.MapPost("/v1/ring/clear", () => Do(node, RingCommands.Clear.Instance))
            .Needs(RouteRule.Change("ring clear")).Returns<ChangeResponse>();
        MembershipEndpoints.Map(routes, node);
        SiteEndpoints.Map(routes, node);
    }

    internal static async Task<IResult> Status(KvNode node, bool withPartitions)
    {
        var status = await node.RingOwner.Ask<RingCommands.RingStatus>(RingCommands.GetStatus.Instance, Longest);
        var ring = status.Ring!;
        return ApiResults.Of(new RingResponse(
            Cluster: ring.Cluster.ToString(),
            Epoch: ring.Epoch.ToString(),
            Level: ring.Level,
            Partitions: ring.PartitionCount,
            Replicas: ring.Replicas,
            Changing: ring.IsChanging,
            Advice: StalledChange.Advice(ring, node.IsReachable, node.GossipedDescriptionOf),
            Proposing: status.IsProposing,
            Moving: status.Moving,
            Waiting: status.Waiting,
            Moved: ring.Phases.Count(phase => phase == MovePhase.Done),
            Staged: [.. status.Staged.Select(change => change.ToString())],
            Newcomers: [.. status.Staged.Select(JoiningNode).OfType<RingResponse.Newcomer>()],
            Members: [.. ring.Members.Select(member => ShownMember(node, ring, member))],
            Removed: [.. ring.Removed.Select(gone => gone.ToString())],
            Owners: withPartitions ? [.. ring.Partitions.Select(partition => ShownPartition(ring, partition))] : null));
    }

    private static RingResponse.Member ShownMember(KvNode node, Ring ring, RingMember member) => new(
        NodeId: member.Id.ToString(),
        Address: member.Address,
        Rack: member.Rack,
        Weight: member.Weight,
        Status: member.Status.ToString().ToLowerInvariant(),
        Owns: ring.Owners.Count(owner => owner == member.Id),
        WillOwn: ring.NextOwners.Count(owner => owner == member.Id),
        Reachable: node.IsReachable(member.Id),
        Redis: node.DescriptionOf(member.Id)?.Redis,
        Http: node.DescriptionOf(member.Id)?.Http);

    /// <summary>
    /// Describes the node that a staged change adds, and the node that it replaces; null if the change adds none.
    /// </summary>
    private static RingResponse.Newcomer? JoiningNode(RingChange change) => change switch
    {
        RingChange.Join join => new(join.Node.ToString(), join.Member.Address, Replaces: ""),
        RingChange.Replace replace => new(replace.Member.Id.ToString(), replace.Member.Address, replace.Lost.ToString()),
        _ => null,
    };

    private static RingResponse.Placement ShownPartition(Ring ring, PartitionId partition) =>
        new(partition.Value, NameOf(ring.PhaseOf(partition)), IdsOf(ring.PreferenceList(partition, ring.Replicas).Primaries));

    private static string[] IdsOf(IEnumerable<NodeId> nodes) => [.. nodes.Select(node => node.ToString())];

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
        if (planned.Value is not { } plan) return ApiResults.RefusedChange(StatusCodes.Status409Conflict, planned.Refusal);
        var moves = plan.Moves.Select(move => new PlanResponse.Move(
            Partition: move.Partition.Value,
            From: IdsOf(move.Old),
            To: IdsOf(move.New),
            Fills: [.. move.Fills.Select(fill => new PlanResponse.Fill(fill.Receiver.ToString(), IdsOf(fill.Sources)))]));
        return ApiResults.Of(new PlanResponse(
            BaseEpoch: plan.Base.Epoch.ToString(),
            Changes: [.. plan.Changes.Select(change => change.ToString())],
            OwnersChanged: plan.OwnersChanged,
            AtRisk: plan.IsAtRisk,
            Warnings: [.. plan.Warnings],
            Sites: plan.Next.HasSites ? SiteEndpoints.Describe(SiteLoss.After(plan.Next)) : null,
            Moves: [.. moves]));
    }

    internal static async Task<IResult> Transfers(KvNode node)
    {
        var transfers = await node.Handoff.Ask<HandoffActor.Transfers>(HandoffActor.GetTransfers.Instance, Longest);
        var move = node.Moves.Measure();
        var sending = transfers.Out.Select(fill => new TransfersResponse.Fill(fill.Partition.Value, fill.Receiver.ToString()));
        var images = node.Moves.Images.Select(image => new TransfersResponse.Image(
            Partition: image.Partition.Value,
            Kind: image.Kind == ImageKind.Keys ? "keys" : "rows",
            Direction: image.Direction == ImageDirection.In ? "in" : "out",
            Peer: image.Peer.ToString(),
            Bytes: image.BytesDone,
            TotalBytes: image.Length));
        return ApiResults.Of(new TransfersResponse(
            Filling: [.. transfers.In.Select(partition => partition.Value).Order()],
            Sending: [.. sending],
            Images: [.. images],
            ReceivedBytes: move.BytesReceived,
            ReceivedBytesPerSecond: move.ReceiveRate,
            SentBytes: move.BytesSent,
            SentBytesPerSecond: move.SendRate,
            RemainingSeconds: move.RemainingSeconds));
    }

    /// <summary>Sends a change to the ring owner and returns its outcome.</summary>
    internal static async Task<IResult> Do(KvNode node, object command)
    {
        var answer = await node.RingOwner.Ask<RingCommands.Answered>(command, Longest);
        var body = new ChangeResponse(answer.Outcome.ToString().ToLowerInvariant(), answer.Message, answer.Epoch.ToString());
        return ApiResults.Of(body, answer.Outcome switch
        {
            RingCommands.Outcome.Done => StatusCodes.Status200OK,
            RingCommands.Outcome.Refused => StatusCodes.Status409Conflict,
            _ => StatusCodes.Status503ServiceUnavailable,
        });
    }

    private static async Task<IResult> WithNode(KvNode node, string named, Func<NodeId, Task<IResult>> then) =>
        await NodeNames.Find(node, named) is { } id ? await then(id) : NodeNames.Unknown(named);

    /// <summary>Returns 400 for a request that is invalid regardless of the ring's state.</summary>
    internal static IResult Malformed(string why) => ApiResults.RefusedChange(StatusCodes.Status400BadRequest, why);
}
