using System.Text.Json.Nodes;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>Generates conditions from a seed, each in PartiQL and as the condition expression of the same meaning.</summary>
internal sealed class RandomConditions(RandomValues random)
{
    /// <summary>The values of each attribute. The strings are neighbors in the order of keys.</summary>
    public static readonly Dictionary<string, string[]> Domains = new()
    {
        ["pk"] = ["a", "ab", "b"], ["sk"] = ["-10", "-1", "0", "1", "1.5", "10"], ["n"] = ["1", "2"],
        ["lk"] = ["a", "a\0", "a\0\0", "a\u0001", "ab", "b"],
    };

    private readonly Dictionary<string, string> _values = [];

    /// <summary>The ExpressionAttributeValues of all conditions so far.</summary>
    public string Values => $"{{{string.Join(',', _values.Select(pair => $"'{pair.Key}':{pair.Value}"))}}}";

    public static string Json(string attribute, string value) =>
        $"{{'{(IsNumber(attribute) ? "N" : "S")}':{JsonValue.Create(value).ToJsonString()}}}";

    /// <summary>Returns a condition that restricts the partition key.</summary>
    public (string PartiQL, string Classic) Keyed() => random.Random.Next(3) == 0
        ? Join("OR", Join("AND", In("pk"), Any(2)), Join("AND", Any(1), Compare("pk", "=")))
        : Join("AND", In("pk"), Any(3));

    public (string PartiQL, string Classic) Any(int depth)
    {
        if (depth > 0 && random.Random.Next(4) > 0) return Join(random.OneOf("AND", "OR"), Any(depth - 1), Any(depth - 1));
        var attribute = random.OneOf("pk", "sk", "sk", "lk", "lk", "n");
        var low = random.Random.Next(Domains[attribute].Length);
        var high = random.Random.Next(Domains[attribute].Length);
        return random.Random.Next(10) switch
        {
            0 => In(attribute),
            1 => Fill($"{attribute} BETWEEN {{0}} AND {{1}}", attribute, Math.Min(low, high), Math.Max(low, high)),
            2 => Fill(IsNumber(attribute) ? $"{{0}} < {attribute}" : $"begins_with({attribute}, {{0}})", attribute, low),
            3 => Fill(IsNumber(attribute) ? "size(lk) >= {0}" : $"contains({attribute}, {{0}})", attribute, low),
            4 => random.OneOf(("n IS MISSING", "attribute_not_exists(n)"), ("lk is not missing", "attribute_exists(lk)")),
            5 when Any(depth - 1) is var (partiQL, classic) => ($"NOT {partiQL}", $"NOT {classic}"),
            _ => Compare(attribute, random.OneOf("=", "<>", "<", "<=", ">", ">=")),
        };
    }

    private static bool IsNumber(string attribute) => attribute is "sk" or "n";

    private static (string, string) Join(string op, (string, string) left, (string, string) right) =>
        ($"({left.Item1} {op} {right.Item1})", $"({left.Item2} {op} {right.Item2})");

    private (string, string) Compare(string attribute, string op) => Fill($"{attribute} {op} {{0}}", attribute, Pick(attribute));

    private (string, string) In(string attribute) =>
        Fill($"{attribute} IN ({{0}}, {{1}})", attribute, Pick(attribute), Pick(attribute));

    private int Pick(string attribute) => random.Random.Next(Domains[attribute].Length);

    private (string, string) Fill(string format, string attribute, params int[] choices)
    {
        var values = Array.ConvertAll(choices, choice => Domains[attribute][choice]);
        foreach (var choice in choices) _values[$":{attribute}{choice}"] = Json(attribute, Domains[attribute][choice]);
        return (
            string.Format(null, format, [.. values.Select(value => IsNumber(attribute) ? value : $"'{value}'")]),
            string.Format(null, format, [.. choices.Select(choice => $":{attribute}{choice}")]));
    }
}
