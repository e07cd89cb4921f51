using System.Numerics;
using System.Text.Json.Nodes;

namespace KvStore.DynamoDb.Tables.Values;

/// <summary>Generates numbers and DynamoDB JSON from a seed.</summary>
internal sealed class RandomValues(int seed)
{
    /// <summary>Every number is an integer when it is multiplied by ten to this power.</summary>
    public const int Scale = 170;

    public static readonly int Rounds = TestLength.Of(2000, 100_000);

    private static readonly string[] Characters = ["a", "b", "\0", "\"", "\\", "é", "\uFFFD", "😀"];

    public Random Random { get; } = new(seed);

    public T OneOf<T>(params T[] choices) => choices[Random.Next(choices.Length)];

    /// <summary>Returns a valid number, multiplied by ten to the power of <see cref="Scale"/>.</summary>
    public BigInteger ScaledNumber()
    {
        if (Random.Next(20) == 0) return 0;
        var length = OneOf(1, 2, 3, 37, 38, Random.Next(1, 39));
        var digits = Random.Next(1, 10) + new string(Random.GetItems<char>(OneOf("0123456789", "09", "9"), length - 1));
        var exponent = OneOf(-130, 125, -1, 0, 1, 2, Random.Next(-5, 40), Random.Next(-130, 126));
        return OneOf(1, -1) * BigInteger.Parse(digits, provider: null) * BigInteger.Pow(10, Scale + exponent - length + 1);
    }

    /// <summary>Returns a scaled number as DynamoDB writes it.</summary>
    public static string Plain(BigInteger scaled)
    {
        var digits = $"{BigInteger.Abs(scaled)}".PadLeft(Scale + 1, '0');
        return (scaled < 0 ? "-" : "") + $"{digits[..^Scale]}.{digits[^Scale..]}".TrimEnd('0').TrimEnd('.');
    }

    public string Text() => string.Concat(Random.GetItems(Characters, OneOf(0, 1, 2, 3, 60)));

    public byte[] Bytes(int min = 0) => Random.GetItems<byte>([0, 1, 0xFE, 0xFF], Random.Next(min, 4));

    public JsonObject Attributes(int depth = 3) =>
        new(Several(() => Text() is { Length: > 0 } name ? name : "n")
            .Select(name => KeyValuePair.Create(name, (JsonNode?)Value(depth))));

    private JsonObject Value(int depth) => Random.Next(depth > 0 ? 12 : 8) switch
    {
        0 => new() { ["S"] = Text() },
        1 => new() { ["N"] = Plain(ScaledNumber()) },
        2 => new() { ["B"] = Convert.ToBase64String(Bytes()) },
        3 => new() { ["BOOL"] = OneOf(true, false) },
        4 => new() { ["NULL"] = true },
        5 => new() { ["SS"] = Set(Text) },
        6 => new() { ["NS"] = Set(() => Plain(ScaledNumber())) },
        7 => new() { ["BS"] = Set(() => Convert.ToBase64String(Bytes())) },
        8 or 9 => new() { ["L"] = new JsonArray([.. Enumerable.Range(0, Random.Next(4)).Select(_ => Value(depth - 1))]) },
        _ => new() { ["M"] = Attributes(depth - 1) },
    };

    private JsonArray Set(Func<string> member) => new([.. Several(member).Select(text => (JsonNode)text)]);

    private List<string> Several(Func<string> next) => [.. Enumerable.Range(0, Random.Next(1, 5)).Select(_ => next()).Distinct()];
}
