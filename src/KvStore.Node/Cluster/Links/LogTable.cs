using Akka.Actor;
using KvStore.Core.Identity;

namespace KvStore.Node.Links;

/// <summary>
/// The addresses of this node's logs, so that a message can go directly to its shard. Only <c>LogsActor</c> writes the table;
/// any thread may read it.
/// </summary>
internal sealed class LogTable
{
    private volatile IActorRef[] _logs = [];

    /// <summary>Set by the node supervisor before the table is read.</summary>
    public IActorRef Parent { get; set; } = ActorRefs.Nobody;

    /// <summary>Returns a partition's log, or the parent until it has started.</summary>
    public IActorRef For(PartitionId partition) =>
        _logs is var logs && partition.Value < logs.Length ? logs[partition.Value] : Parent;

    /// <summary>Sets the addresses when the parent starts or restarts.</summary>
    internal void Publish(IActorRef[] logs) => _logs = logs;
}
