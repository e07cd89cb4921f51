using Akka.Actor;
using KvStore.Client.Requests;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Node.Calls;
using KvStore.Node.Pauses;
using KvStore.Node.Routing;
using KvStore.Node.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// The first stage of a coordinator: checks that a request's origin may send it, and passes it on by its kind. Requests that were
/// delayed return here too. Owned by a coordinator actor.
/// <para>Invariant: no client changes an internal bucket, or sends a command that is only for nodes.</para>
/// </summary>
internal sealed class RequestIntake(
    CoordinatorShard shard, RequestValidator validator, LeaderRouting routing, RequestRunner runner, BucketRequests buckets,
    RequestChildren children)
{
    private readonly RequestContext _context = shard.Context;
    private readonly WriteGate.Entrance _entrance = shard.Context.Writes.NewEntrance();

    public void OnGet(in RequestEnvelope envelope)
    {
        if (LatchedRequest.Enter(shard, envelope) is not null) Read(envelope, hasWaited: false);
    }

    public void OnList(in RequestEnvelope envelope)
    {
        if (LatchedRequest.Enter(shard, envelope) is not null) buckets.OnList(envelope);
    }

    /// <summary>Handles a put, a command or a request on a strong key, from a port or forwarded by another node.</summary>
    public void OnLeaderRequest(ClientProtocol.ILeaderRequest request, RequestOrigin origin, IActorRef sender)
    {
        var envelope = new RequestEnvelope(request, origin, sender);

        // The node at which the client is connected has checked a forwarded request, and explains its refusal.
        if (origin.HasNodeRights) Start(envelope);
        else if (SiteIsolation.RefusalOf(_context, request) is { } isolation)
            envelope.Reply(ClientProtocol.BadRequest.Temporary(request.Request, isolation));
        else if (request is ClientProtocol.RunCommand command && WhyOnlyForNodes(command) is { } refusal)
            envelope.Refuse(refusal);
        else if (LatchedRequest.Enter(shard, envelope) is { } latched) StartUnlessPaused(request, latched);
    }

    public void OnInternal(InternalCommand own, IActorRef sender)
    {
        var envelope = new RequestEnvelope(own.Command, RequestOrigin.ThisNode, sender);
        if (own.Member.IsNone)
        {
            routing.Route(envelope);
            return;
        }
        var relayed = new LogProtocol.RelayedRequest(own.Command);
        if (own.Member == _context.Self) runner.RunOnLog(envelope, relayed);
        else shard.Outbox.Tell(_context.Peers.Link(own.Member), relayed, sender);
    }

    /// <summary>Repeats a plain read or write whose key was reserved.</summary>
    public void OnReleased(TransactionsActor.AwaitRelease released)
    {
        var envelope = released.Envelope;
        var budget = Times.Longest(released.Deadline - shard.Now, TimeSpan.Zero);
        if (envelope.Request is ClientProtocol.Get get)
        {
            Read(envelope with { Request = get with { Budget = budget } }, hasWaited: true);
            return;
        }
        var put = (ClientProtocol.Put)envelope.Request;
        var postponed = envelope with { Request = RelativeExpiry.Postponed(put, waited: put.Budget - budget) };
        routing.RouteWithin(postponed, put.StartBy ?? released.Deadline, budget);
    }

    /// <summary>Repeats a request that has waited for a ring, a latch or the end of a pause.</summary>
    public void OnResumed(WaitingRequest.Resumed resumed)
    {
        var (envelope, budget) = resumed;
        switch (envelope.Request)
        {
            case ClientProtocol.Get get:
                Read(envelope with { Request = get with { Budget = budget } }, hasWaited: false);
                break;
            case ClientProtocol.ListKeys list:
                buckets.OnList(envelope with { Request = list with { Budget = budget } });
                break;
            case ClientProtocol.ILeaderRequest request when resumed.NeedsPass:
                var timed = LeaderRouting.Timed(request, request.StartBy ?? shard.Now + budget, budget);
                StartUnlessPaused(timed, envelope with { Request = timed });
                break;
            case ClientProtocol.ILeaderRequest request:
                routing.RouteWithin(envelope, request.StartBy ?? shard.Now + budget, budget);
                break;
        }
    }

    private static string? WhyOnlyForNodes(ClientProtocol.RunCommand command)
    {
        if (command.Key.Bucket.IsReserved && !InternalBuckets.OnlyReads(command))
            return InternalBuckets.Refusal(command.Key.Bucket);
        var isInternalKind = command.Kind is InvocationKind.TransactionStep or InvocationKind.Evict
            || (command.Kind == InvocationKind.Rows && !RowRequest.IsOpenToClients(command.Invocation));
        return isInternalKind ? "The command is damaged. Nothing was done." : null;
    }

    /// <summary>A read needs no leader, so it runs on the node that has received it.</summary>
    private void Read(in RequestEnvelope envelope, bool hasWaited)
    {
        var target = validator.Validate(envelope);
        if (target is not null) runner.Read(envelope, target.Value, hasWaited);
    }

    private void StartUnlessPaused(ClientProtocol.ILeaderRequest request, in RequestEnvelope envelope)
    {
        var pass = new WritePass(request.Key.Bucket, shard.Now + request.Budget);
        if (_entrance.Enter(pass, request, shard.Now) is { } pause)
        {
            if (shard.Slots.IsFull) envelope.RefuseAsBusy();
            else children.Hold(envelope, pause);
            return;
        }
        Start(envelope with { Client = pass.EndingWithReplyTo(ExplainedRefusal.For(envelope.Client, _context, request)) });
    }

    private void Start(in RequestEnvelope envelope)
    {
        if (envelope.Request is ClientProtocol.RunCommand { Kind: InvocationKind.Spanning })
            ClientTransaction.Start(envelope, _context);
        else routing.Route(envelope);
    }
}
