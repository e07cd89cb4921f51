using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>
/// The reply address of a request at a node that reaches no other site, or for which too few primaries have disk space. The
/// request still runs, because it may only read or remove data. If it is refused, the client is told why, in a reply that clients
/// of every release understand. Thread-safe.
/// </summary>
internal sealed class ExplainedRefusal(IInternalActorRef client, string reason) : MinimalActorRef
{
    public override ActorPath Path => client.Path;

    public override IActorRefProvider Provider => client.Provider;

    /// <summary>Returns the client itself unless there is such a reason.</summary>
    public static IActorRef For(IActorRef client, RequestContext context, ClientProtocol.ILeaderRequest request) =>
        // The node that a client is connected to explains the refusal, not one that the request was forwarded to.
        client is not Links.ReplyRef && (SiteIsolation.RefusalOf(context) ?? FullDisk(context, request)) is { } why
            ? new ExplainedRefusal((IInternalActorRef)client, why)
            : client;

    protected override void TellInternal(object message, IActorRef sender) =>
        client.Tell(RefusedRequestOf(message) is { } id ? ClientProtocol.BadRequest.Temporary(id, reason) : message, sender);

    private static string? FullDisk(RequestContext context, ClientProtocol.ILeaderRequest request)
    {
        if (context.Peers.Health.Slow is not { IsEmpty: false } slow
            || context.Ring.Buckets.Find(request.Key.Bucket) is not { } bucket)
            return null;
        var quorum = bucket.IsStrong ? Quorum.OfMajorities(context.Ring.CopiesOf(bucket)) : bucket.Quorum;
        var preferenceList = context.Ring.PreferenceList(request.Key, quorum.N);
        var (full, writable) = (NodeId.None, 0);
        foreach (var primary in preferenceList.Primaries)
        {
            if (!context.IsReachable(primary)) continue;
            if (slow.GetValueOrDefault(primary) == SlowReason.DiskFull) full = primary;
            else writable++;
        }
        return full.IsNone || writable >= Math.Min(quorum.W, preferenceList.Primaries.Length) || NeedsNoSpace(request)
            ? null
            : $"The disk is full on node {full}, and too few replicas can store the write. Nothing was changed. "
                + "Free disk space, or delete keys.";
    }

    private static bool NeedsNoSpace(ClientProtocol.ILeaderRequest request) =>
        request is ClientProtocol.Put { Value: null } or ClientProtocol.StrongKeyRequest { Command: RegisterCommand.Get }
        || (request is ClientProtocol.RunCommand command && InternalBuckets.OnlyReads(command));

    private static RequestId? RefusedRequestOf(object reply) => reply switch
    {
        ClientProtocol.PutDone { Result: RequestResult.NotDone, Refusal: Refusal.Busy or Refusal.Unreachable } put => put.Request,
        ClientProtocol.PutDone { Result: RequestResult.NotDone, Reason: PutReason.QuorumImpossible } put => put.Request,
        ClientProtocol.CommandDone
        {
            Result: RequestResult.NotDone, Failure: CommandFailure.Unreachable or CommandFailure.TooFewPrimaries,
        } command => command.Request,
        ClientProtocol.StrongKeyDone { Outcome: RegisterOutcome.NotDone { Reason: RegisterFailure.NoMajority } } register =>
            register.Request,
        _ => null,
    };
}
