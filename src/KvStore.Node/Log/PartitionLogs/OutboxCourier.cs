using Akka.Actor;
using KvStore.Core.PartitionLogs;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;

namespace KvStore.Node.PartitionLogs;

/// <summary>Sends one log's outbox deliveries through the coordinator. Owned by a <see cref="LogDriver"/>.</summary>
internal sealed class OutboxCourier(LogContext context, IActorRef self, MessageBatcher messages)
{
    private readonly Dictionary<long, (OutboxDelivery Delivery, TimeSpan SentAt, Alarm? Timeout)> _inFlight = [];
    private long _reportedBytes;

    public void Send(OutboxDelivery delivery)
    {
        var tag = context.Disk.NextLife();
        var replyTo = new TaggedRef(self, tag);
        var now = context.Requests.Alarms.Now;
        var timeout = default(Alarm);
        context.Requests.Alarms.SetAt(ref timeout, now + 2 * context.Requests.Timeouts.Request, replyTo);
        _inFlight.Add(tag, (delivery, now, timeout));
        if (context.Coordinator() is { } coordinator)
            messages.Tell(coordinator, PartitionRequests.To(delivery.Destination, delivery, context.Requests), replyTo);
    }

    /// <summary>Returns the delivery that a reply ends, or its applied part; null if the reply is not for one.</summary>
    public (OutboxDelivery Delivery, bool IsDone)? OnReply(Tagged reply)
    {
        if (!_inFlight.Remove(reply.Tag, out var sent)) return null;
        context.Requests.Alarms.Cancel(sent.Timeout);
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
}
