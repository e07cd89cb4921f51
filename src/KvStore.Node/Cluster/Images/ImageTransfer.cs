using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Node.Images;

internal enum ImageDirection
{
    In,
    Out,
}

/// <summary>The progress of an image that this node receives or sends.</summary>
/// <param name="Direction">Whether this node receives or sends it.</param>
/// <param name="Peer">The other node.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Kind">The part of the partition.</param>
internal sealed record ImageTransfer(ImageDirection Direction, NodeId Peer, PartitionId Partition, ImageKind Kind)
{
    public long BytesDone { get; init; }

    /// <summary>The size of the image; 0 until its source has prepared it.</summary>
    public long Length { get; init; }
}
