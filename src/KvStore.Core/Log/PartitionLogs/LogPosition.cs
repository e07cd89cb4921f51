namespace KvStore.Core.PartitionLogs;

/// <summary>The end of a slot in a partition's log. The default is the empty log.</summary>
/// <param name="Slot">The slot, counted from 1.</param>
/// <param name="Offset">The size of all batches up to this one, from which the lag of a member in bytes follows.</param>
internal readonly record struct LogPosition(ulong Slot, ulong Offset)
{
    public LogPosition After(LogBatch batch) => new(Slot + 1, Offset + (ulong)batch.Encoded.Length);

    public static LogPosition Min(LogPosition a, LogPosition b) => a.Slot <= b.Slot ? a : b;
}
