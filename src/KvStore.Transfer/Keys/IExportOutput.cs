using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Keys;

/// <summary>The destination of an export's rows.</summary>
internal interface IExportOutput : IDisposable
{
    /// <summary>The position at which the scan starts.</summary>
    ExportPosition Start { get; }

    void Write(FileRow row);

    /// <summary>Writes output that is already encoded. An export uses either this or rows.</summary>
    void WriteBytes(ReadOnlySpan<byte> bytes);

    /// <summary>Signals that exactly the rows before this position have been written.</summary>
    void Reach(ExportPosition place);

    void Finish(ExportPosition end);
}

/// <summary>A position in the scan of all buckets, with the totals up to it.</summary>
/// <param name="Bucket">The number of finished buckets.</param>
/// <param name="Position">The scan position in the next bucket.</param>
/// <param name="Keys">The number of keys exported.</param>
/// <param name="Rows">The number of values exported.</param>
internal readonly record struct ExportPosition(int Bucket, ulong Position, long Keys, long Rows)
{
    /// <summary>The cursor in the next table, or that of a <see cref="PagedScan"/>; null before the first page.</summary>
    public string? After { get; init; }

    /// <summary>The number of keys that were left out, because they changed during every attempt to read them.</summary>
    public long LeftOut { get; init; }

    /// <summary>The number of streams that have settings and records of IDMP, which not every format can hold.</summary>
    public long IdempotentStreams { get; init; }
}
