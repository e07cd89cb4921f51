using System.CommandLine;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Transfer.Tables;

namespace KvStore.Cli.Transfer;

/// <summary>The options of kv import that define a missing DynamoDB table, and the types of attributes.</summary>
internal sealed class TableDefinitionOptions
{
    private readonly Option<string?> _file = new("--definition")
    {
        Description = "a file that defines a missing table: the output of aws dynamodb describe-table",
    };
    private readonly Option<string?> _partition = new("--partition-key")
    {
        Description = "the partition key of a missing table, as NAME:S, NAME:N or NAME:B",
    };
    private readonly Option<string?> _sort = new("--sort-key") { Description = "its sort key, in the same form" };
    private readonly Option<string[]> _types = new("--attribute-type")
    {
        Description = "the type of an attribute in CSV or plain JSON, such as price:N or tags:SS; can be given several times",
    };

    public Option[] All => [_file, _partition, _sort, _types];

    /// <summary>Returns the definition; null if the options give none.</summary>
    public JsonElement? Read(ParseResult parsed)
    {
        var file = parsed.GetValue(_file);
        var partition = parsed.GetValue(_partition);
        var sort = parsed.GetValue(_sort);
        if ((file is not null && partition is not null) || (sort is not null && partition is null))
            throw BulkOptions.Wrong("Give either --definition, or --partition-key with an optional --sort-key.");
        if (file is not null)
            return File.Exists(file) ? TableInput.ReadDocument(file) : throw BulkOptions.Wrong($"There is no file {file}.");
        if (partition is null) return null;
        (string Name, string Type)[] keys = sort is null ? [KeyOf(partition)] : [KeyOf(partition), KeyOf(sort)];
        return JsonSerializer.SerializeToElement(new
        {
            KeySchema = keys.Select((key, place) => new { AttributeName = key.Name, KeyType = place == 0 ? "HASH" : "RANGE" }),
            AttributeDefinitions = keys.Select(key => new { AttributeName = key.Name, AttributeType = key.Type }),
        });
    }

    /// <summary>Returns the types by attribute name; null if the options give none.</summary>
    public SortedDictionary<string, AttributeType>? ReadTypes(ParseResult parsed)
    {
        var types = new SortedDictionary<string, AttributeType>(StringComparer.Ordinal);
        foreach (var text in parsed.GetValue(_types) ?? [])
        {
            var colon = text.LastIndexOf(':');
            if (colon < 1 || UntypedValues.TypeNamed(text[(colon + 1)..]) is not { } type)
                throw BulkOptions.Wrong(
                    $"'{text}' is not NAME:TYPE. The types are {string.Join(", ", Enum.GetNames<AttributeType>())}.");
            if (!types.TryAdd(text[..colon], type)) throw BulkOptions.Wrong($"--attribute-type names '{text[..colon]}' twice.");
        }
        return types.Count > 0 ? types : null;
    }

    private static (string Name, string Type) KeyOf(string text) => text is [_, .., ':', 'S' or 'N' or 'B']
        ? (text[..^2], text[^1..])
        : throw BulkOptions.Wrong($"'{text}' is not a key. Add its type: NAME:S for a string, NAME:N or NAME:B.");
}
