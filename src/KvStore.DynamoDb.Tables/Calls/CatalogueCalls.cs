using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>Reads a table's <see cref="CatalogueEntry"/>.</summary>
internal sealed record FindTable(string Name, bool IsConsistent) : TableCall
{
    public override bool IsRead => true;

    public override Evaluation Evaluation => Detached(IsConsistent);

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        if (new CatalogueRows(tables).Find(Name) is not { } entry)
            return Reply(CatalogueRepair.Of(tables) is null ? CallOutcome.NoSuchTable : CallOutcome.Repairing);
        var reply = BeginReply();
        entry.Write(reply);
        return Reply(reply.Written);
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Text(Name);
        fields.Flag(IsConsistent);
    }
}

/// <summary>Reads the first names that follow one, which may be empty.</summary>
internal sealed record ListTables(string After, int Limit) : TableCall
{
    public override bool IsRead => true;

    public override bool Scans => true;

    public override Evaluation Evaluation => Evaluation.AfterBatch;

    public static (IReadOnlyList<string> Names, bool HasMore) ReadReply(ref FieldReader reader)
    {
        var names = new string[reader.Items()];
        for (var i = 0; i < names.Length; i++) names[i] = reader.Text();
        return (names, reader.Flag());
    }

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        if (CatalogueRepair.Of(tables) is not null) return Reply(CallOutcome.Repairing);
        var rows = tables.Rows.Scan(tables.Keys.Names with { Begin = [.. tables.Keys.Name(After), 0] }).Take(Limit + 1).ToList();
        var reply = BeginReply();
        reply.Count(Math.Min(rows.Count, Limit));
        foreach (var row in rows.Take(Limit)) reply.Text(tables.Keys.ReadName(row.Key));
        reply.Flag(rows.Count > Limit);
        return Reply(reply.Written);
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Text(After);
        fields.Count(Limit);
    }
}

/// <summary>Creates a table, and returns its definition. No other partition takes part.</summary>
internal sealed record CreateTable(TableDefinition Table) : RecordedCall
{
    protected override LogResult Change(TableBatch tables)
    {
        var catalogue = new CatalogueRows(tables);
        if (CatalogueRepair.Of(tables) is not null) return Reply(CallOutcome.Repairing);
        if (catalogue.Find(Table.Name) is not null) return Reply(CallOutcome.NameInUse);
        if (new StreamCatalogue(tables).Refuses(Table)) return Reply(CallOutcome.TooManyStreams);
        if (catalogue.Create(Table) is not { } created) return Reply(CallOutcome.TooManyTables);
        var reply = BeginReply();
        DefinitionCodec.Write(reply, created);
        return Reply(reply.Written);
    }

    protected override void WriteFields(FieldBuffer fields) => DefinitionCodec.Write(fields, Table);
}

/// <summary>
/// Updates a table, or deletes it if that is the requested status, provided that it still has the requested id and version.
/// Returns the new definition.
/// </summary>
internal sealed record ChangeTable(TableDefinition Table) : RecordedCall
{
    public override bool MayStoreValue => Table.Status != TableStatus.Deleting;

    protected override LogResult Change(TableBatch tables)
    {
        var catalogue = new CatalogueRows(tables);
        if (CatalogueRepair.Of(tables) is not null) return Reply(CallOutcome.Repairing);
        if (catalogue.Find(Table.Id) is not { Table.Status: not TableStatus.Deleting } entry
            || entry.Table.Version != Table.Version)
            return Reply(CallOutcome.Outdated);
        if (Table.Status != TableStatus.Deleting && tables.Batch.Outbox.IsFull) return Reply(CallOutcome.OutboxFull);
        var changed = Table.Status == TableStatus.Deleting
            ? DefinitionChanges.Deleted(entry.Table)
            : DefinitionChanges.Updated(entry.Table, Table);
        if (new StreamCatalogue(tables).Refuses(changed)) return Reply(CallOutcome.TooManyStreams);
        var reply = BeginReply();
        DefinitionCodec.Write(reply, catalogue.Change(entry, changed));
        return Reply(reply.Written);
    }

    protected override void WriteFields(FieldBuffer fields) => DefinitionCodec.Write(fields, Table);
}

/// <summary>Returns the reply to the call with a <see cref="RecordedCall.Receipt"/>, if that call is done.</summary>
internal sealed record FindReceipt(byte[] Receipt) : TableCall
{
    public override bool IsRead => true;

    protected override LogResult Run(TableBatch tables, in CallIdentity call) =>
        tables.Receipts.TryFind(Receipt, out var reply) ? Reply(reply) : Reply(CallOutcome.NoReceipt);

    protected override void WriteFields(FieldBuffer fields) => fields.Bytes(Receipt);
}

/// <summary>Tells whether a table's last change is complete. If it is not, the reply waits a short time for progress.</summary>
internal sealed record AwaitTable(ulong Table) : TableCall
{
    public override bool IsRead => true;

    protected override LogResult Run(TableBatch tables, in CallIdentity call) =>
        new CatalogueRows(tables).Find(Table) is { Pending.IsEmpty: false }
            ? Reply(CallOutcome.Pending) with { Hold = new ReplyHold.UntilChanged(tables.Keys.Entry(Table)) }
            : Reply(CallOutcome.Done);

    protected override void WriteFields(FieldBuffer fields) => fields.Number(Table);
}

/// <summary>Enrolls a partition in a table. The reply waits a short time until it has the current schema. Idempotent.</summary>
internal sealed record EnrollPartition(ulong Table, PartitionId Partition) : TableCall
{
    public override bool IsRead => false;

    /// <summary>A read may need it, and reads work with a full disk.</summary>
    public override bool MayStoreValue => false;

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        if (Partition.Value >= tables.Batch.Ring.PartitionCount || !new CatalogueRows(tables).Enroll(Table, Partition))
            return Reply(CallOutcome.NoSuchTable);
        return Reply(CallOutcome.Done) with
        {
            Hold = new ReplyHold.UntilDelivered(
                [.. tables.Batch.Outbox.Newest.Where(mark => mark.Destination == Partition)], IsRequired: false),
        };
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        fields.Count(Partition.Value);
    }
}
