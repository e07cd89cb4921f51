using System.Diagnostics;
using KvStore.Core.Cells;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;
using KvStore.Core.Strong;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// A function that the store itself sends to a partition's leader, in place of a command. Its reply is encoded as bytes.
/// docs/formats/partition-log.md has the grammar.
/// </summary>
internal abstract record RowRequest : IRowFunction
{
    /// <summary>No command and no restore batch begins with this byte.</summary>
    private const byte Format = 0x54;

    public abstract bool IsRead { get; }

    public virtual bool MayStoreValue => !IsRead;

    public virtual bool Scans => false;

    public static bool IsEncodedIn(ReadOnlyMemory<byte> bytes) => bytes.Span is [Format, ..];

    /// <summary>Returns null if the bytes are malformed or exceed the request's limits.</summary>
    public static RowRequest? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        reader.Require(reader.Count() == Format);
        RowRequest? request = reader.Count() switch
        {
            1 => OutboxDelivery.Read(ref reader),
            2 => ListStrongKeys.Read(ref reader),
            3 => new CountStrongKeys(reader.Bucket()),
            4 => new FinishImport(),
            5 => GetRows.Read(ref reader),
            6 => ReadRange.Read(ref reader),
            7 => WriteRows.Read(ref reader),
            _ => null,
        };
        return reader.IsDone ? request : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        fields.Count(Format);
        fields.Count(this switch
        {
            OutboxDelivery => 1,
            ListStrongKeys => 2,
            CountStrongKeys => 3,
            FinishImport => 4,
            GetRows => 5,
            ReadRange => 6,
            WriteRows => 7,
            _ => throw new UnreachableException(),
        });
        Write(fields);
        return fields.Written;
    }

    public abstract LogResult Run(BatchContext batch, in CallIdentity call);

    protected static LogResult Reply(ReadOnlyMemory<byte> bytes) => LogResult.Done(bytes);

    protected abstract void Write(FieldBuffer fields);
}
