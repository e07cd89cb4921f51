using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using KvStore.Core.StrongCalls;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Links;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>
/// Performs the effects of each partition's <see cref="PartitionRoute"/>. Owned by the coordinator actor, and used only on its
/// thread.
/// </summary>
/// <param name="context">The coordinator's context.</param>
/// <param name="coordinator">The coordinator actor, which receives the router's replies and alarms and passes them to it.</param>
/// <param name="views">The coordinator's view during its current pass.</param>
/// <param name="outbox">The coordinator's outgoing messages.</param>
/// <param name="runHere">Handles an attempt whose first hop is this node.</param>
/// <param name="runWithoutTerm">Handles a client's request for which no leader can be elected.</param>
internal sealed class RequestRouter(
    RequestContext context, IActorRef coordinator, PartitionViews views, MessageBatcher outbox,
    Action<LeaderProtocol.RoutedRequest, IActorRef> runHere, Action<RoutedClientCall> runWithoutTerm)
{
    private readonly PartitionRoute?[] _routes = new PartitionRoute?[context.Ring.PartitionCount];
    private readonly int[] _waitingAt = new int[context.Ring.PartitionCount];
    private readonly SortedSet<int> _ticking = [];
    private readonly List<RouteEffect> _effects = [];
    private readonly Queue<PartitionId> _moved = new();
    private Ring _ring = context.Ring;
    private Alarm? _alarm;

    /// <summary>The number of requests that wait for a leader or a retry.</summary>
    public int Waiting { get; private set; }

    public bool HasLeader(PartitionId partition) => _routes[partition.Value]?.IsUsable(ViewOf(partition)) == true;

    public void Route(in RequestEnvelope envelope, PartitionId partition, bool isStrong)
    {
        var request = (ClientProtocol.ILeaderRequest)envelope.Request;
        var view = ViewOf(partition);
        var isStalled = _routes[partition.Value]?.IsFullSince(view.Now - context.Timeouts.Replica, view.Now) == true;
        if (isStalled && !RequestCapacity.IsAwaitedByOthers(request))
        {
            envelope.RefuseAsBusy();
            return;
        }
        var deadline = request.StartBy ?? view.Now + request.Budget;
        var call = new RoutedClientCall(envelope, coordinator, partition, view.Now, deadline)
        {
            // A strong key deduplicates a StrongKeyRequest write only against its latest changes, so a
            // delayed attempt could be applied a second time.
            AllowsConcurrentAttempts = request is not ClientProtocol.StrongKeyRequest { Command: not StrongOperation.Get },
            IsStrong = isStrong,
        };
        (_routes[partition.Value] ??= new PartitionRoute()).OnCall(call, view, _effects);
        Perform(partition, view.Now);
    }

    public void OnAttemptFailed(RoutedClientCall.AttemptFailed failed)
    {
        var partition = failed.Call.Partition;
        var view = ViewOf(failed.Call.Partition);
        failed.Call.LastReply = failed.Reply;
        var isInMove = _ring.PhaseOf(partition) != MovePhase.None;
        // A call from before a restart of the coordinator has no route.
        var route = _routes[partition.Value] ??= new PartitionRoute();
        route.OnAttemptFailed(failed.Call, failed.Failure, view, _effects, isInMove);
        Perform(partition, view.Now);
    }

    /// <summary>On a slow network, the election for a repetition can take longer than the request has left.</summary>
    public static void OnAnsweredLate(RoutedClientCall.AnsweredLate late)
    {
        var isAccepted = late.Call.TryAnswerLate(late.Attempt);
        if (isAccepted) late.Call.Reply(late.Reply);
    }

    public void OnLeaderFound(LeaderProtocol.LeaderFound found)
    {
        if (_routes.ElementAtOrDefault(found.Partition.Value) is not { } route) return;
        var view = ViewOf(found.Partition);
        route.OnLookupResult(found.Candidate, found.Via, found.Result, view, _effects);
        Perform(found.Partition, view.Now);
    }

    public void OnAvailabilityChanged()
    {
        foreach (var partition in context.Ring.Partitions)
        {
            var view = ViewOf(partition);
            // An unused route notes the loss of its majority too, so that a later call does not wait for a reconnect.
            if (_routes[partition.Value] is null && view.ReachesMajority) continue;
            (_routes[partition.Value] ??= new PartitionRoute()).OnAvailabilityChanged(view, _effects);
            Perform(partition, view.Now);
        }
    }

    /// <summary>Looks up the leaders of the partitions whose primaries have changed, before requests need them.</summary>
    public void OnRing()
    {
        if (context.Ring is var ring && !ReferenceEquals(ring, _ring)) Follow(ring);
        while (_moved.TryDequeue(out var partition))
        {
            var view = ViewOf(partition);
            _routes[partition.Value]!.LookAhead(view, _effects);
            Perform(partition, view.Now);
        }
    }

    public void OnAlarm(Alarm alarm)
    {
        if (alarm != _alarm) return;
        _alarm = null;
        foreach (var partition in _ticking.Select(static number => new PartitionId(number)).ToArray())
        {
            var view = ViewOf(partition);
            _routes[partition.Value]!.OnTick(view, _effects);
            Perform(partition, view.Now);
        }
    }

    public void Stop() => context.Alarms.Cancel(_alarm);

    private PartitionView ViewOf(PartitionId partition)
    {
        if (context.Ring is var ring && !ReferenceEquals(ring, _ring)) Follow(ring);
        return views.Of(partition);
    }

    private void Follow(Ring ring)
    {
        foreach (var partition in ring.Partitions)
        {
            if (ring.EpochOf(partition) <= _ring.Epoch
                || ring.PreferenceList(partition, ring.Replicas).HasSamePrimaries(_ring.PreferenceList(partition, ring.Replicas)))
                continue;
            (_routes[partition.Value] ??= new PartitionRoute()).OnPrimariesChanged(context.Alarms.Now);
            _moved.Enqueue(partition);
        }

        _ring = ring;
    }

    private void Perform(PartitionId partition, TimeSpan now)
    {
        foreach (var effect in _effects) Perform(effect, partition, now);
        _effects.Clear();
        var route = _routes[partition.Value]!;
        Waiting += route.Waiting - _waitingAt[partition.Value];
        _waitingAt[partition.Value] = route.Waiting;
        if (route.NeedsTick) _ticking.Add(partition.Value);
        else if (_ticking.Count > 0) _ticking.Remove(partition.Value);
        if (_ticking.Count > 0 && _alarm is null) context.Alarms.Set(ref _alarm, PartitionRoute.TickInterval, coordinator);
    }

    private void Perform(RouteEffect effect, PartitionId partition, TimeSpan now)
    {
        switch (effect)
        {
            case RouteEffect.Send { Call: RoutedClientCall call }:
                Send(call, now);
                break;
            case RouteEffect.Lookup lookup:
                (lookup.Via == context.Self ? coordinator : context.Peers.Link(lookup.Via)).Tell(
                    new LeaderProtocol.FindLeader(
                        context.Ring.EpochOf(partition), partition, lookup.Candidate, lookup.Via, lookup.MinTerm),
                    coordinator);
                break;
            case RouteEffect.NoLeader { Call: RoutedClientCall { MayHaveRun: false } call }:
                runWithoutTerm(call);
                break;
            case RouteEffect.NoLeader { Call: RoutedClientCall call }:
                // An earlier attempt may have taken effect. Report an unknown outcome, as for a lost connection, so that the
                // client can retry under the same request ID.
                RecordFailure(call, now);
                call.Reply(LinkTraffic.Refuse(call.Request, context.Self, Refusal.Unreachable, wasSent: true)!);
                break;
            case RouteEffect.Fail { Call: RoutedClientCall call }:
                RecordFailure(call, now);
                call.Reply(RoutedReplies.Failed(call, views.Of(partition).ReachesMajority));
                break;
            default:
                throw new UnreachableException();
        }
    }

    private static void RecordFailure(RoutedClientCall call, TimeSpan now) => RequestCounters.OnNoLeader(
        call.Request, call.IsStrong, call.MayHaveRun ? RequestResult.Unknown : RequestResult.NotDone, now - call.ArrivedAt);

    private void Send(RoutedClientCall call, TimeSpan now)
    {
        var routed = new LeaderProtocol.RoutedRequest(
            call.Term, call.EarlierLeaders, call.Deadline - call.ArrivedAt, call.Deadline - now, RequestToSend(call));
        var isLocal = call.Via == context.Self;
        var replyTo = new AttemptAddress(call, call.Attempts, isHandledByOwner: !isLocal && context.Table.HasShards);
        if (isLocal) runHere(routed, replyTo);
        else outbox.Tell(context.Peers.Link(call.Via), routed, replyTo);
    }

    /// <summary>
    /// An attempt in a strong bucket carries this node's epoch, so that the log can refuse it after a flush. In other buckets,
    /// the replicas refuse a delayed attempt because of its term.
    /// </summary>
    private ClientProtocol.ILeaderRequest RequestToSend(RoutedClientCall call)
    {
        if (!call.IsStrong) return call.Request;
        var epoch = _ring.EpochOf(call.Partition);
        return call.Request switch
        {
            ClientProtocol.RunCommand command => command with { ForwardedAtEpoch = epoch },
            ClientProtocol.StrongKeyRequest strong => strong with { ForwardedAtEpoch = epoch },
            _ => call.Request,
        };
    }
}
