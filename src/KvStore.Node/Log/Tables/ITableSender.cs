using KvStore.Core.Identity;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.Node.Tables;

/// <summary>The partitions and the clock, as the service for tables uses them. Thread-safe.</summary>
internal interface ITableSender
{
    int PartitionCount { get; }

    /// <summary>The cluster version.</summary>
    int Level { get; }

    /// <summary>The monotonic clock of deadlines.</summary>
    TimeSpan Now { get; }

    /// <summary>Returns the deadline of a request that begins now.</summary>
    TimeSpan NewDeadline();

    TransactionId NewTransactionId();

    /// <summary>Runs a call at the leader of a partition. A write is applied at most once.</summary>
    /// <exception cref="TableException">The call was not done, or its outcome is unknown.</exception>
    Task<CallReply> Send(PartitionId partition, TableCall call, TimeSpan deadline);

    /// <summary>Like <see cref="Send"/>, for an eventually consistent read that the nearest replica may answer.</summary>
    Task<CallReply> SendNearby(PartitionId partition, TableCall call, TimeSpan deadline) => Send(partition, call, deadline);

    /// <summary>Waits before another attempt. Returns false at once if that would begin after the deadline.</summary>
    Task<bool> Pause(int attempts, TimeSpan deadline);
}
