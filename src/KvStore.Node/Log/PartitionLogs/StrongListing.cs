using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Strong;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Lists one page of a strong bucket's keys at the partition's leader. A child of the coordinator that lives for one request.
/// </summary>
internal sealed class StrongListing(RequestContext context, ClientProtocol.ListKeys request, IActorRef client)
    : UntypedActor, IWithTimers
{
    private readonly PartitionId _partition = context.Ring.PartitionOf(request.From.First);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(RequestContext context, ClientProtocol.ListKeys request, IActorRef client) =>
        LocalProps.Of(() => new StrongListing(context, request, client));

    protected override void PreStart()
    {
        var list = new ListStrongKeys(request.Bucket, request.From, request.Max, request.Only);
        Context.Parent.Tell(PartitionRequests.To(_partition, list, context, request.Budget));
        Timers.StartSingleTimer(nameof(ReceiveTimeout), ReceiveTimeout.Instance, request.Budget);
    }

    protected override void PostStop() => Context.Parent.Tell(RequestEnded.Instance);

    protected override void OnReceive(object message)
    {
        client.Tell(new ClientProtocol.KeysListed(
            request.Request,
            PartitionRequests.ReplyIn(message) is { } reply
                ? OutcomeOf(ListStrongKeys.ReadReply(reply))
                : new ListOutcome(message is ReceiveTimeout ? GetResult.Timeout : GetResult.QuorumImpossible, [], Next: null)));
        Context.Stop(Self);
    }

    private ListOutcome OutcomeOf(KeyPage page)
    {
        var next = _partition.Value + 1;
        var count = context.Ring.PartitionCount;
        return new ListOutcome(
            GetResult.Done, [.. page.Keys.Select(key => new ListedKey(key, IsAgreed: true))],
            page.Next ?? (next == count ? null : ScanPosition.Of(new PartitionId(next), count)));
    }
}
