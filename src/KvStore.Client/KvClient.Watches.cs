using System.Runtime.CompilerServices;
using KvStore.Client.Requests;
using KvStore.Core.Announcements;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Client;

/// <summary>Watches. Each keeps one request open at one node, and begins again at another when that node fails.</summary>
public sealed partial class KvClient
{
    private static readonly TimeSpan WatchTimeout = 2 * AnnouncementProtocol.Watch.MaxWait;
    private static readonly TimeSpan WatchRetryAfter = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Reports the changes of a key until the enumeration is canceled. The first event is <see cref="KeyChangeKind.LookAgain"/>.
    /// A program that reads the key after each event misses no lasting change. While no node answers, the watch waits.
    /// </summary>
    /// <param name="key">1 to 2,048 bytes. It need not exist.</param>
    /// <param name="bucket">The key's bucket; null for the client's default.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <exception cref="KvException">The bucket does not exist, or the node refuses the watch.</exception>
    public IAsyncEnumerable<KeyChange> WatchAsync(
        Key key, BucketName? bucket = null, CancellationToken cancellationToken = default) =>
        new ContextFreeEnumerable<KeyChange>(Watch(Interest.In(NameOf(key, bucket)), cancellationToken));

    /// <summary>Like <see cref="WatchAsync"/>, for all keys that begin with a prefix.</summary>
    /// <param name="prefix">At most 2,048 bytes; empty for the whole bucket.</param>
    /// <param name="bucket">The keys' bucket; null for the client's default.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <exception cref="KvException">The bucket does not exist, or the node refuses the watch.</exception>
    public IAsyncEnumerable<KeyChange> WatchPrefixAsync(
        ReadOnlyMemory<byte> prefix, BucketName? bucket = null, CancellationToken cancellationToken = default)
    {
        if (prefix.Length > Key.MaxLength)
            throw new ArgumentException(
                $"A prefix has at most {Key.MaxLength} bytes; this one has {prefix.Length}.", nameof(prefix));
        return new ContextFreeEnumerable<KeyChange>(
            Watch(Interest.InPrefix(bucket ?? _options.Bucket, prefix.ToArray()), cancellationToken));
    }

    private static KeyChange ChangeOf(Announcement change) => new(
        change.Kind switch
        {
            AnnouncementKind.Deleted => KeyChangeKind.Deleted,
            AnnouncementKind.Expired => KeyChangeKind.Expired,
            _ => KeyChangeKind.Changed,
        },
        change.Key.Key);

    private async IAsyncEnumerable<KeyChange> Watch(Interest interest, [EnumeratorCancellation] CancellationToken cancelled)
    {
        var call = new WatchCall(NewWatchId(), interest, WatchTimeout);
        try
        {
            while (true)
            {
                // Not observed: the time that a watch waits for a change is no request's duration.
                var (reply, refusal) = await Ask<WatchResult>(call, call.Timeout, cancelled);
                if (refusal is not null) throw new KvException(refusal);
                if (reply is null)
                {
                    call = call.Elsewhere(NewWatchId());
                    await Pause(WatchRetryAfter, cancelled);
                    continue;
                }
                call = call with { Node = reply.Node, Replies = reply.Replies };
                if (reply.LooksAgain) yield return new KeyChange(KeyChangeKind.LookAgain);
                foreach (var change in reply.Changes) yield return ChangeOf(change);
            }
        }
        finally
        {
            if (!_isEnded) _actor.Tell(call with { Ends = true }, Akka.Actor.ActorRefs.Nobody);
        }
    }

    private RequestId NewWatchId() => new(_seed, NextRandom());
}
