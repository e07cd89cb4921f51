using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>
/// Checks keys, items and paths against a table's key schemas. Each check throws a <see cref="TableException"/>.
/// </summary>
internal static class KeyChecks
{
    public const string Mismatch = "The provided key element does not match the schema";

    /// <summary>Checks that a key has exactly the attributes of the schema.</summary>
    public static ItemKey CheckKey(KeySchema schema, Item key)
    {
        if (key.Attributes.Count != (schema.Sort is null ? 1 : 2)) throw TableException.Validation(Mismatch);
        if (schema.KeyOf(key) is { } valid) return valid;
        foreach (var (attribute, maxBytes) in schema.Parts) CheckKeyValue(attribute, maxBytes, attribute.In(key));
        throw TableException.Validation(Mismatch);
    }

    public static void CheckKeyValue(KeyAttribute attribute, int maxBytes, AttributeValue? given)
    {
        if (given is not { } value || value.Type != attribute.Type) throw TableException.Validation(Mismatch);
        if (value.Payload.IsEmpty) throw EmptyKey($"{CannotBeEmpty(attribute)} Key: {attribute.Name}");
        CheckKeySize(value.Payload.Length, maxBytes);
    }

    public static void CheckKeySize(int bytes, int maxBytes)
    {
        if (bytes <= maxBytes) return;
        throw TableException.InvalidParameter(maxBytes == ItemLimits.PartitionKeyBytes
            ? "Size of hashkey has exceeded the maximum size limit of2048 bytes"
            : "Aggregated size of all range keys has exceeded the size limit of 1024 bytes");
    }

    /// <summary>Checks that an item has the table's key, and that the index keys that it has are valid.</summary>
    public static ItemKey CheckItem(TableDefinition table, Item item)
    {
        foreach (var (attribute, maxBytes) in table.Key.Parts)
        {
            var value = attribute.In(item)
                ?? throw TableException.InvalidParameter($"Missing the key {attribute.Name} in the item");
            if (value.Type != attribute.Type)
            {
                throw TableException.InvalidParameter(
                    $"Type mismatch for key {attribute.Name} expected: {attribute.Type} actual: {value.Type}");
            }
            CheckKeyValue(attribute, maxBytes, value);
        }
        foreach (var (index, attribute, maxBytes) in IndexKeys(table))
        {
            if (attribute.In(item) is not { } value) continue;
            CheckIndexKeyType(index, attribute, value.Type);
            if (value.Payload.IsEmpty)
            {
                throw EmptyKey("A value specified for a secondary index key is not supported. "
                    + $"{CannotBeEmpty(attribute)} IndexName: {index.Name}, IndexKey: {attribute.Name}");
            }
            CheckIndexKeySize(index, attribute.Name, maxBytes, value.Payload.Length);
        }
        CheckTotalSizes(table, item, update: null);
        return table.Key.KeyOf(item)!.Value;
    }

    /// <summary>Checks what can be known of an update without the item.</summary>
    public static void CheckUpdate(TableDefinition table, Update update)
    {
        foreach (var (attribute, _) in table.Key.Parts)
        {
            if (update.Actions.Any(action => action.Path.BeginsWith(attribute.Utf8Name)))
                throw TableException.InvalidParameter(
                    $"Cannot update attribute {attribute.Name}. This attribute is part of the key");
        }
        foreach (var (index, attribute, maxBytes) in IndexKeys(table))
        {
            var operand = ActionOn(update, attribute)?.Operand;
            if (operand?.Type is { } type) CheckIndexKeyType(index, attribute, type);
            if (operand?.Value is { } value) CheckUpdatedSize(index, attribute, maxBytes, value);
        }
        CheckPaths(table, update.Actions.SelectMany(action => (action.Operand?.Paths() ?? []).Append(action.Path)));
    }

    /// <summary>
    /// Checks the index keys that an update has set. Others may be invalid, if the item is older than the index.
    /// </summary>
    public static void CheckUpdated(TableDefinition table, Update update, Item updated)
    {
        foreach (var (index, attribute, maxBytes) in IndexKeys(table))
        {
            if (ActionOn(update, attribute) is null || attribute.In(updated) is not { } value) continue;
            if (value.Type != attribute.Type)
                throw TableException.Validation(
                    "The update expression attempted to update the secondary index key to unsupported type");
            CheckUpdatedSize(index, attribute, maxBytes, value);
        }
        CheckTotalSizes(table, updated, update);
    }

    /// <summary>Checks that no path leads into a key attribute.</summary>
    public static void CheckPaths(TableDefinition table, IEnumerable<DocumentPath>? paths)
    {
        if (paths?.Where(path => path.IsNested).ToList() is not { Count: > 0 } nested) return;
        var keys = table.Key.Parts.Select(part => ("Key", part.Attribute))
            .Concat(IndexKeys(table).Select(key => ("IndexKey", key.Attribute)));
        foreach (var (role, attribute) in keys)
        {
            if (!nested.Exists(path => path.BeginsWith(attribute.Utf8Name))) continue;
            throw TableException.Validation("Key attributes must be scalars; "
                + $"list random access '[]' and map lookup '.' are not allowed: {role}: {attribute.Name}");
        }
    }

    private static void CheckUpdatedSize(IndexDefinition index, KeyAttribute attribute, int maxBytes, AttributeValue value)
    {
        if (value.Payload.IsEmpty)
        {
            throw EmptyKey("The update expression attempted to update a secondary index key to a value that is not supported. "
                + CannotBeEmpty(attribute));
        }
        CheckIndexKeySize(index, attribute.Name, maxBytes, value.Payload.Length);
    }

    /// <summary>Checks the keys of several attributes that an item has. After an update, only those that it has set.</summary>
    private static void CheckTotalSizes(TableDefinition table, Item item, Update? update)
    {
        for (var i = 0; i < table.Indexes.Count; i++)
        {
            if (table.Indexes[i] is not { Key.IsMultiAttribute: true, Status: not IndexStatus.Deleting } index) continue;
            foreach (var (attributes, maxBytes) in index.Key.Keys) CheckTotalSize(index, attributes, maxBytes, item, update);
        }
    }

    private static void CheckTotalSize(IndexDefinition index, KeyAttribute[] key, int maxBytes, Item item, Update? update)
    {
        if (update is not null && Array.TrueForAll(key, attribute => ActionOn(update, attribute) is null)) return;
        if (Array.Exists(key, attribute => attribute.In(item)?.Type != attribute.Type)) return;
        var bytes = key.Sum(attribute => attribute.In(item)!.Value.Payload.Length);
        CheckIndexKeySize(index, string.Join(", ", key.Select(attribute => attribute.Name)), maxBytes, bytes);
    }

    private static TableException EmptyKey(string detail) =>
        new(TableError.Validation($"One or more parameter values are not valid. {detail}") with { IsOfWholeRequest = true });

    private static UpdateAction? ActionOn(Update update, KeyAttribute attribute) =>
        update.Actions.FirstOrDefault(action => !action.Path.IsNested && action.Path.BeginsWith(attribute.Utf8Name));

    /// <summary>Global indexes come first, as in DynamoDB's errors.</summary>
    private static IEnumerable<(IndexDefinition Index, KeyAttribute Attribute, int MaxBytes)> IndexKeys(TableDefinition table) =>
        table.Indexes.Count == 0
            ? []
            : from index in table.Indexes
              where index.Status != IndexStatus.Deleting
              orderby !index.IsGlobal
              from part in index.Key.Parts
              select (index, part.Attribute, part.MaxBytes);

    private static void CheckIndexKeyType(IndexDefinition index, KeyAttribute attribute, AttributeType actual)
    {
        if (actual == attribute.Type) return;
        throw TableException.InvalidParameter(
            $"Type mismatch for Index Key {attribute.Name} Expected: {attribute.Type} Actual: {actual} IndexName: {index.Name}");
    }

    private static void CheckIndexKeySize(IndexDefinition index, string key, int maxBytes, int bytes)
    {
        if (bytes <= maxBytes) return;
        throw TableException.InvalidParameter($"Size limit exceeded for Index Key {key} "
            + $"Actual Size: {bytes} bytes Max Size: {maxBytes} bytes IndexName: {index.Name}");
    }

    private static string CannotBeEmpty(KeyAttribute attribute) =>
        "The AttributeValue for a key attribute cannot contain an empty "
        + $"{(attribute.Type == AttributeType.S ? "string" : "binary")} value.";
}
