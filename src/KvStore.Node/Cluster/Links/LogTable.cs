using Akka.Actor;
using KvStore.Core.Identity;

namespace KvStore.Node.Links;

/// <summary>
/// This node's log actors, so that a message can go directly to its log. Only <c>LogsActor</c> writes the table; any
/// thread may read it.
/// </summary>
internal sealed class LogTable
{
    private volatile IActorRef?[] _logs = [];

    /// <summary>Set by the node supervisor before the table is read.</summary>
    public IActorRef Parent { get; set; } = ActorRefs.Nobody;

    /// <summary>Returns a partition's log, or the parent, which creates it.</summary>
    public IActorRef For(PartitionId partition) =>
        (_logs is var logs && partition.Value < logs.Length ? logs[partition.Value] : null) ?? Parent;

    /// <summary>Creates an empty table when the parent starts or restarts.</summary>
    internal IActorRef?[] Begin(int partitions) => _logs = new IActorRef?[partitions];
}
