using System.IO.Compression;
using System.Text;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Tables;

namespace KvStore.Cli.Transfer.Tables;

/// <summary>Reads the forms in which people have DynamoDB's items. These tests need no cluster.</summary>
public sealed class TableFilesSpec
{
    private const string A = """{"id":{"S":"ä"},"type":{"S":"]}\"\\"}}""", B = """{"id":{"S":"b"},"Items":{"L":[{"N":"1"}]}}""";
    private const string Lines = $$"""{"Item":{{A}}}{{"\n"}}{"Item":{{B}}}{{"\n"}}""";
    private const string Scan = $$"""{"Items":[{{A}},{{B}}],"Count":2,"ScannedCount":2,"ConsumedCapacity":null}""";

    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    public static TheoryData<string> Layouts =>
    [
        Lines, Scan, JsonSerializer.Serialize(JsonElement.Parse(Scan), Indented), $"[{A},\n{B}]", $"{A}\n\n{B}",
        $$"""{"Count":1,"Items":[{{A}}],"LastEvaluatedKey":{{A}}} {"Items" : [{{B}}]}""",
        $$"""{"Item":{{A}},"ConsumedCapacity":null}{{"\n\uFEFF"}}{"Item":{{B}}}""",
    ];

    [Theory]
    [MemberData(nameof(Layouts))]
    public void Every_layout_gives_the_same_items_in_every_encoding(string text)
    {
        foreach (var encoding in (Encoding[])[new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode])
        {
            foreach (var ending in (string[])["\n", "\r\n"])
            {
                byte[] file = [.. encoding.Preamble, .. encoding.GetBytes(text.ReplaceLineEndings(ending))];
                foreach (var bytes in (byte[][])[file, Gzip(file), [.. Gzip(file[..20]), .. Gzip(file[20..])]])
                {
                    var (items, findings) = Read(bytes);
                    Assert.Equal([A, B], items);
                    Assert.Empty(findings.Mistakes.Concat(findings.Notes));
                }
            }
        }
    }

    [Fact]
    public void Each_bad_line_is_reported_and_the_next_is_read()
    {
        string[] lines =
        [
            """{"Item":{"id":{"S":"a"}}""", """{"Item":{"id":{"S":"a""", "id,name", """{"Item":{"id":{"S":"a"},"n":1}}""",
            """{"Item":{"id":{"N":"x"}}}""", $$"""{"Item":{{A}}}""",
        ];
        var (items, findings) = Read(Encoding.UTF8.GetBytes(string.Join("\r\n", lines)));
        Assert.Equal([A], items);
        Assert.Equal(
            ["line 1: No complete", "line 2: No complete", "line 3: No complete", "line 4: The item is", "line 5: The item is"],
            findings.Mistakes.Select(mistake => mistake[..19]));
        Assert.Contains("each value has a type", findings.Mistakes[3], StringComparison.Ordinal);
    }

    [Fact]
    public void No_truncated_scan_or_gzip_file_is_accepted()
    {
        foreach (var file in (byte[][])[Encoding.UTF8.GetBytes(Scan), Gzip(Encoding.UTF8.GetBytes(Lines))])
        {
            for (var length = 0; length < file.Length; length++)
                Assert.True(Read(file[..length]).Findings.Mistakes.Count > 0, $"{length} of {file.Length} bytes");
        }
    }

    [Theory]
    [InlineData("""{"Export":"first","Table":{"KeySchema":[]}}""", "its last line is missing")]
    [InlineData("""{"Metadata":{"WriteTimestampMicros":{"N":"1"}},"Keys":{"id":{"S":"a"}}}""", "incremental export")]
    [InlineData("""{"Items":[],"NextToken":"x"}""", "may have more items")]
    public void An_incomplete_input_is_named(string text, string words)
    {
        var (_, findings) = Read(Encoding.UTF8.GetBytes(text));
        Assert.Contains(words, Assert.Single(findings.Mistakes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, Lines)]
    [InlineData(true, Scan)]
    [InlineData(false, """{"Item":{"type":"string","value":"a"}}""")]
    [InlineData(false, """{"Item":{"a":1},"key":"k","value":"v"}""")]
    [InlineData(false, "Item,Table\n1,2")]
    [InlineData(false, "")]
    [InlineData(true, """{"fruit":[{"PutRequest":{"Item":{}}}]}""")]
    [InlineData(false, """{"Value":[{"PutRequest":{"Item":{}}}],"KEY":"k"}""")]
    public void A_file_of_keys_is_not_taken_for_a_table(bool isTable, string text)
    {
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(text));
        Assert.Equal(isTable, TableInput.IsTableFile(file));
    }

    internal static byte[] Gzip(byte[] bytes)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest)) gzip.Write(bytes);
        return packed.ToArray();
    }

    /// <summary>Reads a file for a table whose key is the string "id".</summary>
    internal static (List<string> Items, ReadDiagnostics Findings) Read(byte[] bytes, TableImportOptions? options = null)
    {
        using var file = new MemoryStream(bytes);
        var findings = new ReadDiagnostics();
        var table = new TableDefinition(0, "table", new KeySchema(new KeyAttribute("id", AttributeType.S), null));
        var entries = new TableInput(file).Entries(options ?? new TableImportOptions([]), findings, () => table);
        return ([.. entries.Where(entry => entry.Item is not null).Select(entry => $"{entry.Item}")], findings);
    }
}
