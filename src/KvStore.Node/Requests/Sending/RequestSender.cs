using System.Runtime.InteropServices;
using Akka.Actor;
using KvStore.Core.Routing;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Overload;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Sending;

/// <summary>
/// Sends the requests of ports, tables and transactions to this node's coordinator. Each <see cref="PendingRequest"/> makes
/// its own attempts. The attempts of one iteration of the loop leave in one pass, and the replies are handled in another. A pass
/// reads the clock and takes the lock once. Thread-safe.
/// </summary>
internal sealed class RequestSender
{
    private readonly Func<IActorRef> _coordinator;
    private readonly Lock _gate = new();
    private readonly MessageBatcher _batcher = new();
    private readonly RequestTimeouts _timeouts;
    private readonly List<TimeSpan> _ended = [];

    /// <param name="coordinator">Returns this node's coordinator, which may start later.</param>
    /// <param name="time">The clock of the deadlines, and the timers.</param>
    /// <param name="queue">Runs the passes.</param>
    public RequestSender(Func<IActorRef> coordinator, TimeProvider time, IWorkQueue queue)
    {
        _coordinator = coordinator;
        _timeouts = new RequestTimeouts(time, _gate);
        Time = time;
        Queue = queue;
        Unsent = new RequestInbox(queue, SendAttempts);
        Answered = new RequestInbox(queue, HandleReplies);
    }

    /// <summary>Counts the attempts in flight as load, unless it is null.</summary>
    public AdmissionGate? Admission { get; set; }

    /// <summary>The extra wait for a reply, beyond the request's budget.</summary>
    public TimeSpan Grace { get; init; } = RequestAttempts.Grace;

    public IWorkQueue Queue { get; }

    public TimeProvider Time { get; }

    /// <summary>The requests whose next attempt is due.</summary>
    private RequestInbox Unsent { get; }

    /// <summary>The requests whose attempt has ended.</summary>
    internal RequestInbox Answered { get; }

    /// <summary>Returns a sender for the node's own requests, whose deadlines are on the scheduler's monotonic clock.</summary>
    public static RequestSender OfNode(ActorSystem system, Func<IActorRef> coordinator, AdmissionGate? admission = null) =>
        new(coordinator, new SchedulerTime(system.Scheduler), PortFailures.Get(system).Queue) { Admission = admission };

    public PortTicket NewTicket() => new(Admission, Queue);

    /// <summary>Queues a request's next attempt.</summary>
    public void Enqueue(PendingRequest request)
    {
        Admission?.OnQueued();
        Unsent.Add(request);
    }

    private void SendAttempts()
    {
        lock (_gate)
        {
            var next = Unsent.TakeAll();
            var coordinator = _coordinator();
            var now = Time.GetElapsedTime(0);
            var total = 0;
            for (var queued = next; queued is not null; queued = queued.Next) total++;
            var sentAt = Admission?.OnSent(total) ?? default;
            for (var count = 1; next is { } request; count++)
            {
                next = request.Next;
                request.Next = null;
                request.SentAt = sentAt;
                var message = request.BeginAttempt(now, _timeouts);
                if (message is not null) _batcher.Tell(coordinator, message, new ReplyAddress(request.Receiver));
                else Answered.Add(request);
                if (count % BatchProtocol.MaxEntries == 0) _batcher.Flush();
            }
            _batcher.Flush();
        }
    }

    private void HandleReplies()
    {
        var next = Answered.TakeAll();
        lock (_gate)
        {
            for (var ended = next; ended is not null; ended = ended.Next)
            {
                _timeouts.Remove(ended);
                _ended.Add(ended.SentAt);
            }
            Admission?.OnEnded(CollectionsMarshal.AsSpan(_ended));
            _ended.Clear();
        }
        var time = new ReplyTime(Time.GetTimestamp());
        var now = Time.GetElapsedTime(0, time.Timestamp);
        while (next is { } request)
        {
            next = request.Next;
            request.Next = null;
            request.OnAttemptEnded(now, ref time);
        }
    }
}
