using System.Diagnostics;
using KvStore.Core.Cells;
using KvStore.Core.Journals;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;
using KvStore.Core.Strong;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// A function that the store or a plugin sends to a partition's leader, in place of a command. Its reply is encoded as bytes.
/// docs/internals/formats/partition-log.md has the grammar.
/// </summary>
internal abstract record RowRequest : IRowFunction
{
    /// <summary>No command and no restore batch begins with this byte.</summary>
    private const byte Format = 0x54;

    public abstract bool IsRead { get; }

    public virtual bool MayStoreValue => !IsRead;

    public virtual bool Scans => false;

    public virtual Evaluation Evaluation => Evaluation.InBatch;

    public static bool IsEncodedIn(ReadOnlyMemory<byte> bytes) => bytes.Span is [Format, ..];

    /// <summary>Whether the bytes are a request that a client may send: one on sorted rows, except an arbitrary write.</summary>
    public static bool IsOpenToClients(ReadOnlyMemory<byte> bytes) => bytes.Span is [Format, 5 or 6 or >= 8 and <= 13, ..];

    /// <summary>Returns null if the bytes are malformed or exceed the request's limits.</summary>
    public static RowRequest? Decode(ReadOnlyMemory<byte> bytes, ILogExtension? extension = null)
    {
        var reader = new FieldReader(bytes);
        reader.Require(reader.Count() == Format);
        RowRequest? request = reader.Count() switch
        {
            1 => OutboxDelivery.Read(ref reader, extension),
            2 => ListStrongKeys.Read(ref reader),
            3 => new CountStrongKeys(reader.Bucket()),
            4 => new FinishImport(),
            5 => GetRows.Read(ref reader),
            6 => ReadRange.Read(ref reader),
            7 => WriteRows.Read(ref reader),
            8 => AwaitOutbox.Read(ref reader),
            9 => AppendEvents.Read(ref reader),
            10 => DeleteEvents.Read(ref reader),
            11 => PutSnapshotPart.Read(ref reader),
            12 => FindSnapshot.Read(ref reader),
            13 => RemoveSnapshots.Read(ref reader),
            14 => extension?.ReadRequest(ref reader),
            15 => new CountStrongKeys(reader.Bucket(), WithRows: true),
            16 => new CountJournal(reader.Bucket()),
            _ => null,
        };
        if (request is SortedRequest sorted && reader.Flag()) request = sorted with { BucketEpoch = reader.Epoch() };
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
            CountStrongKeys { WithRows: false } => 3,
            FinishImport => 4,
            GetRows => 5,
            ReadRange => 6,
            WriteRows => 7,
            AwaitOutbox => 8,
            AppendEvents => 9,
            DeleteEvents => 10,
            PutSnapshotPart => 11,
            FindSnapshot => 12,
            RemoveSnapshots => 13,
            ExtensionRequest => 14,
            CountStrongKeys => 15,
            CountJournal => 16,
            _ => throw new UnreachableException(),
        });
        Write(fields);
        if (this is SortedRequest sorted) fields.Flag(sorted.BucketEpoch is not null);
        if (this is SortedRequest { BucketEpoch: { } epoch }) fields.Epoch(epoch);
        return fields.Written;
    }

    public abstract LogResult Run(BatchContext batch, in CallIdentity call);

    protected static LogResult Reply(ReadOnlyMemory<byte> bytes) => LogResult.Done(bytes);

    protected abstract void Write(FieldBuffer fields);
}
