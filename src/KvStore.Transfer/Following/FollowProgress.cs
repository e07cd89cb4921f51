using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>What the work folder records about an import from a server, beside the shadow copy.</summary>
/// <param name="Cluster">The ID of the cluster that it writes to.</param>
/// <param name="Generation">The generation of that cluster's ring when the import began.</param>
/// <param name="Epoch">The number of that ring.</param>
/// <param name="Mapping">The keys and their buckets.</param>
internal sealed record FollowProgress(string Cluster, uint Generation, ulong Epoch, KeyMapping Mapping)
{
    /// <summary>Set when clients may have begun to use the cluster. To follow again would overwrite their writes.</summary>
    public DateTimeOffset? FinishedAt { get; init; }
}
