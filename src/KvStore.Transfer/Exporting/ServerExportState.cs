using KvStore.Core.Changes;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Exporting;

/// <summary>What the work folder records about an export to a server. The cluster keeps its positions.</summary>
/// <param name="Cluster">The ID of the cluster that it reads.</param>
/// <param name="Mapping">The keys and their buckets.</param>
/// <param name="Server">The server as it was when the positions began.</param>
/// <param name="Start">Where they began.</param>
internal sealed record ServerExportState(string Cluster, KeyMapping Mapping, ServerIdentity Server, FeedStart Start)
{
    /// <summary>The name of its positions, which no other export has.</summary>
    public string Reader { get; init; } = $"export-{Guid.NewGuid():N}";

    /// <summary>The number of values that Redis has refused.</summary>
    public long Skipped { get; init; }

    /// <summary>Set when clients may have begun to use Redis. To follow again would overwrite their writes.</summary>
    public DateTimeOffset? FinishedAt { get; init; }
}
