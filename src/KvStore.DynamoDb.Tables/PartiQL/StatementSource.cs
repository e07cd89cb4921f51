using System.Security.Cryptography;
using System.Text.Json;
using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>
/// The text and the parameters of a statement, and its NextTokens. A token is a hash of both and the last key that was read. It
/// is not signed: a forged one can only choose a start among the rows that the statement reads.
/// </summary>
internal sealed record StatementSource(string Text, IReadOnlyList<AttributeValue> Values)
{
    private const int HashBytes = 16;

    /// <summary>The members that a statement has in each operation.</summary>
    public static readonly (string, Shape)[] Members =
    [
        ("Statement", Shape.String.Required().Length(1, StatementLimits.Characters)),
        ("Parameters", Shape.List(Shape.AttributeValue).Length(1, StatementLimits.Parameters)), Parameters.OnFailure,
    ];

    /// <summary>Reads a structure with the <see cref="Members"/> that has passed its shape.</summary>
    /// <exception cref="TableException">A parameter is invalid.</exception>
    public static StatementSource Read(JsonElement json)
    {
        var values = json.Member("Parameters")?.EnumerateArray().Select(JsonValueReader.ReadValue).ToList() ?? [];
        return values.Sum(value => (long)value.Size) <= ItemLimits.SubstitutionBytes
            ? new StatementSource(json.Text("Statement")!, values)
            : throw StatementErrors.Refuse(
                $"The parameters are larger than {ItemLimits.SubstitutionBytes} bytes", "Use fewer or smaller values");
    }

    /// <summary>Returns the statement, with the options of the structure that it was read from.</summary>
    /// <exception cref="TableException">The statement is invalid.</exception>
    public Statement Parse(JsonElement json, CapacityDetail capacity) => StatementParser.Parse(Text, Values) with
    {
        Capacity = capacity, IsConsistent = json.Flag("ConsistentRead") == true,
        ReturnsItemOnFailure = json.Text("ReturnValuesOnConditionCheckFailure") == "ALL_OLD",
    };

    public string TokenAfter(Item lastKey)
    {
        var fields = new FieldBuffer();
        fields.Bytes(Hash());
        fields.Bytes(lastKey.Bytes.Span);
        return Convert.ToBase64String(fields.Written.Span);
    }

    /// <summary>Returns the key in a token. It is well formed, but must still be checked against the table.</summary>
    /// <exception cref="TableException">The token is malformed, or belongs to another statement.</exception>
    public Item StartOf(string token)
    {
        var bytes = new byte[token.Length];
        var reader = new FieldReader(bytes.AsMemory(0, Convert.TryFromBase64String(token, bytes, out var length) ? length : 0));
        var hash = reader.Bytes();
        var start = Item.Read(ref reader);
        if (!reader.IsDone) throw TableException.Validation("Invalid NextToken");
        return hash.Span.SequenceEqual(Hash()) ? start : throw StatementErrors.ForeignToken();
    }

    private byte[] Hash()
    {
        var fields = new FieldBuffer();
        fields.Text(Text);

        // An SDK may write the entries of a map or the members of a set in another order each time.
        foreach (var value in Values)
        {
            fields.Count((int)value.Type);
            if (value.IsSet || value.Type is AttributeType.L or AttributeType.M) fields.Count(value.Size);
            else fields.Bytes(value.Payload.Span);
        }
        return SHA256.HashData(fields.Written.Span)[..HashBytes];
    }
}
