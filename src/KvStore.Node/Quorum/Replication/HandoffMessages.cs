using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Storage.Images;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// The messages between the handoff actors and the replicas of the same node. A request that a replica cannot serve yet may get
/// no reply; the handoff retries it.
/// </summary>
internal static class HandoffMessages
{
    /// <summary>A request to the replica of a partition.</summary>
    public interface IRequest : ILocalMessage
    {
        PartitionId Partition { get; }
    }

    /// <summary>Requests <see cref="ImageFound"/> for the partition's epoch. Any other image is deleted first.</summary>
    public sealed record FindImage(PartitionId Partition, RingEpoch Epoch) : IRequest;

    public sealed record ImageFound(bool IsInstalled) : ILocalMessage;

    /// <summary>Makes a fallback retire its dots and refuse requests. The reply is <see cref="Vacated"/>.</summary>
    public sealed record Vacate(PartitionId Partition) : IRequest;

    /// <summary>The replica has answered its last write. <paramref name="Vacancy"/> is valid until it admits another.</summary>
    public sealed record Vacated(long Vacancy) : ILocalMessage;

    /// <summary>Deletes all keys of a vacated replica. The caller has since found no hint for them. There is no reply.</summary>
    public sealed record DropKeys(PartitionId Partition, long Vacancy) : IRequest;

    /// <summary>Like <see cref="DropKeys"/>, but replaces them with an image. The reply is <see cref="ImageFound"/>.</summary>
    public sealed record InstallImage(PartitionId Partition, long Vacancy, RingEpoch Epoch, RangeImport Image) : IRequest;

    /// <summary>
    /// Makes a primary compare its hash tree with each source, and record that it is complete. The reply is
    /// <see cref="Filled"/>.
    /// </summary>
    public sealed record Fill(PartitionId Partition, RingEpoch Epoch, ImmutableArray<NodeId> Sources) : IRequest;

    /// <summary>The replica is complete. The metadata that records this may not be on disk yet.</summary>
    public sealed record Filled(RingEpoch Epoch) : ILocalMessage;
}
