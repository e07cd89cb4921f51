using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>To the catalogue, after a rewind: a schema that a partition has, or null once it has reported all.</summary>
internal sealed record ReportFragment(PartitionId Partition, TableDefinition? Schema) : TableChange
{
    public override bool IsSentAgainAfterRewind => true;

    protected override void Apply(TableBatch tables) => CatalogueRepair.Of(tables)?.OnReport(Partition, Schema);

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Count(Partition.Value);
        fields.Flag(Schema is not null);
        if (Schema is not null) DefinitionCodec.Write(fields, Schema);
    }
}
