using System.Diagnostics;
using KvStore.Core.Binary;
using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.SortedRows;
using KvStore.Core.Strong;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// A function that the store or a plugin sends to a partition's leader, in place of a command. Its reply is encoded as bytes.
/// docs/internals/formats/partition-log.md has the grammar.
/// </summary>
internal abstract record RowRequest : IRowFunction
{
    public abstract bool IsRead { get; }

    public virtual bool MayStoreValue => !IsRead;

    public virtual bool Scans => false;

    public virtual Evaluation Evaluation => Evaluation.InBatch;

    /// <summary>Whether the bytes are a request that a client may send: one on sorted rows, except an arbitrary write.</summary>
    public static bool IsOpenToClients(ReadOnlyMemory<byte> bytes) =>
        KindOf(bytes) is RequestKind.GetRows or RequestKind.ReadRange or RequestKind.AwaitOutbox or RequestKind.AppendEvents
            or RequestKind.DeleteEvents or RequestKind.PutSnapshotPart or RequestKind.FindSnapshot or RequestKind.RemoveSnapshots
            or RequestKind.ImportEvents or RequestKind.ImportEntries;

    /// <summary>Returns null if the bytes are malformed or exceed the request's limits.</summary>
    public static RowRequest? Decode(ReadOnlyMemory<byte> bytes, ILogExtension? extension = null)
    {
        var reader = new FieldReader(bytes);
        reader.Require(reader.Count() == InvocationFormat.Rows);
        RowRequest? request = (RequestKind)reader.Count(byte.MaxValue) switch
        {
            RequestKind.OutboxDelivery => OutboxDelivery.Read(ref reader, extension),
            RequestKind.ListStrongKeys => ListStrongKeys.Read(ref reader),
            RequestKind.CountStrongKeys => new CountStrongKeys(reader.Bucket()),
            RequestKind.GetRows => GetRows.Read(ref reader),
            RequestKind.ReadRange => ReadRange.Read(ref reader),
            RequestKind.WriteRows => WriteRows.Read(ref reader),
            RequestKind.AwaitOutbox => AwaitOutbox.Read(ref reader),
            RequestKind.AppendEvents => AppendEvents.Read(ref reader),
            RequestKind.DeleteEvents => DeleteEvents.Read(ref reader),
            RequestKind.PutSnapshotPart => PutSnapshotPart.Read(ref reader),
            RequestKind.FindSnapshot => FindSnapshot.Read(ref reader),
            RequestKind.RemoveSnapshots => RemoveSnapshots.Read(ref reader),
            RequestKind.Extension => extension?.ReadRequest(ref reader),
            RequestKind.CountStrongKeysWithRows => new CountStrongKeys(reader.Bucket(), WithRows: true),
            RequestKind.CountJournal => new CountJournal(reader.Bucket()),
            RequestKind.Decide => Decide.Read(ref reader),
            RequestKind.ForgetDecisions => ForgetDecisions.Read(ref reader),
            RequestKind.PurgeEntity => PurgeEntity.Read(ref reader),
            RequestKind.ListTags => ListTags.Read(ref reader),
            RequestKind.TrimLog => new TrimLog(reader.Number()),
            RequestKind.ImportEvents => ImportEvents.Read(ref reader),
            RequestKind.ImportEntries => ImportEntries.Read(ref reader),
            _ => null,
        };
        if (request is SortedRequest sorted && reader.Flag()) request = sorted with { BucketEpoch = reader.Epoch() };
        if (request is FencedRequest fenced && !reader.IsDone) request = fenced with { Fence = WriterFence.Read(ref reader) };
        return reader.IsDone ? request : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        fields.Count(InvocationFormat.Rows);
        var kind = this switch
        {
            OutboxDelivery => RequestKind.OutboxDelivery,
            ListStrongKeys => RequestKind.ListStrongKeys,
            CountStrongKeys { WithRows: false } => RequestKind.CountStrongKeys,
            GetRows => RequestKind.GetRows,
            ReadRange => RequestKind.ReadRange,
            WriteRows => RequestKind.WriteRows,
            AwaitOutbox => RequestKind.AwaitOutbox,
            AppendEvents => RequestKind.AppendEvents,
            DeleteEvents => RequestKind.DeleteEvents,
            PutSnapshotPart => RequestKind.PutSnapshotPart,
            FindSnapshot => RequestKind.FindSnapshot,
            RemoveSnapshots => RequestKind.RemoveSnapshots,
            ExtensionRequest => RequestKind.Extension,
            CountStrongKeys => RequestKind.CountStrongKeysWithRows,
            CountJournal => RequestKind.CountJournal,
            Decide => RequestKind.Decide,
            ForgetDecisions => RequestKind.ForgetDecisions,
            PurgeEntity => RequestKind.PurgeEntity,
            ListTags => RequestKind.ListTags,
            TrimLog => RequestKind.TrimLog,
            ImportEvents => RequestKind.ImportEvents,
            ImportEntries => RequestKind.ImportEntries,
            _ => throw new UnreachableException(),
        };
        fields.Count((int)kind);
        Write(fields);
        if (this is SortedRequest sorted) fields.Flag(sorted.BucketEpoch is not null);
        if (this is SortedRequest { BucketEpoch: { } epoch }) fields.Epoch(epoch);
        if (this is FencedRequest { Fence: { } fence }) fence.Write(fields);
        return fields.Written;
    }

    public abstract LogResult Run(BatchContext batch, in CallIdentity call);

    protected static LogResult Reply(ReadOnlyMemory<byte> bytes) => LogResult.OfReply(bytes);

    protected abstract void Write(FieldBuffer fields);

    private static RequestKind? KindOf(ReadOnlyMemory<byte> bytes) =>
        bytes.Span is [InvocationFormat.Rows, var kind, ..] ? (RequestKind)kind : null;

    /// <summary>The numbers are never reused.</summary>
    private enum RequestKind : byte
    {
        OutboxDelivery = 1,
        ListStrongKeys = 2,
        CountStrongKeys = 3,
        GetRows = 5,
        ReadRange = 6,
        WriteRows = 7,
        AwaitOutbox = 8,
        AppendEvents = 9,
        DeleteEvents = 10,
        PutSnapshotPart = 11,
        FindSnapshot = 12,
        RemoveSnapshots = 13,
        Extension = 14,
        CountStrongKeysWithRows = 15,
        CountJournal = 16,
        Decide = 17,
        ForgetDecisions = 18,
        PurgeEntity = 19,
        ListTags = 20,
        TrimLog = 21,
        ImportEvents = 24,
        ImportEntries = 25,
    }
}
