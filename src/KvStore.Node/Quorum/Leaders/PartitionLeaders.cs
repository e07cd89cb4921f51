using Akka.Actor;
using Akka.Event;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Coordination;
using KvStore.Wire;

namespace KvStore.Node.Leaders;

/// <summary>
/// The leaders of a coordinator's partitions, which run inside that actor. A leader that throws is replaced alone, and its
/// commands time out at their senders. Owned by the coordinator; not thread-safe.
/// </summary>
internal sealed class PartitionLeaders
{
    private readonly RequestContext _context;
    private readonly ILoggingAdapter _log;
    private readonly PartitionHost<PartitionLeader> _host;
    private readonly HashSet<PartitionId> _closing = [];
    private Action? _closed;

    /// <param name="context">The coordinator's context.</param>
    /// <param name="coordinator">The owner, which passes each <see cref="HostedMessage"/> to <see cref="OnMessage"/>.</param>
    /// <param name="log">The owner's log.</param>
    /// <param name="output">Receives what the leaders start.</param>
    public PartitionLeaders(RequestContext context, IActorRef coordinator, ILoggingAdapter log, ILeaderOutput output)
    {
        _context = context;
        _log = log;
        _host = new PartitionHost<PartitionLeader>(coordinator, context.Alarms.Scheduler)
        {
            Start = (slot, _) => new PartitionLeader(context, slot, output),
            OnFailure = OnFailure,
        };
    }

    /// <summary>Queues a command. Returns false if too many are waiting on this node.</summary>
    public bool TryRun(PartitionId partition, in LeaderRun run)
    {
        var isQueued = _host.Open(partition).Run(in run, static (leader, in command) => leader.TryRun(command));

        // A leader that has failed may have started the command, which must then not be reported as refused.
        return isQueued ?? true;
    }

    /// <summary>Queues a plain write if its key is in use. Returns false if the write may start now.</summary>
    public bool TryQueue(PreferenceList list, Quorum quorum, in QuorumWrite.Write write, TimeSpan now)
    {
        if (_host.Find(list.Partition) is not { } slot || !slot.Part.DelaysWrite(write)) return false;
        var queued = new QueuedWrite(list, quorum, write, now + write.Put.Budget) { Mandate = write.Mandate };
        Deliver(slot, queued, Requester.None, now);
        return true;
    }

    public void OnAsked(ReplicaProtocol.LeadershipRequest ask, IActorRef sender) =>
        Deliver(_host.Open(ask.Partition), ask, Requester.Of(sender), _context.Alarms.Now);

    /// <summary>Ignores the messages of a leader that has failed, or that ran before the coordinator restarted.</summary>
    public void OnMessage(HostedMessage message, TimeSpan now)
    {
        if (_host.Find(message.To.Partition) is not { } slot) return;
        if (ReferenceEquals(slot.Address, message.To)) Deliver(slot, message.Message, Requester.None, now);
    }

    /// <summary>Refuses the waiting commands, and calls back when the batches in flight have ended.</summary>
    public void Close(Action closed)
    {
        _closed = closed;
        _closing.UnionWith(_host.Slots.Select(slot => slot.Partition));
        foreach (var slot in _host.Slots) Deliver(slot, PartitionLeader.Close.Instance, Requester.None, _context.Alarms.Now);
        ReportIfClosed();
    }

    public void Stop() => _host.Stop();

    private void Deliver(PartitionSlot<PartitionLeader> slot, object message, Requester from, TimeSpan now)
    {
        slot.Part.Now = now;
        _host.Deliver(slot, message, from);
        if (slot.Part.IsClosed) OnEnded(slot.Partition);
    }

    private void OnFailure(PartitionId partition, Exception failure)
    {
        _log.Error(failure, "The leader of {Partition} has failed, and its commands time out", partition);
        OnEnded(partition);
    }

    private void OnEnded(PartitionId partition)
    {
        _closing.Remove(partition);
        ReportIfClosed();
    }

    private void ReportIfClosed()
    {
        if (_closing.Count > 0) return;
        _closed?.Invoke();
        _closed = null;
    }
}
