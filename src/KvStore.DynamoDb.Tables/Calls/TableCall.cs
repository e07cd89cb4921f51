using System.Diagnostics;
using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.PartitionLogs;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>
/// A request on tables to the leader of one partition. Its reply is a <see cref="CallOutcome"/>, followed by its own fields.
/// docs/internals/formats/tables.md has the grammar.
/// </summary>
internal abstract record TableCall : ExtensionRequest
{
    /// <summary>Returns null if the kind is unknown.</summary>
    public static TableCall? Read(ref FieldReader reader)
    {
        var kind = ReadKind(ref reader);
        if (kind != CallKind.WithReceipt) return Read(kind, ref reader);
        var receipt = RequestToken.ReadName(ref reader);
        return Read(ReadKind(ref reader), ref reader) is RecordedCall call ? call with { Receipt = receipt } : null;
    }

    private static CallKind ReadKind(ref FieldReader reader) => (CallKind)reader.Count(byte.MaxValue);

    private static TableCall? Read(CallKind kind, ref FieldReader reader) => kind switch
    {
        CallKind.FindTable => new FindTable(reader.Text(), reader.Flag()),
        CallKind.ListTables => new ListTables(reader.Text(), (int)reader.Count(TableLimits.Tables)),
        CallKind.CreateTable => new CreateTable(DefinitionCodec.Read(ref reader)),
        CallKind.ChangeTable => new ChangeTable(DefinitionCodec.Read(ref reader)),
        CallKind.AwaitTable => new AwaitTable(reader.Number()),
        CallKind.EnrollPartition => new EnrollPartition(reader.Number(), reader.Partition()),
        CallKind.ReadItem => new ReadItem(reader.Number(), reader.Bytes().ToArray(), reader.Flag()),
        CallKind.WriteItem => new WriteItem(reader.Number(), reader.Number(), ItemWrite.Read(ref reader), reader.Flag()),
        CallKind.ReadPage => ReadPage.ReadFields(ref reader),
        CallKind.CountItems => new CountItems(reader.Number()),
        CallKind.PrepareItems => new PrepareItems(PartActions.Read(ref reader), reader.Partition()),
        CallKind.DecideTransaction => DecideTransaction.ReadFields(ref reader),
        CallKind.ClaimToken => new ClaimToken(RequestToken.Read(ref reader)),
        CallKind.AbortItems => new AbortItems(reader.Number(), TransactionId.Read(ref reader)),
        CallKind.AwaitDeliveries => new AwaitDeliveries(),
        CallKind.ReadItems => ReadItems.ReadFields(ref reader),
        CallKind.FindStream => new FindStream(TableStreamId.Read(ref reader)),
        CallKind.ListStreams => ListStreams.ReadFields(ref reader),
        CallKind.ReadShard =>
            new ReadShard(ShardId.Read(ref reader), reader.Count(long.MaxValue), (int)reader.Count(ItemLimits.StreamRecords)),
        CallKind.FindReceipt => new FindReceipt(RequestToken.ReadName(ref reader)),
        CallKind.CancelToken => new CancelToken(RequestToken.Read(ref reader), reader.Time()),
        _ => null,
    };

    public sealed override LogResult Run(BatchContext batch, in CallIdentity call) =>
        TableBatch.Of(batch) is { } tables ? Run(tables, call) : LogResult.NotDone(CommandFailure.StaleRing);

    protected static LogResult Reply(CallOutcome outcome) => Reply(BeginReply(outcome).Written);

    protected static LogResult Reply(TableBatch tables, CallOutcome outcome, PartResult result)
    {
        var reply = BeginReply(outcome);
        result.Write(reply);
        tables.Batch.Charge(reply.Written.Length);
        return Reply(reply.Written);
    }

    protected static FieldBuffer BeginReply(CallOutcome outcome = CallOutcome.Done, int capacity = 64)
    {
        var reply = new FieldBuffer(capacity);
        reply.Count((int)outcome);
        return reply;
    }

    protected static Evaluation Detached(bool isConsistent) => isConsistent ? Evaluation.AfterBatch : Evaluation.Unconfirmed;

    protected sealed override void Write(FieldBuffer fields)
    {
        if (this is RecordedCall { Receipt: { } receipt })
        {
            fields.Count((int)CallKind.WithReceipt);
            fields.Bytes(receipt);
        }
        var kind = this switch
        {
            FindTable => CallKind.FindTable,
            ListTables => CallKind.ListTables,
            CreateTable => CallKind.CreateTable,
            ChangeTable => CallKind.ChangeTable,
            AwaitTable => CallKind.AwaitTable,
            EnrollPartition => CallKind.EnrollPartition,
            ReadItem => CallKind.ReadItem,
            WriteItem => CallKind.WriteItem,
            ReadPage => CallKind.ReadPage,
            CountItems => CallKind.CountItems,
            PrepareItems => CallKind.PrepareItems,
            DecideTransaction => CallKind.DecideTransaction,
            ClaimToken => CallKind.ClaimToken,
            AbortItems => CallKind.AbortItems,
            AwaitDeliveries => CallKind.AwaitDeliveries,
            ReadItems => CallKind.ReadItems,
            FindStream => CallKind.FindStream,
            ListStreams => CallKind.ListStreams,
            ReadShard => CallKind.ReadShard,
            FindReceipt => CallKind.FindReceipt,
            CancelToken => CallKind.CancelToken,
            _ => throw new UnreachableException(),
        };
        fields.Count((int)kind);
        WriteFields(fields);
    }

    protected abstract void WriteFields(FieldBuffer fields);

    protected abstract LogResult Run(TableBatch tables, in CallIdentity call);

    private enum CallKind : byte
    {
        FindTable = 1,
        ListTables = 2,
        CreateTable = 3,
        ChangeTable = 4,
        AwaitTable = 5,
        EnrollPartition = 6,
        ReadItem = 7,
        WriteItem = 8,
        ReadPage = 9,
        CountItems = 10,
        PrepareItems = 11,
        DecideTransaction = 12,
        ClaimToken = 13,
        AbortItems = 14,
        AwaitDeliveries = 15,
        ReadItems = 16,
        FindStream = 17,
        ListStreams = 18,
        ReadShard = 19,

        /// <summary>Precedes the kind of a call that has a <see cref="RecordedCall.Receipt"/>.</summary>
        WithReceipt = 20,
        FindReceipt = 21,
        CancelToken = 22,
    }
}

/// <summary>A write that runs at most once however often it is sent. Every attempt gets the same whole reply.</summary>
internal abstract record RecordedCall : TableCall
{
    public sealed override bool IsRead => false;

    /// <summary>Identifies the write across senders (<see cref="Receipts"/>), or null.</summary>
    public byte[]? Receipt { get; init; }

    protected sealed override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        var result = RunOnce(tables, call);
        return result.Answer is LogAnswer.Encoded(var reply) && HoldOf(tables, new CallReply(reply).Outcome, call) is { } hold
            ? result with { Hold = hold }
            : result;
    }

    protected abstract LogResult Change(TableBatch tables);

    /// <summary>Returns what the reply to every attempt waits for, or null.</summary>
    protected virtual ReplyHold? HoldOf(TableBatch tables, CallOutcome outcome, in CallIdentity call) => null;

    private LogResult RunOnce(TableBatch tables, in CallIdentity call)
    {
        if (tables.Replies.EarlierResult(call) is { } earlier) return earlier;
        var written = tables.Rows.Bytes;
        var result = Receipt is null ? Change(tables) : ChangeOnce(tables, Receipt);
        // A refusal is recorded too if an earlier attempt may still arrive, because that one might succeed.
        return tables.Rows.Bytes == written && !call.MayHaveRun ? result : tables.Replies.Record(call, result);
    }

    /// <summary>A failed condition gets a receipt too, because a delayed attempt might otherwise pass it later.</summary>
    private LogResult ChangeOnce(TableBatch tables, byte[] receipt)
    {
        if (tables.Receipts.TryFind(receipt, out var earlier)) return Reply(earlier);
        var result = Change(tables);
        var reply = new CallReply(result.EncodedReply());
        if (reply.Outcome == CallOutcome.Done) tables.Receipts.Add(receipt, reply.Bytes);
        return result;
    }
}
