namespace KvStore.Core.PartitionLogs;

/// <summary>Causes a batch. That makes this member lead, finishes the open slot, and delivers the outbox.</summary>
internal sealed class NoChange : IRowFunction
{
    public static readonly NoChange Instance = new();

    public bool IsRead => true;

    public LogResult Run(BatchContext batch, in CallIdentity call) => LogResult.Done();
}
