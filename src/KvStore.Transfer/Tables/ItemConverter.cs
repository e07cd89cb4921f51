using System.Buffers;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Tables;

/// <summary>Makes items of JSON objects and CSV rows. It throws a <see cref="BadRowException"/> for an invalid one.</summary>
/// <param name="declared">The types that the user gave to attributes.</param>
/// <param name="table">Returns the table of the last <see cref="TableEntry"/>; null if it is not imported.</param>
internal sealed class ItemConverter(IReadOnlyDictionary<string, AttributeType>? declared, Func<TableDefinition?> table)
{
    private readonly HashSet<string> _unused = [.. declared?.Keys ?? []];
    private (TableDefinition? Table, KeyAttribute[] Attributes) _keys = (null, []);

    /// <summary>The declared attributes that have not occurred.</summary>
    public IEnumerable<string> Unused => _unused;

    public IEnumerable<string> KeyNames => table()?.Key.Parts.Select(part => part.Attribute.Name) ?? [];

    /// <summary>Makes an item of attributes that are written in DynamoDB's JSON.</summary>
    public static Item Build(Action<Utf8JsonWriter> writeAttributes)
    {
        var bytes = new ArrayBufferWriter<byte>();
        try
        {
            using (var json = new Utf8JsonWriter(bytes, ItemJson.WriterOptions))
            {
                json.WriteStartObject();
                writeAttributes(json);
                json.WriteEndObject();
            }
            return ItemJson.Parse(bytes.WrittenMemory);
        }
        catch (TableException problem)
        {
            throw Invalid(problem);
        }
    }

    public AttributeType? DeclaredType(string name)
    {
        _unused.Remove(name);
        return declared is not null && declared.TryGetValue(name, out var type) ? type : null;
    }

    /// <summary>Returns the type of an attribute in the key of the table or of an index.</summary>
    public AttributeType? KeyType(string name)
    {
        if (table() is not { } current) return null;
        if (!ReferenceEquals(current, _keys.Table))
        {
            var keys = current.Indexes.Select(index => index.Key).Prepend(current.Key);
            _keys = (current, keys.SelectMany(key => key.Parts).Select(part => part.Attribute).ToArray());
        }
        return Array.Find(_keys.Attributes, attribute => attribute.Name == name)?.Type;
    }

    public bool HasPlainKey(JsonElement json) => KeyIn(json) is { ValueKind: JsonValueKind.String or JsonValueKind.Number };

    /// <summary>The two notations cannot be confused: a plain item has a scalar key, and a typed one has only objects.</summary>
    public Item FromJson(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object) throw new BadRowException(JsonForms.NoObject);
        if (json.EnumerateObject().All(attribute => attribute.Value.ValueKind == JsonValueKind.Object)) return FromTyped(json);
        if (KeyIn(json) is { } key && UntypedValues.IsTyped(key))
            throw new BadRowException(
                """The item is partly in DynamoDB's JSON, in which each value has a type, as in {"id":{"S":"a"}}.""");
        if (json.EnumerateObject().All(attribute => attribute.Value.ValueKind is JsonValueKind.Object or JsonValueKind.Array))
            throw new BadRowException(JsonForms.UnknownLayout);
        return Build(writer =>
        {
            foreach (var (name, value) in json.Entries())
            {
                writer.WritePropertyName(name);
                // JSON has no binary values, so a binary key can only be base64.
                var wanted = DeclaredType(name) ?? (KeyType(name) == AttributeType.B ? AttributeType.B : (AttributeType?)null);
                if (wanted is { } type && value.ValueKind != JsonValueKind.Null)
                    UntypedValues.WriteText(writer, name, type, JsonCells.TextOf(value)!);
                else UntypedValues.WritePlain(writer, value);
            }
        });
    }

    private static Item FromTyped(JsonElement json)
    {
        try
        {
            Shape.Attributes.Validate(json);
            return JsonValueReader.ReadItem(json);
        }
        catch (TableException problem)
        {
            var members = json.EnumerateObject().SelectMany(attribute => attribute.Value.EnumerateObject());
            throw members.Any(member => JsonValueReader.TypeOf(member) is not null)
                ? Invalid(problem)
                : new BadRowException(JsonForms.UnknownLayout);
        }
    }

    /// <summary>DynamoDB's messages can quote a whole value.</summary>
    private static BadRowException Invalid(TableException problem)
    {
        var reason = string.Concat(problem.Message.Take(200).Select(c => char.IsControl(c) ? '?' : c));
        return new BadRowException($"The item is invalid: {reason.TrimEnd('.')}.");
    }

    private JsonElement? KeyIn(JsonElement json) => table() is { } current ? json.Member(current.Key.Partition.Name) : null;
}
