using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Transport.Loop;

namespace KvStore.Node.Sending;

/// <summary>
/// Completes a task with the first message, or with an alarm after the timeout. The task continues in a
/// work item of its own: outside the replying actor, but without leaving the event loop.
/// </summary>
internal sealed class PendingReply : IReplyHandler, IThreadPoolWorkItem
{
    private readonly TaskCompletionSource<object> _reply = new();
    private readonly Alarms _alarms;
    private readonly IWorkQueue _queue;
    private Alarm? _timeout;
    private object? _message;

    public PendingReply(Alarms alarms, IWorkQueue queue, TimeSpan timeout)
    {
        _alarms = alarms;
        _queue = queue;
        Address = new ReplyAddress(this);
        alarms.Set(ref _timeout, timeout, Address);
    }

    public Task<object> Reply => _reply.Task;

    public IActorRef Address { get; }

    /// <summary>Returns the reply to a message, or an <see cref="Alarm"/> after the timeout.</summary>
    public static Task<object> Ask(Alarms alarms, IWorkQueue queue, IActorRef recipient, object request, TimeSpan timeout)
    {
        var pending = new PendingReply(alarms, queue, timeout);
        recipient.Tell(request, pending.Address);
        return pending.Reply;
    }

    void IThreadPoolWorkItem.Execute() => _reply.SetResult(_message!);

    public void OnReply(object reply)
    {
        var isFirst = Interlocked.CompareExchange(ref _message, reply, null) is null;
        if (!isFirst) return;
        _alarms.Cancel(_timeout);
        _queue.Post(this);
    }
}
