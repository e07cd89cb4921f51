using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Registers;
using KvStore.Node;
using KvStore.Server.Http;
using KvStore.Wire;
using Microsoft.AspNetCore.Http;

namespace KvStore.Server.WebUi;

/// <summary>
/// Shows the state that each primary of a strong key has accepted, in the format that <c>/v1/explain</c> uses for other keys. The
/// query does not make the acceptors promise a ballot.
/// </summary>
internal static class StrongCopies
{
    public static async Task<IResult> Show(KvNode node, HttpRequest request)
    {
        var ring = node.Ring;
        if (!KeyEndpoints.TryReadBytes(null, request.Query["hex"], out var bytes, out var wrong)
            || !Key.TryCreate(bytes, out var key, out wrong)
            || !BucketName.TryCreate(request.Query["bucket"].ToString(), out var name, out wrong))
            return WebUiResponses.Refused(StatusCodes.Status400BadRequest, wrong);
        if (ring.Buckets.Find(name) is not { IsStrong: true } bucket)
            return WebUiResponses.Refused(
                StatusCodes.Status400BadRequest, $"There is no strong bucket '{name}'. Nothing was done. Choose another bucket.");
        if (node.WhyNotServing is { } why) return WebUiResponses.Refused(StatusCodes.Status409Conflict, why);
        var plan = ring.PreferenceList(new BucketKey(name, key), bucket.Quorum.N);
        var question = new ReplicaProtocol.ReadRegister(plan.Epoch, plan.Partition, new BucketKey(name, key), Ballot.None);
        var copies = await Task.WhenAll(plan.Primaries.Select(primary => CopyAt(node, primary, question)));
        return WebUiResponses.Of(new { partition = plan.Partition.Value, copies });
    }

    private static async Task<object> CopyAt(KvNode node, NodeId primary, ReplicaProtocol.ReadRegister question)
    {
        try
        {
            return await node.ReplicasOf(primary).Ask<object>(question, node.Settings.Timeouts.Replica) switch
            {
                ReplicaProtocol.RegisterAnswered
                {
                    Reply: AcceptorReply<RegisterValue>.ReadReply { Value: { Version: > 0 } value } holds,
                } => Copy("found", new
                {
                    dot = $"version {value.Version}",
                    ballot = holds.AcceptedAt.ToString(),
                    deleted = value.Data is null,
                    type = value.Type == ObjectType.Bytes ? null : value.Type.Name(),
                    bytes = value.Data?.Length ?? 0,
                    expires = KeyEndpoints.Instant(value.ExpiresAt),
                }),
                ReplicaProtocol.RegisterAnswered => Copy("not found"),
                _ => Copy(node.IsReachable(primary) ? "refused" : "out of reach"),
            };
        }
        catch (AskTimeoutException)
        {
            return Copy("no answer in time");
        }

        object Copy(string answer, params object[] versions) =>
            new { node_id = primary, role = "primary", answer, clock = "", versions };
    }
}
