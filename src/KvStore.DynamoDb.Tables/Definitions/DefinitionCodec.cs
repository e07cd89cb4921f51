using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Definitions;

/// <summary>
/// The stored and sent form of a <see cref="TableDefinition"/>, which docs/internals/formats/tables.md specifies.
/// </summary>
internal static class DefinitionCodec
{
    private const int Format = 1;

    public static ReadOnlyMemory<byte> Encode(TableDefinition table)
    {
        var fields = new FieldBuffer(256);
        Write(fields, table);
        return fields.Written;
    }

    public static void Write(FieldBuffer fields, TableDefinition table)
    {
        fields.Count(Format);
        fields.Number(table.Id);
        fields.Text(table.Name);
        WriteKey(fields, table.Key);
        fields.Number(table.Version);
        fields.Number(table.SchemaVersion);
        fields.Count(table.LastIndexId);
        fields.Count((int)table.Status);
        fields.Count(table.CreatedAt);
        fields.List(table.AttributeDefinitions, WriteAttribute);
        fields.List(table.Indexes, WriteIndex);
        fields.Flag(table.TimeToLiveAttribute is not null);
        if (table.TimeToLiveAttribute is { } attribute) fields.Text(attribute);
        fields.Flag(table.DeletionProtection);
        WriteMap(fields, table.Tags);
        WriteMap(fields, table.Settings);
        fields.Flag(table.Stream is not null);
        table.Stream?.Write(fields);
    }

    public static TableDefinition Read(ref FieldReader reader)
    {
        reader.Require(reader.Count() == Format);
        var table = new TableDefinition(reader.Number(), reader.Text(), ReadKey(ref reader))
        {
            Version = reader.Number(),
            SchemaVersion = reader.Number(),
            LastIndexId = (uint)reader.Count(uint.MaxValue),
            Status = (TableStatus)reader.Count((int)TableStatus.Deleting),
            CreatedAt = reader.Time(),
            AttributeDefinitions = reader.List(ReadAttribute),
            Indexes = reader.List(ReadIndex),
            TimeToLiveAttribute = reader.Flag() ? reader.Text() : null,
            DeletionProtection = reader.Flag(),
            Tags = ReadMap(ref reader),
            Settings = ReadMap(ref reader),
            Stream = reader.Flag() ? StreamDefinition.Read(ref reader) : null,
        };
        reader.Require(!table.Key.IsMultiAttribute && table.Indexes.All(index => index.IsGlobal || !index.Key.IsMultiAttribute));
        return table;
    }

    private static void WriteIndex(FieldBuffer fields, IndexDefinition index)
    {
        fields.Count(index.Id);
        fields.Text(index.Name);
        fields.Flag(index.IsGlobal);
        WriteKey(fields, index.Key);
        fields.Count((int)index.Projection);
        fields.List(index.NonKeyAttributes, FieldCodec.Text);
        fields.Count((int)index.Status);
        WriteMap(fields, index.Settings);
    }

    private static IndexDefinition ReadIndex(ref FieldReader reader) => new(
        (uint)reader.Count(uint.MaxValue), reader.Text(), reader.Flag(), ReadKey(ref reader),
        (ProjectionType)reader.Count((int)ProjectionType.Include))
    {
        NonKeyAttributes = reader.List<string>(FieldCodec.Text),
        Status = (IndexStatus)reader.Count((int)IndexStatus.Deleting),
        Settings = ReadMap(ref reader),
    };

    private static void WriteKey(FieldBuffer fields, KeySchema key)
    {
        fields.List(key.PartitionAttributes, WriteAttribute);
        fields.List(key.SortAttributes, WriteAttribute);
    }

    private static KeySchema ReadKey(ref FieldReader reader)
    {
        var partition = reader.List(ReadAttribute);
        var sort = reader.List(ReadAttribute);
        return reader.Require(partition.Length is > 0 and <= KeySchema.MaxAttributes && sort.Length <= KeySchema.MaxAttributes)
            ? KeySchema.Of(partition, sort)
            : new KeySchema(new KeyAttribute("", AttributeType.S), null);
    }

    private static void WriteAttribute(FieldBuffer fields, KeyAttribute attribute)
    {
        fields.Bytes(attribute.Utf8Name.Span);
        fields.Count((int)attribute.Type);
    }

    private static KeyAttribute ReadAttribute(ref FieldReader reader) =>
        new(reader.Text(), (AttributeType)reader.Count((int)AttributeType.N));

    private static void WriteMap(FieldBuffer fields, IReadOnlyDictionary<string, string> map)
    {
        fields.Count(map.Count);
        foreach (var (name, value) in map)
        {
            fields.Text(name);
            fields.Text(value);
        }
    }

    private static Dictionary<string, string> ReadMap(ref FieldReader reader)
    {
        var map = new Dictionary<string, string>();
        for (var left = reader.Items(); left > 0; left--) map[reader.Text()] = reader.Text();
        return map;
    }
}
