using Akka.Actor;
using KvStore.Client.Diagnostics;
using KvStore.Client.Requests;
using KvStore.Client.Routing;
using KvStore.Core.Identity;
using KvStore.Wire;
using Microsoft.Extensions.Logging;

namespace KvStore.Client.Connection;

/// <summary>
/// Finds the nodes that are slow to reply, and probes them. Its timer runs only while there is a node to watch. Owned by the
/// client's actor; not thread-safe.
/// </summary>
internal sealed class NodeWatch(SlowNodes slow, RingFollower follower, ITimerScheduler timers, IScheduler clock, ILogger logger)
{
    private readonly List<NodeId> _probes = [];
    private bool _isWatching;

    public void OnRequest(NodeId node)
    {
        slow.OnRequest(node, clock.MonotonicClock);
        WatchNodes();
    }

    public void OnReply(NodeId node, ReplyVerdict verdict, TimeSpan now)
    {
        if (verdict.Answer is not AnnouncementProtocol.Watched) slow.OnReply(node, now);
        if (!verdict.IsFinal && follower.Ring.HasSites) slow.OnFailed(node);
    }

    public void OnPong(ClientConnectionProtocol.Pong pong, Address sender)
    {
        if (follower.NodeAt(sender) is { } node) slow.OnPong(node, pong.SentAt, pong.Storage, clock.MonotonicClock);
    }

    /// <param name="onSlow">Receives each node that has become slow, with the time.</param>
    public void Check(Action<NodeId, TimeSpan> onSlow)
    {
        var now = clock.MonotonicClock;
        _probes.Clear();
        foreach (var node in slow.OnTick(now, _probes))
        {
            logger.NodeSlow(node);
            onSlow(node, now);
        }
        foreach (var node in _probes) follower.Members.Coordinator(node)?.Probe();
        _isWatching = false;
        if (!slow.IsIdle) WatchNodes();
    }

    private void WatchNodes()
    {
        if (!_isWatching) timers.StartSingleTimer(CheckNodes.Instance, CheckNodes.Instance, slow.TickInterval);
        _isWatching = true;
    }

    public sealed class CheckNodes : ILocalMessage
    {
        public static readonly CheckNodes Instance = new();
    }
}
