using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Calls;

namespace KvStore.Node.Leaders;

/// <summary>The leader actors of a coordinator, by partition. Owned by the coordinator actor.</summary>
internal sealed class LeaderTable
{
    private readonly Dictionary<PartitionId, Entry> _leaders = [];

    public IEnumerable<IActorRef> All => _leaders.Values.Select(leader => leader.Actor);

    public Entry? Find(PartitionId partition) => _leaders.GetValueOrDefault(partition);

    public Entry Add(PartitionId partition, Entry leader) => _leaders[partition] = leader;

    public void Remove(IActorRef leader)
    {
        foreach (var (partition, known) in _leaders)
        {
            if (known.Actor.Equals(leader)) _leaders.Remove(partition);
        }
    }

    /// <summary>A leader actor. Each request that is sent to it needs a slot of its share.</summary>
    public sealed record Entry(IActorRef Actor, LeaderCapacity.Share Slots);
}
