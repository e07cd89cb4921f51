using Akka.Actor;
using KvStore.Core.Coordination;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Core.StrongCalls;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>
/// Handles the reply to a request at a node that reaches no other site, or for which too few primaries have disk space. The
/// request still runs, because it may only read or remove data. If it is refused, the client is told why, in a reply that clients
/// of every release understand. Thread-safe.
/// </summary>
internal sealed class ExplainedRefusal(IActorRef client, RequestId id, string reason) : IReplyHandler
{
    /// <summary>The beginning of the reason for a lack of disk space.</summary>
    public const string DiskIsFull = "The disk is full";

    /// <summary>Returns the client itself unless there is such a reason.</summary>
    public static IActorRef For(IActorRef client, RequestContext context, ClientProtocol.ILeaderRequest request)
    {
        var reason = SiteIsolation.RefusalOf(context) ?? FullDisk(context, request);
        return reason is null ? client : new ReplyAddress(new ExplainedRefusal(client, request.Request, reason));
    }

    /// <summary>Returns the reason if too few primaries of a key have disk space for a write; otherwise null.</summary>
    public static string? FullDiskAt(RequestContext context, BucketKey key)
    {
        var slow = context.Peers.Health.Slow;
        if (slow.IsEmpty || context.Ring.Buckets.Find(key.Bucket) is not { } bucket) return null;
        var quorum = bucket.IsStrong ? Quorum.OfMajorities(context.Ring.CopiesOf(bucket)) : bucket.Quorum;
        var primaries = context.Ring.PreferenceList(key, quorum.N).Primaries;
        var full = NodeId.None;
        var writable = 0;
        foreach (var primary in primaries)
        {
            if (!context.IsRoutable(primary)) continue;
            if (slow.GetValueOrDefault(primary) == SlowReason.DiskFull) full = primary;
            else writable++;
        }
        if (full.IsNone || writable >= Math.Min(quorum.W, primaries.Length)) return null;
        return $"{DiskIsFull} on node {full}, and too few replicas can store the write. Nothing was changed. "
            + "Free disk space, or delete keys.";
    }

    public void OnReply(object reply)
    {
        var lacksReplicas =
            RequestOutcomes.Of(reply) is RequestOutcome.Unreachable or RequestOutcome.ReplicaBusy or RequestOutcome.NoQuorum;
        client.Tell(lacksReplicas ? ClientProtocol.BadRequest.Temporary(id, reason) : reply, ActorRefs.NoSender);
    }

    private static string? FullDisk(RequestContext context, ClientProtocol.ILeaderRequest request) =>
        FullDiskAt(context, request.Key) is { } reason && !NeedsNoSpace(request) ? reason : null;

    private static bool NeedsNoSpace(ClientProtocol.ILeaderRequest request) =>
        request is ClientProtocol.Put { Value: null } or ClientProtocol.StrongKeyRequest { Command: StrongOperation.Get }
        || (request is ClientProtocol.RunCommand command && InternalBuckets.OnlyReads(command));
}
