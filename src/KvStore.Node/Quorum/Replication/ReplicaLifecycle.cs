using Akka.Actor;
using KvStore.Core;
using KvStore.Core.Buckets;
using KvStore.Core.Placement;
using KvStore.Node.Actors;

namespace KvStore.Node.Replication;

/// <summary>
/// Tracks whether a replica is open, and queues the requests that arrive while it loads its metadata or deletes the keys of
/// dropped buckets. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) at most <see cref="MaxQueued"/> requests are queued, and they are released in order; (2) a deletion is
/// sent to storage once, and reopening discards it; (3) a replica that is closing never opens again.</para>
/// </summary>
internal sealed class ReplicaLifecycle(IActorRef self, Backlog queued)
{
    /// <summary>The queue is short, because opening or deleting takes one read and at most one sync.</summary>
    private const int MaxQueued = 256;

    private Ring? _ringAfterDeletion;
    private GoneBuckets? _unsentDeletion;

    public bool IsOpening { get; private set; } = true;

    public bool IsClosing { get; private set; }

    public bool IsDeleting => _ringAfterDeletion is not null;

    public bool IsOpen => !IsOpening && !IsClosing && !IsDeleting;

    public bool HasRoom => queued.Count < MaxQueued;

    public void BeginOpening()
    {
        IsOpening = true;
        _ringAfterDeletion = null;
        _unsentDeletion = null;
    }

    public void EndOpening() => IsOpening = false;

    public void BeginClosing() => IsClosing = true;

    /// <summary>Closes the replica to new requests until the keys of the buckets that a ring has dropped are deleted.</summary>
    public void BeginDeletion(Ring ring, GoneBuckets gone)
    {
        _ringAfterDeletion = ring;
        _unsentDeletion = gone;
    }

    /// <summary>Returns the buckets to delete, once for each deletion; otherwise null.</summary>
    public GoneBuckets? TakeDeletion()
    {
        var gone = _unsentDeletion;
        _unsentDeletion = null;
        return gone;
    }

    /// <summary>Returns the ring that caused the deletion.</summary>
    public Ring EndDeletion()
    {
        var ring = _ringAfterDeletion!;
        _ringAfterDeletion = null;
        return ring;
    }

    public void Queue(object request, Requester from)
    {
        Invariant.Check(HasRoom, "a request is queued only while there is room");
        queued.Add(request, from);
    }

    /// <summary>Sends the queued requests to the replica again, with their original senders.</summary>
    public void ReleaseQueued() => queued.Release((request, from) => from.Forward(request, self));
}
