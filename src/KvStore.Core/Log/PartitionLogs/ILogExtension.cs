using KvStore.Core.Binary;
using KvStore.Core.Counting;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Requests, outbox entries and scheduled work that another project defines on the logs' rows. Only leaders run them. Pure and
/// thread-safe.
/// </summary>
internal interface ILogExtension
{
    /// <summary>Returns null if the request is unknown.</summary>
    ExtensionRequest? ReadRequest(ref FieldReader reader);

    /// <summary>Returns null if the change is unknown.</summary>
    DeferredChange? ReadChange(ref FieldReader reader);

    /// <summary>Does a limited part of the work that is due, and schedules the rest. It is part of every sweep.</summary>
    void Sweep(BatchContext batch);

    /// <summary>Begins the repairs that follow a rewind. It is part of the <see cref="LogResumption"/>.</summary>
    void Resume(BatchContext batch);

    /// <summary>Begins to replace the ids that a restored cluster must not share with its original.</summary>
    void ResumeRestored(BatchContext batch);

    /// <summary>Enumerates the rows of a bucket that hold totals.</summary>
    IEnumerable<(byte[] Key, RowCounts Counts)> Totals(IRowReader rows, BucketRows bucket);

    /// <summary>Returns the totals in a row, or null. The key is the part after <see cref="BucketRows.Tables"/>.</summary>
    RowCounts? CountsIn(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value);
}

/// <summary>A request that an <see cref="ILogExtension"/> decodes. Only nodes may send it.</summary>
internal abstract record ExtensionRequest : RowRequest;

/// <summary>The decoded rows that the functions of an <see cref="ILogExtension"/> share within one batch.</summary>
internal interface IBatchCache
{
    /// <summary>Writes the changes to the rows.</summary>
    void Flush();
}
