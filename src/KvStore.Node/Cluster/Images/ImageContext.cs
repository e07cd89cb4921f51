using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Images;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.Health;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.Images;

/// <summary>The immutable dependencies of the actors that send and receive a node's images.</summary>
/// <param name="Disk">The node's data set.</param>
/// <param name="Ring">The current ring.</param>
/// <param name="LinkTo">Returns the link to another node.</param>
/// <param name="Transfers">Records the progress of transfers.</param>
internal sealed record ImageContext(NodeDisk Disk, CurrentRing Ring, Func<NodeId, IActorRef> LinkTo, ImageTransfers Transfers)
{
    /// <summary>Returns the actor that answers an <see cref="ExportImage"/>.</summary>
    public required Func<PartitionId, ImageKind, IActorRef> OwnerOf { get; init; }

    public required ImageRoutes Routes { get; init; }

    public CurrentHealth Health { get; init; } = new();

    public ImageOptions Options { get; init; } = new();

    /// <summary>Returns the engine's keys that an image holds.</summary>
    public static (byte[] Begin, byte[] End) RangeOf(PartitionId partition, ImageKind kind) =>
        kind == ImageKind.Keys ? DataKeys.KeysOf(partition) : DataKeys.RowsOf(partition);

    /// <summary>Encodes the message on the caller's thread, so the caller may reuse its bytes afterwards.</summary>
    public void Send(NodeId to, ImageMessage message) =>
        LinkTo(to).Tell(new EncodedMessage(new ImageProtocol.ImageEnvelope(message)), ActorRefs.NoSender);
}
