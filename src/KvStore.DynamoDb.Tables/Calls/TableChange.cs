using System.Diagnostics;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>An outbox entry of the tables. Each is applied once, and in order.</summary>
internal abstract record TableChange : DeferredChange
{
    /// <summary>Only index entries and stream records take new space. A table can be deleted when the disk is full.</summary>
    public override bool MayStoreValue => false;

    /// <summary>Returns null if the kind is unknown.</summary>
    public static TableChange? Read(ref FieldReader reader) => (ChangeKind)reader.Count(byte.MaxValue) switch
    {
        ChangeKind.InstallSchema => new InstallSchema(DefinitionCodec.Read(ref reader)),
        ChangeKind.DropFragment => new DropFragment(reader.Number(), reader.Number()),
        ChangeKind.ConfirmSchema => new ConfirmSchema(reader.Number(), reader.Partition(), reader.Number()),
        ChangeKind.RequestSchema => new RequestSchema(reader.Number(), reader.Partition()),
        ChangeKind.WriteIndexEntries => WriteIndexEntries.ReadFields(ref reader),
        ChangeKind.CommitIntent => new CommitIntent(reader.Number(), TransactionId.Read(ref reader), reader.Action()),
        ChangeKind.AskDecision => new AskDecision(reader.Number(), TransactionId.Read(ref reader), reader.Partition()),
        ChangeKind.ReleaseIntents => new ReleaseIntents(reader.Number(), TransactionId.Read(ref reader)),
        ChangeKind.AppendRecord => new AppendRecord(ShardId.Read(ref reader), reader.Bytes()),
        ChangeKind.EndRecords => new EndRecords(ShardId.Read(ref reader)),
        ChangeKind.CloseShard => new CloseShard(ShardId.Read(ref reader), (int)reader.Count(PartitionId.MaxCount)),
        ChangeKind.ReportFragment =>
            new ReportFragment(reader.Partition(), reader.Flag() ? DefinitionCodec.Read(ref reader) : null),
        _ => null,
    };

    public sealed override bool IsKnownTo(Ring ring) => ring.Buckets.Find(TableBucket.Name) is not null;

    public sealed override void Apply(BatchContext batch) => Apply(TableBatch.Of(batch)!);

    protected sealed override void Write(FieldBuffer fields)
    {
        fields.Count((int)Kind.Extension);
        var kind = this switch
        {
            InstallSchema => ChangeKind.InstallSchema,
            DropFragment => ChangeKind.DropFragment,
            ConfirmSchema => ChangeKind.ConfirmSchema,
            RequestSchema => ChangeKind.RequestSchema,
            WriteIndexEntries => ChangeKind.WriteIndexEntries,
            CommitIntent => ChangeKind.CommitIntent,
            AskDecision => ChangeKind.AskDecision,
            ReleaseIntents => ChangeKind.ReleaseIntents,
            AppendRecord => ChangeKind.AppendRecord,
            EndRecords => ChangeKind.EndRecords,
            CloseShard => ChangeKind.CloseShard,
            ReportFragment => ChangeKind.ReportFragment,
            _ => throw new UnreachableException(),
        };
        fields.Count((int)kind);
        WriteFields(fields);
    }

    protected abstract void WriteFields(FieldBuffer fields);

    protected abstract void Apply(TableBatch tables);

    private enum ChangeKind : byte
    {
        InstallSchema = 1,
        DropFragment = 2,
        ConfirmSchema = 3,
        RequestSchema = 4,
        WriteIndexEntries = 5,
        CommitIntent = 6,
        AskDecision = 7,
        ReleaseIntents = 8,
        AppendRecord = 9,
        EndRecords = 10,
        CloseShard = 11,
        ReportFragment = 12,
    }
}

/// <summary>From the catalogue: the first or the next version of a table's schema.</summary>
internal sealed record InstallSchema(TableDefinition Schema) : TableChange
{
    public override bool Scans => Schema.SchemaVersion > 1;

    protected override void Apply(TableBatch tables) => SchemaChange.Begin(tables.FragmentOf(Schema.Id), Schema);

    protected override void WriteFields(FieldBuffer fields) => DefinitionCodec.Write(fields, Schema);
}

/// <summary>From the catalogue: deletes a fragment. It is confirmed with the schema version, unless that is 0.</summary>
internal sealed record DropFragment(ulong Table, ulong SchemaVersion) : TableChange
{
    public override bool Scans => true;

    protected override void Apply(TableBatch tables)
    {
        StreamSource.End(tables.FragmentOf(Table));
        tables.Drop(Table);
        if (SchemaVersion != 0)
            tables.Batch.Outbox.Add(CatalogueRows.Partition, new ConfirmSchema(Table, tables.Batch.Partition, SchemaVersion));
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        fields.Number(SchemaVersion);
    }
}

/// <summary>To the catalogue: a version of the schema, or the deletion, is in effect in a partition.</summary>
internal sealed record ConfirmSchema(ulong Table, PartitionId Partition, ulong SchemaVersion) : TableChange
{
    protected override void Apply(TableBatch tables) => new CatalogueRows(tables).Confirm(Table, Partition, SchemaVersion);

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        fields.Count(Partition.Value);
        fields.Number(SchemaVersion);
    }
}

/// <summary>
/// To the catalogue: a partition has received index entries of a table that it does not know. It is enrolled, or told to delete
/// them, so no partition has to remember deleted tables.
/// </summary>
internal sealed record RequestSchema(ulong Table, PartitionId Partition) : TableChange
{
    protected override void Apply(TableBatch tables)
    {
        // During a repair, a table that the catalogue has lost may still be reported.
        if (CatalogueRepair.Of(tables)?.MayLack(Table) == true && new CatalogueRows(tables).Find(Table) is null) return;
        if (!new CatalogueRows(tables).Enroll(Table, Partition))
            tables.Batch.Outbox.Add(Partition, new DropFragment(Table, SchemaVersion: 0));
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        fields.Count(Partition.Value);
    }
}

/// <summary>From the partition of some items: changes of their entries in global indexes.</summary>
internal sealed record WriteIndexEntries(ulong Table, IReadOnlyList<IndexEntryWrite> Writes) : TableChange
{
    public override bool MayStoreValue => Writes.Any(write => !write.Entry.IsEmpty);

    public static WriteIndexEntries ReadFields(ref FieldReader reader)
    {
        var table = reader.Number();
        var writes = new IndexEntryWrite[reader.Items()];
        for (var i = 0; i < writes.Length; i++)
            writes[i] = new IndexEntryWrite((uint)reader.Count(uint.MaxValue), reader.Bytes().ToArray(), reader.Bytes());
        return new WriteIndexEntries(table, writes);
    }

    protected override void Apply(TableBatch tables)
    {
        var fragment = tables.FragmentOf(Table);
        if (fragment.CreateIfMissing())
            tables.Batch.Outbox.Add(CatalogueRows.Partition, new RequestSchema(Table, tables.Batch.Partition));
        foreach (var write in Writes)
        {
            if (fragment.Schema?.HasDeleted(write.Index) != true) write.Apply(fragment);
        }
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        fields.Count(Writes.Count);
        foreach (var (index, position, entry) in Writes)
        {
            fields.Count(index);
            fields.Bytes(position);
            fields.Bytes(entry.Span);
        }
    }
}
