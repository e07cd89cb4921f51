using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Images;

/// <summary>Asks a partition's replica or log for an image. It answers through the request, or lets the request expire.</summary>
/// <param name="Partition">The partition, which exists in this node's ring.</param>
/// <param name="Epoch">The epoch that the receiver has named. This node's ring may be older.</param>
/// <param name="Receiver">The member that asks.</param>
/// <param name="Request">Takes the answer.</param>
internal sealed record ExportImage(PartitionId Partition, RingEpoch Epoch, NodeId Receiver, ImageRequest Request) : ILocalMessage;
