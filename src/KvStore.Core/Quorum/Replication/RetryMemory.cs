using KvStore.Core.Leaders;

namespace KvStore.Core.Replication;

/// <summary>What the replicas of a shard remember in order to recognize retries. They share one limit.</summary>
/// <param name="maxBytes">The limit. Request ids and replies get half of it each.</param>
internal sealed class RetryMemory(long maxBytes = 16 << 20)
{
    public RequestTable Requests { get; } = new(maxBytes / 2);

    public ReplyBudget Replies { get; } = new(maxBytes / 2);
}
