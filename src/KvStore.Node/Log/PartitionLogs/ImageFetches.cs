using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Images;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// The children of a <see cref="LogShardActor"/> that fetch images, at most one for each log. Owned by the shard; not
/// thread-safe.
/// </summary>
internal sealed class ImageFetches(ImageContext images, IActorContext shard)
{
    private readonly Dictionary<PartitionId, IActorRef> _fetches = [];

    public void Start(PartitionId partition, NodeId source, RingEpoch epoch) =>
        _fetches.Add(partition, shard.ActorOf(ImageFetchActor.Props(images, source, partition, ImageKind.Rows, epoch)));

    /// <summary>Stops a log's fetch, which deletes an image that was not installed.</summary>
    public void Stop(PartitionId partition)
    {
        _fetches.Remove(partition, out var fetch);
        if (fetch is not null) shard.Stop(fetch);
    }

    /// <summary>Returns the partition of a child, or null if it has been stopped.</summary>
    public PartitionId? PartitionOf(IActorRef child)
    {
        foreach (var (partition, fetch) in _fetches)
        {
            if (fetch.Equals(child)) return partition;
        }
        return null;
    }
}
