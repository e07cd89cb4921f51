using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Images;

/// <summary>The messages with which a node pulls an image from another. Any of them may be lost, repeated or delayed.</summary>
/// <param name="Fetch">The receiver's id of the transfer, which no other of its transfers has, even after a restart.</param>
internal abstract record ImageMessage(ulong Fetch)
{
    /// <summary>Asks for an image. It is repeated until an <see cref="Offer"/> or a <see cref="Refused"/> arrives.</summary>
    public sealed record Open(ulong Fetch, PartitionId Partition, ImageKind Kind, RingEpoch Epoch) : ImageMessage(Fetch);

    /// <summary>The source is preparing the image, or others before it.</summary>
    public sealed record Waiting(ulong Fetch) : ImageMessage(Fetch);

    /// <summary>The image can be read.</summary>
    /// <param name="Fetch">The receiver's id.</param>
    /// <param name="Export">The source's id of these bytes. A repeated <see cref="Open"/> may lead to another export.</param>
    /// <param name="Length">The number of bytes.</param>
    public sealed record Offer(ulong Fetch, ulong Export, long Length) : ImageMessage(Fetch);

    /// <summary>Asks for a range of the image, which arrives as one or more <see cref="Chunk"/> messages.</summary>
    public sealed record Read(ulong Fetch, ulong Export, long Offset, int Length) : ImageMessage(Fetch);

    public sealed record Chunk(ulong Fetch, ulong Export, long Offset, ReadOnlyMemory<byte> Bytes) : ImageMessage(Fetch);

    /// <summary>The source has no image for this transfer.</summary>
    public sealed record Refused(ulong Fetch, ImageFailure Failure) : ImageMessage(Fetch);

    /// <summary>The receiver needs the image no longer, possibly because it has found damage in it.</summary>
    public sealed record Close(ulong Fetch, bool IsDamaged) : ImageMessage(Fetch);
}
