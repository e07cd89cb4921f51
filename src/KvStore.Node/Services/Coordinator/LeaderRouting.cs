using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Routing;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// The second stage of a coordinator: takes every put, command, request on a strong key, call on a table and step of a
/// transaction to the node that runs it. That is the leader of its partition, so that only replicas assign dots, a hot key does
/// not accumulate siblings, and the proposers of a log do not compete. Owned by a coordinator actor.
/// <para>The <see cref="RequestRouter"/> finds an elected leader. If the bucket uses no terms, or no majority of the primaries is
/// reachable, the request is forwarded to the first reachable node of its preference list, and runs without a term.</para>
/// <para>Invariant: no request is forwarded in a cycle, even if the nodes have different rings.</para>
/// </summary>
internal sealed class LeaderRouting
{
    private readonly CoordinatorShard _shard;
    private readonly RequestContext _context;
    private readonly RequestValidator _validator;
    private readonly RequestChildren _children;
    private readonly RequestRunner _runner;
    private readonly EarlyRequests _early;

    public LeaderRouting(CoordinatorShard shard, RequestValidator validator, RequestChildren children, RequestRunner runner)
    {
        _shard = shard;
        _context = shard.Context;
        _validator = validator;
        _children = children;
        _runner = runner;
        _early = new EarlyRequests(_context, shard.Self);
        Candidacies = new Candidacies(_context, shard.Self, shard.Views);
        Router = new RequestRouter(
            _context, shard.Self, shard.Views, shard.Outbox,
            (routed, replyTo) => OnAttempt(routed, RequestOrigin.ThisNode, replyTo), RouteWithoutTerm);
    }

    public Candidacies Candidacies { get; }

    public RequestRouter Router { get; }

    /// <summary>Returns a copy of a request that must start by a time, and finish within a budget.</summary>
    public static ClientProtocol.ILeaderRequest Timed(ClientProtocol.IClientRequest request, TimeSpan startBy, TimeSpan budget) =>
        request switch
        {
            ClientProtocol.Put put => put with { Budget = budget, StartBy = startBy },
            ClientProtocol.RunCommand command => command with { Budget = budget, StartBy = startBy },
            ClientProtocol.StrongKeyRequest strong => strong with { Budget = budget, StartBy = startBy },
            _ => throw new UnreachableException(),
        };

    /// <summary>Runs a request here, or sends it one step closer to the node that will.</summary>
    public void Route(in RequestEnvelope envelope)
    {
        var validated = _validator.Validate(envelope);
        if (validated is not { } target) return;

        // A bucket that has appeared since this coordinator was chosen may place the key in another partition.
        if (_shard.All.NumberOf(target.PreferenceList.Partition) != _shard.Number)
        {
            envelope.RefuseAsBusy();
            return;
        }

        // Only a request's origin holds it, because a held request forgets its term and its earlier attempts.
        if (_context.Ring.Pauses(target.Bucket.Name))
        {
            if (envelope.IsRouted) envelope.RefuseAsBusy();
            else _children.Hold(envelope);
            return;
        }

        if (envelope.Mandate is not null) _runner.Run(envelope, target);
        else if (NeedsElectedLeader(envelope, target)) FindLeader(envelope, target);
        else RunOrForward(envelope, target);
    }

    /// <summary>Like <see cref="Route"/>, for a request that must start by a time, and finish within a budget.</summary>
    public void RouteWithin(in RequestEnvelope envelope, TimeSpan startBy, TimeSpan budget)
    {
        if (envelope.Request is ClientProtocol.Put decoded && envelope.Origin.IsPeer)
        {
            // A link has decoded it for this attempt. Any other request may be sent again as it was, and so is copied.
            decoded.Budget = budget;
            decoded.StartBy = startBy;
            Route(envelope);
            return;
        }
        Route(envelope with { Request = Timed(envelope.Request, startBy, budget) });
    }

    /// <summary>Runs a router's attempt if this node is the leader of its term, or relays it to that leader.</summary>
    public void OnAttempt(LeaderProtocol.RoutedRequest routed, RequestOrigin origin, IActorRef replyTo, bool mayWait = true)
    {
        var startBy = routed.StartBy ?? _shard.Now + routed.StartTimeLeft;
        var timeLeft = TimeUntil(startBy);
        var leader = routed.Term.Leader;
        if (leader != _context.Self && _context.IsRoutable(leader))
        {
            _context.Peers.Link(leader).Tell(routed with { StartTimeLeft = timeLeft }, replyTo);
            return;
        }
        if (Candidacies.Find(_context.Ring.PartitionOf(routed.Request.Key), routed.Term) is not { } mandate)
        {
            replyTo.Tell(new LeaderProtocol.NotRouted(AttemptFailure.NotLeader));
            return;
        }
        if (mayWait && mandate.AwaitsRingAfter(_context.Ring.Epoch))
        {
            var isHeld = _early.TryHold(routed, startBy, origin, replyTo);
            if (isHeld) return;
        }
        var envelope = new RequestEnvelope(routed.Request, origin, replyTo)
        {
            IsRouted = true,
            Mandate = mandate,
            EarlierAttempts = routed.EarlierLeaders.IsEmpty
                ? null
                : new EarlierAttempts(routed.EarlierLeaders, startBy - routed.StartTimeout),
        };
        RouteWithin(envelope, startBy, timeLeft + routed.ExtraTimeToFinish);
    }

    public void OnRing()
    {
        Candidacies.OnRing();
        Router.OnRing();
        RunEarly();
    }

    public void OnAlarm(Alarm alarm)
    {
        Router.OnAlarm(alarm);
        if (_early.IsDue(alarm)) RunEarly();
    }

    private void RunEarly()
    {
        foreach (var (routed, origin, replyTo) in _early.TakeAll()) OnAttempt(routed, origin, replyTo, mayWait: false);
    }

    private bool NeedsElectedLeader(in RequestEnvelope envelope, in RequestTarget target) =>
        !envelope.IsRouted && Mandate.IsRequired(_context.Ring, target.PreferenceList, target.Quorum);

    private void FindLeader(in RequestEnvelope envelope, in RequestTarget target)
    {
        var isRouterFull = Router.Waiting * _shard.All.Actors.Count >= _shard.Slots.Limit;

        // A request whose leader is known does not wait, so the elections of other partitions are no reason to refuse it.
        if (isRouterFull && !Router.HasLeader(target.PreferenceList.Partition)) envelope.RefuseAsBusy();
        else Router.Route(envelope, target.PreferenceList.Partition, target.Bucket.IsStrong);
    }

    private void RouteWithoutTerm(RoutedClientCall call)
    {
        var envelope = new RequestEnvelope(call.Request, call.Origin, call.Client) { IsRouted = true };
        RouteWithin(envelope, call.Deadline, call.Request.Budget - (_shard.Now - call.ArrivedAt));
    }

    private void RunOrForward(in RequestEnvelope envelope, in RequestTarget target)
    {
        var request = (ClientProtocol.ILeaderRequest)envelope.Request;
        if (ChooseNode(request, target) is not { } node) RequestRunner.FailWithoutLeader(envelope, target);
        else if (node == _context.Self) _runner.Run(envelope, target);
        else _context.Peers.Link(node).Tell(Forwarded(request, target.PreferenceList.Epoch), envelope.ReplyTo);
    }

    /// <summary>
    /// Returns the node that runs a request without a term, or null if none is reachable. There is no cycle: each hop uses a
    /// newer ring or goes to an earlier node of the preference list, because a node always considers itself reachable.
    /// </summary>
    private NodeId? ChooseNode(ClientProtocol.ILeaderRequest request, in RequestTarget target)
    {
        var list = target.PreferenceList;

        // The sender is better informed than this node, whose replicas will report the newer epoch.
        var isFromNewerRing = request.ForwardedAtEpoch > list.Epoch;

        // A command reads the value, and only a primary can hold all acknowledged writes.
        var needsPrimary = request is ClientProtocol.RunCommand && !target.Bucket.IsStrong;
        if (!needsPrimary) return isFromNewerRing ? _context.Self : CoordinatorChoice.Of(list, _context.IsRoutable);

        if (isFromNewerRing && list.IsPrimary(_context.Self)) return _context.Self;
        foreach (var primary in list.Candidates)
        {
            if (_context.IsRoutable(primary)) return primary;
        }
        return null;
    }

    private ClientProtocol.ILeaderRequest Forwarded(ClientProtocol.ILeaderRequest request, RingEpoch epoch)
    {
        var budget = request.StartBy is { } startBy ? TimeUntil(startBy) : request.Budget;
        return request switch
        {
            ClientProtocol.Put put => put with { ForwardedAtEpoch = epoch, Budget = budget },
            ClientProtocol.RunCommand command => command with { ForwardedAtEpoch = epoch, Budget = budget },
            ClientProtocol.StrongKeyRequest strong => strong with { ForwardedAtEpoch = epoch, Budget = budget },
            _ => throw new UnreachableException(),
        };
    }

    private TimeSpan TimeUntil(TimeSpan moment) => Times.Longest(moment - _shard.Now, TimeSpan.Zero);
}
