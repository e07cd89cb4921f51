using System.Buffers.Binary;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// What a replica must know of an image of keys, which the image carries as its attachment. It has nothing of the source's
/// identity, such as its incarnation: two replicas would then mint the same dots.
/// </summary>
/// <param name="Fence">The source's fence. The image still has the keys of buckets that were dropped or emptied later.</param>
/// <param name="Tree">The hash tree of exactly the image's states.</param>
internal sealed record ImageSummary(RingEpoch Fence, HashTree Tree)
{
    public const int EpochSize = sizeof(uint) + sizeof(ulong);

    /// <summary>Returns null if the bytes are no summary.</summary>
    public static ImageSummary? Read(ReadOnlySpan<byte> bytes) =>
        bytes.Length > EpochSize && HashTree.TryRead(bytes[EpochSize..], out var tree) ? new(ReadEpoch(bytes), tree) : null;

    public static RingEpoch ReadEpoch(ReadOnlySpan<byte> bytes) =>
        new(BinaryPrimitives.ReadUInt32BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes[sizeof(uint)..]));

    public static void WriteEpoch(Span<byte> bytes, RingEpoch epoch)
    {
        BinaryPrimitives.WriteUInt32BigEndian(bytes, epoch.Generation);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[sizeof(uint)..], epoch.Number);
    }

    public byte[] ToBytes()
    {
        var bytes = new byte[EpochSize + Tree.SerializedSize];
        WriteEpoch(bytes, Fence);
        Tree.Write(bytes.AsSpan(EpochSize));
        return bytes;
    }
}
