using KvStore.Core.Identity;

namespace KvStore.Backups.Full;

/// <summary>
/// The cluster operations that a backup needs. A method that addresses one node throws <see cref="NodeUnavailableException"/> if
/// that node fails the request.
/// </summary>
internal interface IBackupSource
{
    /// <summary>Returns the current members, including unreachable ones.</summary>
    Task<IReadOnlyList<NodeId>> Members(CancellationToken cancelled);

    /// <summary>Returns the counts of the buckets that can be counted.</summary>
    Task<IReadOnlyList<BucketCount>> Counts(NodeId asked, CancellationToken cancelled);

    Task<string> ChecksumOf(Checkpoint checkpoint, string file, CancellationToken cancelled);

    /// <summary>Fills all of <paramref name="piece"/>.</summary>
    Task Read(Checkpoint checkpoint, string file, long offset, Memory<byte> piece, CancellationToken cancelled);
}

/// <summary>Thrown when a node must be omitted from the backup. The message gives the reason in complete sentences.</summary>
internal sealed class NodeUnavailableException(string message) : Exception(message);
