using Akka.Actor;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Counting;

/// <summary>A message that an actor passes to its <c>PartitionCounts</c>. The set of subtypes is closed.</summary>
internal abstract record CountMessage : ILocalMessage
{
    private CountMessage()
    {
    }

    /// <summary>
    /// A query that the partition's replica has admitted, because this node is a complete primary in the query's epoch.
    /// </summary>
    public sealed record Asked(ReplicaProtocol.CountReplica Request, IActorRef Requester) : CountMessage;

    /// <summary>A bucket that has no count was written to.</summary>
    public sealed record Changed(BucketName Bucket) : CountMessage;

    /// <summary>The count of the keys that were stored when the recount started; null if a record was unreadable.</summary>
    public sealed record Recounted(MaintainedCount For, KeyCount? Count) : CountMessage
    {
        /// <summary>Those of <see cref="Recounts.Request.Others"/> that had no state in the partition.</summary>
        public IReadOnlyList<BucketName> Unused { get; init; } = [];

        /// <inheritdoc cref="MaintainedCount.HasDueIndex"/>
        public bool HasDueIndex { get; init; }
    }
}
