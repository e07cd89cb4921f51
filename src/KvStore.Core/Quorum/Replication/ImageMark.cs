using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Replication;

/// <summary>
/// The record that keeps a replica closed while its keys are an image. It is written before the image replaces the keys, and
/// again, with the summary, afterwards. It is deleted when the replica adopts the image as a primary, or together with the keys.
/// </summary>
/// <param name="Epoch">The <see cref="Ring.ImageEpochOf"/> with which the move coordinator has asked for the image.</param>
/// <param name="Summary">Null until the image is installed.</param>
internal sealed record ImageMark(RingEpoch Epoch, ImageSummary? Summary)
{
    /// <summary>Bytes that are no mark yield one whose image is discarded.</summary>
    public static ImageMark Read(ReadOnlySpan<byte> bytes) => bytes.Length < ImageSummary.EpochSize
        ? new ImageMark(RingEpoch.None, Summary: null)
        : new ImageMark(ImageSummary.ReadEpoch(bytes), ImageSummary.Read(bytes[ImageSummary.EpochSize..]));

    /// <summary>Whether a partition still waits for the move for which an image was requested in an epoch.</summary>
    public static bool IsAwaited(Ring ring, PartitionId partition, RingEpoch epoch) =>
        ring.PhaseOf(partition) == MovePhase.Waiting && ring.ImageEpochOf(partition) == epoch;

    public byte[] ToBytes()
    {
        Span<byte> epoch = stackalloc byte[ImageSummary.EpochSize];
        ImageSummary.WriteEpoch(epoch, Epoch);
        return [.. epoch, .. Summary?.ToBytes() ?? []];
    }

    public ImageUse UseIn(Ring ring, PartitionId partition, NodeId self)
    {
        // The node has crashed during the installation. It has either its old keys or the image, and no tree for them.
        if (Summary is null)
            return ImageUse.Discard;
        if (IsAwaited(ring, partition, Epoch))
            return ImageUse.Keep;

        // The move began right after the mark's epoch: for any later one, the coordinator has asked this node again. In every
        // other ring, keys may have been reaped since the image was taken.
        return ring.IsBeingFilled(partition, self) ? ImageUse.Adopt : ImageUse.Discard;
    }

    /// <summary>
    /// Returns the metadata of the primary that adopts the image. It is incomplete, because an image lacks later writes, and
    /// those that only other primaries have. It has the source's fence, so it deletes the buckets that are gone since.
    /// </summary>
    public ReplicaMeta MetaAfterAdoption(ReplicaMeta stored) =>
        ReplicaMeta.ToBeFilled with { Fence = Summary!.Fence, Term = stored.Term };
}

/// <summary>What a replica does with the keys of an <see cref="ImageMark"/>.</summary>
internal enum ImageUse
{
    /// <summary>It stays closed, because the move has not begun.</summary>
    Keep,

    /// <summary>It opens with them as an incomplete primary.</summary>
    Adopt,

    /// <summary>It deletes them, and opens without keys.</summary>
    Discard,
}
