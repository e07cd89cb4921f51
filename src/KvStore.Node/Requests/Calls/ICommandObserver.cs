using KvStore.Core.Identity;
using KvStore.Redis.Commands;

namespace KvStore.Node.Calls;

/// <summary>Receives the effects of the commands that this node leads. Called on any thread, so it must not block.</summary>
internal interface ICommandObserver
{
    /// <summary>Whether <see cref="CommandEffects.Commands"/> is needed for a bucket. Called for every command.</summary>
    bool WantsChanges(BucketName bucket);

    /// <summary>Called once a command's change is acknowledged, unless its reply came from a cache.</summary>
    void OnAcknowledged(BucketName bucket, CommandEffects effects);
}
