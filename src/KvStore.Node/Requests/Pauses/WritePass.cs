using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Addresses;

namespace KvStore.Node.Pauses;

/// <summary>A client's request or transaction that has passed the <see cref="WriteGate"/>, until it ends. Thread-safe.</summary>
/// <param name="bucket">Its bucket.</param>
/// <param name="deadline">The time at which it counts as ended without a reply. Its outcome is then unknown.</param>
internal sealed class WritePass(BucketName bucket, TimeSpan deadline) : IReplyHandler
{
    private long _deadlineTicks = deadline.Ticks;
    private IActorRef? _client;

    public BucketName Bucket => bucket;

    public bool IsOpenAt(TimeSpan now) => now.Ticks < Volatile.Read(ref _deadlineTicks);

    public void ExtendTo(TimeSpan later) => Volatile.Write(ref _deadlineTicks, later.Ticks);

    public void End() => Volatile.Write(ref _deadlineTicks, long.MinValue);

    /// <summary>Returns an address that ends the pass with the request's reply, and gives that to the client.</summary>
    public IActorRef EndingWithReplyTo(IActorRef client)
    {
        _client = client;
        return new ReplyAddress(this);
    }

    /// <summary>Releases the client, whose address refers to the request, because the gate keeps the pass for longer.</summary>
    void IReplyHandler.OnReply(object reply)
    {
        End();
        Interlocked.Exchange(ref _client, null)?.Tell(reply, ActorRefs.NoSender);
    }
}
