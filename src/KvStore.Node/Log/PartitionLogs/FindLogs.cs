using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Rows;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>Finds the partitions of a shard that have a log on disk. Its result is a <see cref="Found"/>.</summary>
internal sealed class FindLogs(IActorRef replyTo, List<PartitionId> partitions) : DiskJob(replyTo, default)
{
    protected override (object, long) Run(LsmStore store) =>
        (new Found(partitions.FindAll(partition => IsStored(store, partition))), 0);

    /// <summary>The log's own driver reports an unreadable state.</summary>
    private static bool IsStored(LsmStore store, PartitionId partition)
    {
        try
        {
            return new StoredLog(store, new LogKeys(partition)).ReadState() is not null;
        }
        catch (RowsUnavailableException)
        {
            return true;
        }
    }

    public sealed record Found(List<PartitionId> Partitions) : ILocalMessage;
}
