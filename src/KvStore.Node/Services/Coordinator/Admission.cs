using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Node.Calls;
using KvStore.Node.Coordination;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// Decides whether a request may run, and starts the child actors that hold a request slot. Owned by a coordinator actor.
/// </summary>
internal sealed class Admission(RequestContext context, RequestCapacity slots, IActorContext coordinator)
{
    private long _started;

    public static void RefuseAsBusy(ClientProtocol.IClientRequest request, IActorRef client)
    {
        RequestCounters.OnRefused("busy");
        client.Tell(new ClientProtocol.Busy(request.Request));
    }

    public static void Refuse(ClientProtocol.IClientRequest request, IActorRef client, string reason)
    {
        RequestCounters.OnRefused("bad_request");
        client.Tell(new ClientProtocol.BadRequest(request.Request, reason));
    }

    /// <summary>
    /// Returns true if the request may run now. Otherwise rejects it, or delays it while the cluster version is too low.
    /// </summary>
    public bool Admit(
        ClientProtocol.IClientRequest request, IActorRef client, bool asRegister, Quorum? asked, out BucketDefinition bucket,
        out Quorum quorum)
    {
        bucket = null!;
        quorum = null!;
        if (slots.IsFull) RefuseAsBusy(request, client);
        else if (MustWait(request)) Hold(request, client);
        else if (BucketOf(request) is not { } found)
            Refuse(request, client, BadRequestCodec.NoBucket(request.Key.Bucket));
        else if (!found.Admits(asRegister, asked, out quorum, out var error)) Refuse(request, client, error);
        else
        {
            bucket = found;
            if (context.Ring.CopiesOf(found) is var copies && copies != quorum.N)
                quorum = Quorum.OfMajorities(copies, sloppy: false);
            return true;
        }
        return false;
    }

    /// <summary>
    /// Whether the cluster version is too low for the request. The migration of strong keys is exempt: a lost member keeps the
    /// version from rising, and cannot be removed until the migration has ended.
    /// </summary>
    public bool MustWait(ClientProtocol.IClientRequest request)
    {
        var ring = context.Ring;
        if (VersionGate.IsOpen(ring)) return false;
        var isImport = request is ClientProtocol.RunCommand command && RowRequest.IsFinishImport(command.Invocation);
        return !(ring.IsMigrating && isImport);
    }

    public BucketDefinition? BucketOf(ClientProtocol.IClientRequest request) =>
        context.Ring.Buckets.Find(request.Key.Bucket)
        ?? (request is ClientProtocol.RunCommand { Key.Bucket.IsReserved: true, Kind: InvocationKind.Rows }
            ? PartitionKeys.In(context.Ring)
            : null);

    public void Hold(ClientProtocol.IClientRequest request, IActorRef client)
    {
        slots.Take();
        coordinator.ActorOf(WaitingRequest.Props(context, request, client), $"waiting-{++_started}");
    }

    /// <summary>Only a request's origin holds it, because a held request forgets its term and its earlier attempts.</summary>
    public void AwaitEndOfPause(ClientProtocol.ILeaderRequest request, in Arrival arrival)
    {
        if (arrival.MayRoute) Hold(request, arrival.ReplyTo);
        else RefuseAsBusy(request, arrival.ReplyTo);
    }

    public bool AdmitValue(ClientProtocol.IClientRequest request, IActorRef client, ReadOnlyMemory<byte>? value)
    {
        var (bytes, limit) = (value?.Length ?? 0, context.MaxValueBytes);
        if (bytes <= limit) return true;
        Refuse(request, client, $"The value has {bytes} bytes, and this node's limit is {limit}. Nothing was done. "
            + $"kv-store.limits.value-bytes can be set to {LimitSettings.LargestString} at most.");
        return false;
    }

    public void StartChild(Props props, string kind)
    {
        slots.Take();
        context.Requests.OnStarted(kind);
        coordinator.ActorOf(props, $"{kind}-{++_started}");
    }
}
