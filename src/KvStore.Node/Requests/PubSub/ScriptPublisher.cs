using KvStore.Core.Identity;
using KvStore.Core.PubSub;
using KvStore.Node.Calls;
using KvStore.Redis.Commands;

namespace KvStore.Node.PubSub;

/// <summary>Publishes the messages of scripts, once their changes are acknowledged. Thread-safe.</summary>
internal sealed class ScriptPublisher(PubSubHub hub) : ICommandObserver
{
    public bool WantsChanges(BucketName bucket) => false;

    public void OnAcknowledged(BucketName bucket, CommandEffects effects)
    {
        foreach (var (channel, payload, isSharded) in effects.Messages)
            hub.Publish(new Publication(new Topic(isSharded ? TopicKind.ShardChannel : TopicKind.Channel, channel), payload));
    }
}
