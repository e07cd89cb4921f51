using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.PubSub;
using KvStore.Node.Calls;
using KvStore.Node.PubSub;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Keys;

namespace KvStore.Node.Announcements;

/// <summary>
/// Publishes the keyspace events of the changes that this node acknowledges, and of the expiries that it announces. Only one node
/// does so for each change, and publish/subscribe takes the event to the subscribers of all nodes. Thread-safe.
/// </summary>
/// <param name="hub">The node's publish/subscribe.</param>
/// <param name="configured">The classes that apply until a client selects others.</param>
internal sealed class KeyspaceEvents(PubSubHub hub, EventClasses configured) : ICommandObserver
{
    private const EventClasses Channels = EventClasses.KeyspaceChannel | EventClasses.KeyeventChannel;

    private volatile EventClasses _classes = configured;

    public EventClasses Classes
    {
        get => _classes;
        set => _classes = value;
    }

    /// <summary>The bucket that is database 0 in the names of channels. Set when the Redis listener starts.</summary>
    public BucketName FirstBucket { get; set; } = BucketName.Default;

    public bool IncludesExpiries => Includes(EventClasses.Expired);

    public bool Includes(EventClasses any) => _classes is var classes && (classes & any) != 0 && (classes & Channels) != 0;

    public bool WantsChanges(BucketName bucket) => Includes(~(Channels | EventClasses.Expired)) && !bucket.IsReserved;

    public void OnAcknowledged(BucketName bucket, CommandEffects effects)
    {
        foreach (var command in effects.Commands)
        {
            foreach (var keyEvent in command.Events) Publish(bucket, keyEvent);
        }
    }

    /// <summary>Publishes the events of a write that is no command.</summary>
    public void OnWritten(BucketKey key, bool isDelete, bool expires)
    {
        if (_classes == EventClasses.None) return;
        if (!isDelete) Publish(key.Bucket, new KeyEvent(EventClasses.Strings, "set", key.Key.Memory));
        if (isDelete || expires)
            Publish(key.Bucket, new KeyEvent(EventClasses.Generic, isDelete ? "del" : "expire", key.Key.Memory));
    }

    public bool WantsExpiry(BucketKey key) =>
        MessagesOf(key.Bucket, ExpiryOf(key)).Any(message => hub.MayHaveSubscribers(message.Channel.Name));

    public void OnExpired(BucketKey key) => Publish(key.Bucket, ExpiryOf(key));

    public void OnEvicted(BucketKey key) => Publish(key.Bucket, new KeyEvent(EventClasses.Evicted, "evicted", key.Key.Memory));

    private static KeyEvent ExpiryOf(BucketKey key) => new(EventClasses.Expired, "expired", key.Key.Memory);

    private void Publish(BucketName bucket, KeyEvent keyEvent)
    {
        foreach (var message in MessagesOf(bucket, keyEvent)) hub.Publish(message);
    }

    private IEnumerable<Publication> MessagesOf(BucketName bucket, KeyEvent keyEvent)
    {
        var classes = _classes;
        if ((classes & keyEvent.Class) == 0 || bucket.IsReserved || StagingKeys.Contains(keyEvent.Key.Span)) yield break;
        var database =
            Databases.NumberOf(bucket) is var number && (number > 0 || bucket == FirstBucket) ? $"{number}" : bucket.Value;
        // The key is copied, because it may be part of a large request.
        if (classes.HasFlag(EventClasses.KeyspaceChannel))
            yield return Message(
                [.. Encoding.ASCII.GetBytes($"__keyspace@{database}__:"), .. keyEvent.Key.Span],
                Encoding.ASCII.GetBytes(keyEvent.Name));
        if (classes.HasFlag(EventClasses.KeyeventChannel))
            yield return Message(Encoding.ASCII.GetBytes($"__keyevent@{database}__:{keyEvent.Name}"), keyEvent.Key.ToArray());

        static Publication Message(byte[] channel, byte[] payload) => new(new Topic(TopicKind.Channel, channel), payload);
    }
}
