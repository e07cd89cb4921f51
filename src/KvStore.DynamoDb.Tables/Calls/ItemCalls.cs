using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>Reads the item at a position. The reply is its stored form, which is empty if there is no such item.</summary>
internal sealed record ReadItem(ulong Table, byte[] Position, bool IsConsistent) : TableCall
{
    public override bool IsRead => true;

    public override Evaluation Evaluation => Detached(IsConsistent);

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        // An item exists only under a schema, so the schema is read only for a missing item.
        if (!tables.Rows.TryGet([.. tables.Keys.Index(Table, 0), .. Position], out var item)
            && !tables.Rows.TryGet(tables.Keys.Schema(Table), out _))
            return Reply(CallOutcome.NotEnrolled);
        var reply = BeginReply(capacity: item.Length + 32);
        reply.Bytes(item.Span);
        return Reply(reply.Written);
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        fields.Bytes(Position);
        fields.Flag(IsConsistent);
    }
}

/// <summary>Applies a put, an update or a delete. The reply is a <see cref="ItemWriteResult"/>.</summary>
/// <param name="Table">The table's id.</param>
/// <param name="SchemaVersion">The version with which the request was checked. The partition refuses any other.</param>
/// <param name="Request">The write.</param>
/// <param name="WaitsForIndexes">Whether the reply waits a short time until the outbox has delivered the change.</param>
internal sealed record WriteItem(ulong Table, ulong SchemaVersion, ItemWrite Request, bool WaitsForIndexes) : RecordedCall
{
    public override bool MayStoreValue => Request is not DeleteItemRequest;

    protected override LogResult Change(TableBatch tables)
    {
        var fragment = tables.FragmentOf(Table);
        if (fragment.RefusalOfWrite(SchemaVersion) is { } refusal) return Reply(refusal);
        if (fragment.Schema!.Key.KeyOf(Request.Item) is not { } key) return Reply(CallOutcome.Outdated);
        var position = Positions.OfItem(Table, key);
        if (Intents.FindConflict(fragment, position) is not null) return Reply(CallOutcome.Conflict);

        var before = fragment.Find(position);
        var reply = BeginReply();
        Request.Apply(fragment.Schema, before, out var after).Write(reply);
        var marks = fragment.Replace(position, before, after);
        tables.Batch.Charge(reply.Written.Length);
        return Reply(reply.Written) with
        {
            Hold = WaitsForIndexes && marks.Count > 0 ? new ReplyHold.UntilDelivered(marks, IsRequired: false) : null,
        };
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        fields.Number(SchemaVersion);
        Request.Write(fields);
        fields.Flag(WaitsForIndexes);
    }
}

/// <summary>Reads the <see cref="TableCounts"/> of a table's items in one partition.</summary>
internal sealed record CountItems(ulong Table) : TableCall
{
    public override bool IsRead => true;

    public override Evaluation Evaluation => Evaluation.Unconfirmed;

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        var reply = BeginReply();
        tables.FragmentOf(Table).State.Counts.Write(reply);
        return Reply(reply.Written);
    }

    protected override void WriteFields(FieldBuffer fields) => fields.Number(Table);
}
