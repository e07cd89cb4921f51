using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>
/// Holds routed requests at a leader whose replicas have a newer ring, until that ring arrives. Their origins would otherwise
/// retry until they back off. Owned by the coordinator actor, and used only on its thread.
/// <para>Invariant: at most <see cref="MaxHeld"/> requests wait, for no longer than the replica timeout.</para>
/// </summary>
internal sealed class EarlyRequests(RequestContext context, IActorRef coordinator)
{
    private const int MaxHeld = 1024;

    private List<(LeaderProtocol.RoutedRequest Request, RequestOrigin Origin, IActorRef ReplyTo)> _held = [];
    private Alarm? _alarm;

    /// <summary>Returns false if too many requests wait.</summary>
    public bool TryHold(LeaderProtocol.RoutedRequest request, TimeSpan startBy, RequestOrigin origin, IActorRef replyTo)
    {
        if (_held.Count == MaxHeld) return false;
        if (_held.Count == 0) context.Alarms.Set(ref _alarm, context.Timeouts.Replica, coordinator);
        _held.Add((request with { StartBy = startBy }, origin, replyTo));
        return true;
    }

    public bool IsDue(Alarm alarm) => alarm == _alarm;

    /// <summary>Returns the requests in the order of their arrival, and forgets them.</summary>
    public List<(LeaderProtocol.RoutedRequest Request, RequestOrigin Origin, IActorRef ReplyTo)> TakeAll()
    {
        context.Alarms.Cancel(_alarm);
        var held = _held;
        _held = [];
        _alarm = null;
        return held;
    }
}
