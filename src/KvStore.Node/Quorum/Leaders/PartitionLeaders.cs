using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Coordination;
using KvStore.Wire;

namespace KvStore.Node.Leaders;

/// <summary>
/// The leaders of a coordinator's partitions, which run inside that actor. A leader that throws is dropped alone: its commands
/// time out at their senders, and the next command creates a new one. A violated invariant is escalated.
/// </summary>
/// <param name="context">The coordinator's context.</param>
/// <param name="coordinator">The owner, which passes each <see cref="LeaderMessage"/> to <see cref="OnMessage"/>.</param>
/// <param name="log">The owner's log.</param>
/// <param name="start">Adds a batch of commands to the writes of the present pass.</param>
internal sealed class PartitionLeaders(
    RequestContext context, IActorRef coordinator, ILoggingAdapter log, Action<QuorumBatch> start)
{
    private readonly Dictionary<PartitionId, PartitionLeader> _leaders = [];
    private readonly HashSet<PartitionLeader> _closing = [];
    private Action? _closed;

    /// <summary>Queues a command. Returns false if too many are waiting on this node.</summary>
    public bool TryRun(PartitionId partition, in LeaderRun run)
    {
        var leader = LeaderOf(partition);
        try
        {
            return leader.TryRun(run);
        }
        catch (Exception failure) when (EndsAlone(failure))
        {
            Drop(leader, failure);
            return true;
        }
    }

    public void OnAsked(ReplicaProtocol.LeadershipRequest ask, IActorRef sender) =>
        Deliver(LeaderOf(ask.Partition), ask, sender, context.Alarms.Now);

    /// <summary>Ignores the messages of a leader that was dropped, or that ran before the coordinator restarted.</summary>
    public void OnMessage(LeaderMessage message, TimeSpan now)
    {
        if (_leaders.TryGetValue(message.To.Partition, out var leader) && ReferenceEquals(leader.Self, message.To))
            Deliver(leader, message.Message, ActorRefs.Nobody, now);
    }

    /// <summary>Refuses the waiting commands, and calls back when the batches in flight have ended.</summary>
    public void Close(Action closed)
    {
        _closed = closed;
        _closing.UnionWith(_leaders.Values);
        foreach (var leader in _leaders.Values.ToArray())
            Deliver(leader, PartitionLeader.Close.Instance, ActorRefs.Nobody, context.Alarms.Now);
        ReportIfClosed();
    }

    public void Stop()
    {
        foreach (var leader in _leaders.Values) leader.Stop();
        _leaders.Clear();
    }

    private static bool EndsAlone(Exception failure) => KvSupervision.OfRequests.Decider.Decide(failure) == Directive.Stop;

    private PartitionLeader LeaderOf(PartitionId partition) => _leaders.TryGetValue(partition, out var known)
        ? known
        : _leaders[partition] = new PartitionLeader(context, new LeaderAddress(coordinator, partition), start);

    private void Deliver(PartitionLeader leader, object message, IActorRef sender, TimeSpan now)
    {
        try
        {
            leader.OnMessage(message, sender, now);
        }
        catch (Exception failure) when (EndsAlone(failure))
        {
            Drop(leader, failure);
        }
        if (leader.IsClosed && _closing.Remove(leader)) ReportIfClosed();
    }

    private void Drop(PartitionLeader leader, Exception failure)
    {
        log.Error(failure, "The leader of {Partition} has failed, and its commands time out", leader.Self.Partition);
        _leaders.Remove(leader.Self.Partition);
        leader.Stop();
        if (_closing.Remove(leader)) ReportIfClosed();
    }

    private void ReportIfClosed()
    {
        if (_closing.Count > 0) return;
        _closed?.Invoke();
        _closed = null;
    }
}
