using Akka.Actor;
using KvStore.Core.PartitionLogs;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>Sends one log's outbox deliveries through the coordinator. Owned by a <see cref="LogActor"/>.</summary>
internal sealed class OutboxCourier(LogContext context, IActorRef self, ITimerScheduler timers)
{
    private readonly Dictionary<long, (OutboxDelivery Delivery, TimeSpan SentAt)> _inFlight = [];
    private long _reportedBytes;

    public void Send(OutboxDelivery delivery)
    {
        var tag = context.Disk.NextLife();
        _inFlight.Add(tag, (delivery, context.Requests.Alarms.Now));
        context.Coordinator()?.Tell(
            PartitionRequests.To(delivery.Destination, delivery, context.Requests), new TaggedRef(self, tag));
        timers.StartSingleTimer(tag, new Tagged(tag, new TimedOut()), 2 * context.Requests.Timeouts.Request);
    }

    /// <summary>Returns the delivery that a reply ends, or its applied part; null if the reply is not for one.</summary>
    public (OutboxDelivery Delivery, bool IsDone)? OnReply(Tagged reply)
    {
        if (!_inFlight.Remove(reply.Tag, out var sent)) return null;
        timers.Cancel(reply.Tag);
        var (delivery, isDone) = PartitionRequests.ReplyIn(reply.Answer) is { } bytes
            ? (sent.Delivery.AppliedBy(bytes), true)
            : (sent.Delivery, false);
        OutboxMetrics.OnDelivery(context.Requests.Alarms.Now - sent.SentAt, delivery.Entries.Count, isDone);
        return (delivery, isDone);
    }

    /// <summary>Sets this log's part of the node's gauge.</summary>
    public void ReportSize(long bytes)
    {
        if (bytes != _reportedBytes) context.Outboxes.Add(bytes - _reportedBytes);
        _reportedBytes = bytes;
    }

    private sealed class TimedOut : ILocalMessage;
}
