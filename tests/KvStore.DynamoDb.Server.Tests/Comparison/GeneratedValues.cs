using System.Text.Json.Nodes;

namespace KvStore.DynamoDb.Server.Comparison;

/// <summary>Generates attribute values from small domains, so that keys collide and conditions often hold.</summary>
internal sealed class GeneratedValues(Random random, bool isAscii)
{
    public static readonly string[] Scalars = ["S", "N", "B"];
    public static readonly string[] Sets = ["SS", "NS", "BS"];
    public static readonly string[] Types = [.. Scalars, .. Sets, "BOOL", "NULL", "L", "M"];

    /// <summary>The attributes of items, with their usual types.</summary>
    public static readonly OrderedDictionary<string, string> Attributes = new()
    {
        ["s1"] = "S", ["s2"] = "S", ["n1"] = "N", ["n2"] = "N", ["b1"] = "B", ["ss"] = "SS", ["ns"] = "NS", ["bs"] = "BS",
        ["flag"] = "BOOL", ["nothing"] = "NULL", ["l"] = "L", ["m"] = "M",
    };

    /// <summary>The generated numbers that are not written as DynamoDB returns them.</summary>
    public static readonly (string Other, string Plain)[] Spellings =
        [("-0", "0"), ("1.0", "1"), ("10E-1", "1"), (".25", "0.25"), ("1e2", "100")];

    private static readonly string[] Numbers =
        ["0", "1", "2", "3", "-1", "-1.5", "-1.55", "100", .. Spellings.Select(number => number.Other)];

    private static readonly string[] ExtremeNumbers =
        ["1E-130", "-1E-130", "9.9999999999999999999999999999999999999E+125", "-12345678901234567890123456789012345678", "1e125"];

    private static readonly string[] Invalid =
    [
        "{}", """{"X":"a"}""", """{"S":"a","N":"1"}""", """{"N":""}""", """{"N":"1x"}""", """{"N":"1e126"}""",
        """{"N":"1e-131"}""",
        """{"N":"123456789012345678901234567890123456789"}""", """{"NULL":false}""", """{"SS":[]}""", """{"NS":[]}""",
        """{"BS":[]}""",
        """{"SS":["a","a"]}""", """{"NS":["1","1.0"]}""", """{"NS":["1","b"]}""", """{"BS":["YQ==","YQ=="]}""", """{"B":"YQ="}""",
        """{"B":"YR=="}""", """{"L":[{}]}""", """{"M":{"a":{"N":"x"}}}""", """{"BOOL":"maybe"}""", """{"S":null}""",
    ];

    public Random Random => random;

    public bool OneIn(int count) => random.Next(count) == 0;

    public T OneOf<T>(params IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

    public List<T> Several<T>(int min, int max, Func<T> next) =>
        [.. Enumerable.Range(0, random.Next(min, max + 1)).Select(_ => next())];

    public JsonNode InvalidValue() => JsonNode.Parse(OneOf(Invalid))!;

    /// <summary>
    /// Partition keys have one length, because dynalite confuses the index entries of ("a", "bc") and ("ab", "c").
    /// </summary>
    public JsonObject KeyValue(string name, string type) => (name, type) switch
    {
        ("pk", "S") => new() { [type] = OneOf("pa", "pb", "qa") },
        ("pk", "B") => new() { [type] = OneOf("AAA=", "AP8=") },
        ("pk" or "sk", "N") when OneIn(4) => new() { [type] = OneOf(ExtremeNumbers) },
        _ => Value(type),
    };

    public JsonObject Value(string type, int depth = 2) => new()
    {
        [type] = type switch
        {
            "S" or "N" or "B" => Scalar(type),
            "BOOL" => OneIn(2),
            "NULL" => true,
            "L" => new JsonArray([.. Several(0, 4, () => Element(depth))]),
            "M" => new JsonObject(Several(0, 4, () => OneOf("x", "y", "z")).Distinct()
                .Select(name => KeyValuePair.Create(name, (JsonNode?)Element(depth)))),
            _ => new JsonArray(
                [.. Several(1, 3, () => Scalar(type[..1])).DistinctBy(Canonical).Select(member => (JsonNode)member)]),
        },
    };

    public JsonObject Key(ComparedTable table, IEnumerable<string>? names = null) => new(
        (names ?? table.KeyNames).Select(name => KeyValuePair.Create(name, (JsonNode?)KeyValue(name, table.TypeOf(name)))));

    /// <summary>Returns the key, or now and then one that does not fit the table.</summary>
    public JsonObject Spoiled(JsonObject key)
    {
        if (!OneIn(20)) return key;
        var (name, value) = key.GetAt(random.Next(key.Count));
        var type = value!.AsObject().GetAt(0).Key;
        switch (random.Next(5))
        {
            case 0:
                key.Remove(name);
                break;
            case 1:
                key["other"] = Value("S");
                break;
            case 2 or 3 when type != "N":
                key[name] = new JsonObject { [type] = OneOf("", new string('A', 2736)) };
                break;
            default:
                key[name] = Value(OneOf(Types.Except([type]).ToList()));
                break;
        }
        return key;
    }

    public JsonObject Item(ComparedTable table)
    {
        var item = Spoiled(Key(table));
        foreach (var (name, type) in Attributes)
        {
            if (!OneIn(4)) item[name] = Value(OneIn(40) ? OneOf(Types) : type);
        }
        if (OneIn(4))
            item["padding"] = new JsonObject { [OneOf("S", "B")] = new string('A', 4 * random.Next(OneOf(1, 300, 1500))) };
        return item;
    }

    private static string Canonical(string member) =>
        double.TryParse(member, provider: null, out var number) ? $"{number + 0.0}" : member;

    private JsonObject Element(int depth) => Value(depth > 0 && OneIn(2) ? OneOf(Types) : OneOf(Scalars), depth - 1);

    private string Scalar(string type) => type switch
    {
        "S" => string.Concat(Several(1, 2, () => isAscii ? OneOf("a", "b", "\0", "/") : OneOf("a", "\"", "é", "😀"))),
        "N" => OneOf(Numbers),
        _ => Convert.ToBase64String([.. Several(1, 2, () => OneOf<byte>(0, 1, 0xFF))]),
    };
}
