using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>Encodes the literals of a statement, and throws a <see cref="TableException"/> for an invalid one.</summary>
internal static class Literals
{
    public static readonly AttributeValue True = new(AttributeType.BOOL, new byte[] { 1 });
    public static readonly AttributeValue False = new(AttributeType.BOOL, new byte[] { 0 });
    public static readonly AttributeValue Null = new(AttributeType.NULL, default);

    public static AttributeValue List(List<AttributeValue> elements)
    {
        using var writer = new ValueWriter();
        foreach (var element in elements) writer.Value(element);
        return writer.ToValue(AttributeType.L);
    }

    public static AttributeValue Map(List<(AttributeValue Name, AttributeValue Value)> entries)
    {
        using var writer = new ValueWriter();
        var names = new HashSet<AttributeValue>();
        foreach (var (name, value) in entries)
        {
            if (name.Type != AttributeType.S)
                throw StatementErrors.Refuse($"A name in a map has the type {name.Type}", "Pass a string");
            JsonValueReader.CheckName(name.Payload.Span);
            if (!names.Add(name)) throw StatementErrors.Refuse($"A map has the name {name} twice", "Remove one of the entries");
            writer.Entry(name.Payload.Span, value);
        }
        return writer.ToValue(AttributeType.M);
    }

    public static AttributeValue Set(List<AttributeValue> members)
    {
        if (members is not [var first, ..]) throw TableException.Validation("Empty bags are not supported");
        if (!first.IsOrdered || members.Exists(member => member.Type != first.Type))
        {
            throw TableException.Validation(
                "Unsupported data type in Bag. DynamoDB only supports either numbers or strings in bags");
        }
        if (members.Distinct().Count() < members.Count) throw TableException.Validation("Input collection contains duplicates");
        using var writer = new ValueWriter();
        foreach (var member in members) writer.Bytes(member.Payload.Span);
        return writer.ToValue(first.Type switch
        {
            AttributeType.S => AttributeType.SS,
            AttributeType.N => AttributeType.NS,
            _ => AttributeType.BS,
        });
    }
}
