using Akka.Actor;

namespace KvStore.Transport.Loop;

/// <summary>
/// Sends an actor the message that ends its batch, after the work that is already queued in the process. Thread-safe.
/// </summary>
internal sealed class DeferredTell(IActorRef to, object message) : IThreadPoolWorkItem
{
    /// <summary>Without a loop, it is sent at once if the thread pool has no queued work, to save waking a thread.</summary>
    public static void Tell(EventLoop? loop, IActorRef to, object message)
    {
        if (loop is not null) loop.Defer(new DeferredTell(to, message));
        else if (ThreadPool.PendingWorkItemCount == 0) to.Tell(message, ActorRefs.NoSender);
        else ThreadPoolQueue.Instance.Defer(new DeferredTell(to, message));
    }

    void IThreadPoolWorkItem.Execute() => to.Tell(message, ActorRefs.NoSender);
}
