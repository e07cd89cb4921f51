using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>A request to repair this node's log of a partition. Its reply may be lost, so the sender repeats it.</summary>
internal interface ILogCommand : ILocalMessage
{
    PartitionId Partition { get; }
}

/// <summary>Asks whether a damaged block of the log may be dropped. The reply waits until a copy has begun.</summary>
internal sealed record LogDamaged(PartitionId Partition) : ILogCommand
{
    /// <summary>Whether to continue without the block if no member offers a copy.</summary>
    public bool AcceptsRisk { get; init; }
}

/// <summary>The log has durably stopped relying on all that it stored before <see cref="LogDamaged"/>.</summary>
internal sealed record LogDamageContained(PartitionId Partition) : ILocalMessage;

/// <summary>Has the members compare their rows now. The reply is <see cref="LogVerified"/>.</summary>
internal sealed record VerifyLog(PartitionId Partition) : ILogCommand
{
    /// <summary>Whether this member may continue from the best copy if too many members have lost their votes.</summary>
    public bool AcceptsRisk { get; init; }
}

/// <summary>Reports whether the reachable members have compared their rows, and found them equal.</summary>
internal sealed record LogVerified(PartitionId Partition, bool IsSound) : ILocalMessage;
