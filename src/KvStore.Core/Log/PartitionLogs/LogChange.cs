using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>A change of a member's stored rows or batches.</summary>
internal abstract record LogChange
{
    private LogChange()
    {
    }

    public sealed record WriteRows(IReadOnlyList<RowWrite> Writes) : LogChange;

    public sealed record PutBatch(ulong Slot, LogBatch Batch) : LogChange;

    /// <summary>Both slots are included.</summary>
    public sealed record DeleteBatches(ulong First, ulong Last) : LogChange
    {
        public static readonly DeleteBatches All = new(0, long.MaxValue);
    }
}
