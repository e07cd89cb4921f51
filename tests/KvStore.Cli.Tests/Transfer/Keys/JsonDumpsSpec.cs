using System.Text;
using KvStore.Core.Objects;
using KvStore.Parsers;
using KvStore.Transfer.Keys;
using static KvStore.Cli.Transfer.Keys.TestRows;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>JSON in the forms that Redis dump tools write.</summary>
public sealed class JsonDumpsSpec
{
    private const string RubyRedisDump = """
        {"db":0,"key":"s","ttl":60,"type":"string","value":"a\",]}\\","size":6}
        {"db":0,"key":"h","ttl":-1,"type":"hash","value":{"f":"v"},"size":2}
        {"db":0,"key":"l","ttl":-1,"type":"list","value":["b","a"],"size":2}
        {"db":0,"key":"t","ttl":-1,"type":"set","value":["m"],"size":1}
        {"db":3,"key":"z","ttl":-1,"type":"zset","value":[["7","1"],["n",2.0]],"size":4}
        """;

    private const string GoRdb = """
        [
        {"db":0,"key":"s","expiration":"1970-01-01T08:01:01+08:00","size":8,"type":"string","encoding":"string","value":"a\",]}\\"},
        {"db":0,"key":"h","size":64,"type":"hash","encoding":"listpack","hash":{"f":"v"}},
        {"db":0,"key":"l","size":66,"type":"list","encoding":"quicklist2","values":["b","a"]},
        {"db":0,"key":"t","size":39,"type":"set","encoding":"set","members":["m"]},
        {"db":3,"key":"z","size":57,"type":"zset","encoding":"listpack","entries":[{"member":"7","score":1},{"member":"n","score":2}]}
        ]
        """;

    private const string NodeRedisDump = """
        {"s":{"type":"string","value":"a\",]}\\","ttl":60},"h":{"type":"hash","value":{"f":"v"}},"l":{"type":"list","value":["b","a"]},
        "t":{"type":"set","value":["m"]},"z":{"type":"zset","value":[[1,"7"],[2,"n"]]}}
        """;

    private const string PythonRedisDumpLoad = """
        {
          "s": {
            "ttl": 60.000,
            "type": "string",
            "value": "a\",]}\\"
          },
          "h": {"type": "hash", "value": {"f": "v"}},
          "l": {"type": "list", "value": ["b", "a"]},
          "t": {"type": "set", "value": ["m"]},
          "z": {"type": "zset", "value": [["7", 1.0], ["n", 2.0]]}
        }
        """;

    [Theory]
    [InlineData(RubyRedisDump, "db3")]
    [InlineData(GoRdb, "db3")]
    [InlineData(NodeRedisDump, "default")]
    [InlineData(PythonRedisDumpLoad, "default")]
    public void Every_tool_gives_the_same_keys(string file, string lastBucket)
    {
        var import = new TestImport(Utf8(file));
        Assert.Equal(
            [
                "default s 61000 string a\",]}\\", "default h 0 hash f=v", "default l 0 list =b =a", "default t 0 set m=",
                $"{lastBucket} z 0 zset 7=1 n=2",
            ],
            import.Entries().Select(Describe));
        Assert.Empty(import.Findings.Notes);
    }

    [Theory]
    [InlineData("""{"k":{"type":"string","value":"v","ttl":59.5,"expireat":1893456000.25}}""", 1_893_456_000_250)]
    [InlineData("""{"db":0,"key":"k","type":"string","value":"v","ttl":4000000000}""", 4_000_000_001_000)]
    [InlineData("""{"db":0,"key":"k","type":"string","value":"v","ttl":0}""", 1)]
    [InlineData("""{"db":0,"key":"k","type":"none","value":"","ttl":-2}""", 1)]
    public void An_expiry_means_what_it_means_in_Redis(string file, long expiresAt) =>
        Assert.Equal(expiresAt, Assert.Single(Taken(Utf8(file))).ExpiresAt);

    [Theory]
    [InlineData("[]", "")]
    [InlineData("{}\n", "")]
    [InlineData("""[{"key":"a","value":1},{"key":"b","value":2,"hash":"x","expiration":"soon"}]""", "a=1|b=2")]
    [InlineData("""{"value":{"type":"x"},"key":"a"}""", """a={"type":"x"}""")]
    [InlineData("""{"key":{"type":"string","value":"1"},"value":{"type":"string","value":"2"}}""", "key=1|value=2")]
    public void Rows_and_dumps_are_told_apart(string file, string pairs) => Assert.Equal(pairs, Pairs(Taken(Utf8(file))));

    [Theory]
    [InlineData("""[{"key":"a","value":1},{"key":"b","value":tru}]""", "entry 2: The JSON is wrong")]
    [InlineData("""[{"key":"a","value":1}] []""", "entry 2: More text follows the end of the JSON, in line 1")]
    [InlineData("[\r{\"key\":1,\"value\":1},\r\n\n{\"key\" 2}]", "entry 2: The JSON is wrong or cut off in line 4")]
    [InlineData("""[{"user":"anna","tags":["a"]}]""", "entry 1: There is neither a key nor a value")]
    [InlineData("""{"a":{"type":"graph","value":[]}}""", "entry 1: The type 'graph' is not known")]
    [InlineData("""{"a":{"type":"zset","value":[["m"]]}}""", "entry 1: The value '[[\"m\"]]' is not a valid zset")]
    public void An_error_names_its_entry(string file, string mistake) =>
        new TestImport(Utf8(file)).AssertMistake(mistake);

    [Fact]
    public void Bytes_that_a_tool_has_replaced_are_pointed_out() => Assert.Contains(
        "U+FFFD", Assert.Single(Read(Utf8("""[{"db":0,"key":"k","type":"string","value":"\ufffd"}]""")).Findings.Notes),
        StringComparison.Ordinal);

    [Theory]
    [InlineData(GoRdb)]
    [InlineData(NodeRedisDump)]
    public void A_document_that_is_cut_anywhere_is_refused(string file)
    {
        for (var length = 0; length < file.Length; length++) Assert.NotEmpty(Read(Utf8(file[..length])).Findings.Mistakes);
    }

    [Fact]
    public void Any_dump_is_read_or_refused() => ParserFuzzer.Run(
        [Utf8(RubyRedisDump), Utf8(GoRdb), Utf8(NodeRedisDump), Utf8(PythonRedisDumpLoad)],
        file => Read(file).Findings.Mistakes.Count == 0, bytesPerByte: 1_000, atLeast: 4 << 20);

    private static string Describe(ImportEntry entry)
    {
        var row = Assert.Single(entry.Rows);
        var members = row.Members.Select(
            member => $"{Text(member.Name)}={(row.Type == ObjectType.SortedSet ? $"{member.Score}" : Text(member.Value))}");
        return $"{entry.Bucket} {Text(row.Key.Memory)} {row.ExpiresAt} {row.Type.Name()} "
            + $"{Text(row.Value)}{string.Join(' ', members)}";
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
