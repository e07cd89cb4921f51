using System.Text;
using System.Text.Json;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Tables;

namespace KvStore.Cli.Transfer.Tables;

/// <summary>Reads batch-write requests, Workbench models, plain JSON and CSV. These tests need no cluster.</summary>
public sealed class CommonTableFilesSpec
{
    private const string A = """{"id":{"S":"ä"},"Items":{"L":[{"N":"1"}]}}""";
    private const string B = """{"id":{"S":"007"},"say":{"S":"a,;|\"b"}}""";
    private const string PlainA = """{"id":"ä","Items":[1]}""", PlainB = """{"id":"007","say":"a,;|\"b"}""";
    private const string Put = """{"PutRequest":{"Item":""";
    private const string Requests = "[\n" + Put + A + "}},\n" + Put + B + "}}\n]";
    private const string CsvRows = "\n\"ä\"~\"[{\"\"N\"\":\"\"1\"\"}]\"~\"\"\n007~~\"a,;|\"\"b\"\n";

    /// <summary>A tilde stands for the separator.</summary>
    public static TheoryData<string> Forms =>
    [
        Requests, "{\"fruit\":" + Requests + "}", "{\"Items\":" + Requests + "}",
        "{\"RequestItems\":{\"none\":[],\"fruit\":" + Requests + "},\"ReturnConsumedCapacity\":\"NONE\"}",
        $$"""{"DataModel":[{"TableData":[{{B}}],"TableFacets":[{},{"TableData":[{{A}}]}],"KeyAttributes":{},"TableName":"t"}]}""",
        $"[\n{PlainA},\n{PlainB}\n]", $"{PlainA}\n{PlainB}", $$"""{"fruit":[{{PlainA}},{{PlainB}}]}""",
        $$"""{"Items":[{{PlainA}},{{PlainB}}],"Count":2}""",
        "\"id\"~\"Items\"~\"say\"" + CsvRows, "id (S)~Items (L)~say (S)" + CsvRows,
        "sep=~\nOur fruit\n\nid~Items~say" + CsvRows + "~~\n\uFEFF\"id\"~Items~say",
    ];

    [Theory]
    [MemberData(nameof(Forms))]
    public void Every_form_gives_the_same_items_with_every_separator_encoding_and_line_end(string form)
    {
        Encoding[] encodings = [Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32];
        var texts = ",;\t|".Select(separator => form.Replace('~', separator)).Distinct()
            .SelectMany(text => new[] { text, text.ReplaceLineEndings("\r\n"), text.ReplaceLineEndings("\r") }).ToList();
        var files = texts.Select(text => Encoding.UTF8.GetBytes(text))
            .Concat(encodings.Select(encoding => encoding.GetPreamble().Concat(encoding.GetBytes(texts[1])).ToArray()))
            .Append(TableFilesSpec.Gzip(Encoding.UTF8.GetBytes(texts[0])));
        foreach (var file in files)
        {
            var (items, findings) = TableFilesSpec.Read(file);
            Assert.Empty(findings.Mistakes);
            Assert.Equal([A, B], items);
        }
    }

    [Theory]
    [InlineData("id;Items;say\nä;[{\"N\":\"1\"}];", 2)]
    [InlineData(PlainA, 1)]
    [InlineData("{\"Items\":[\n\n" + A + "]}", 3)]
    public void A_code_page_must_be_named(string text, int line)
    {
        var file = Encoding.Latin1.GetBytes(text);
        Assert.Equal([$"line {line}: {TextEncodings.InvalidBytes}"], TableFilesSpec.Read(file).Findings.Mistakes);
        Assert.Equal([A], TableFilesSpec.Read(file, new TableImportOptions([]) { Encoding = "latin1" }).Items);
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    [InlineData("\r")]
    public void An_error_far_into_a_file_names_its_line(string end)
    {
        var lines = string.Concat(Enumerable.Repeat($"{{\"id\":\"😀\"}},{end}", 9_000));
        var array = Read($"[{end}{lines}{{\"id\" 1}}]");
        Assert.Equal(9_000, array.Items.Count);
        Assert.Contains("in line 9002.", Assert.Single(array.Findings.Mistakes), StringComparison.Ordinal);
        var (items, findings) = Read($"{lines}{{\"id\":1{end}{end}{PlainA}");
        Assert.Equal(A, items[^1]);
        Assert.StartsWith("line 9001: No complete", Assert.Single(findings.Mistakes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("12345678901234567890.123456789012345678", """{"N":"12345678901234567890.123456789012345678"}""")]
    [InlineData("[null,false,\"\"]", """{"L":[{"NULL":true},{"BOOL":false},{"S":""}]}""")]
    [InlineData("""{"S":"small"}""", """{"M":{"S":{"S":"small"}}}""")]
    [InlineData("\"last\"", """{"S":"last"}""")]
    [InlineData("""{"KeySchema":[]}""", """{"M":{"KeySchema":{"L":[]}}}""")]
    [InlineData("[]", """{"L":[]}""")]
    public void A_plain_value_keeps_its_meaning_whatever_its_name(string plain, string typed)
    {
        foreach (var name in (string[])["Items", "Item", "Export", "Table", "DataModel"])
            Assert.Equal(
                [$"{{\"{name}\":{typed},\"id\":{{\"S\":\"a\"}}}}"], Read($"{{\"{name}\":{plain},\"id\":\"a\"}}").Items);
    }

    [Theory]
    [InlineData("N", " '-1.50", """{"N":"-1.5"}""")]
    [InlineData("N", "null", """{"NULL":true}""")]
    [InlineData("S", "[]", """{"S":"[]"}""")]
    [InlineData("B", "AP8=", """{"B":"AP8="}""")]
    [InlineData("BOOL", "TRUE", """{"BOOL":true}""")]
    [InlineData("SS", """{ "a", "b" }""", """{"SS":["a","b"]}""")]
    [InlineData("NS", "[1,2]", """{"NS":["1","2"]}""")]
    [InlineData("M", """{"a":{"N":"1"}}""", """{"M":{"a":{"N":"1"}}}""")]
    [InlineData("M", """{"a":1}""", """{"M":{"a":{"N":"1"}}}""")]
    public void A_cell_gets_the_type_of_its_column(string type, string cell, string typed) =>
        Assert.Equal([$$"""{"id":{"S":"a"},"v":{{typed}}}"""], Read($"id (S);v ({type})\na;{cell}").Items);

    [Fact]
    public void Columns_without_a_type_are_strings_and_a_notice_gives_the_options()
    {
        var (items, findings) = Read("id,n,zip,ok,Size (M)\n1,2.5,12345,true,[1]\n2,,01234,false,");
        Assert.Equal(
            """{"id":{"S":"1"},"n":{"S":"2.5"},"zip":{"S":"12345"},"ok":{"S":"true"},"Size (M)":{"S":"[1]"}}""", items[0]);
        Assert.EndsWith(
            "with --attribute-type 'n:N' --attribute-type 'ok:BOOL'", Assert.Single(findings.Notes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("$ion_1_0 {Item:{id:\"a\"}}", "Amazon Ion, which is not supported")]
    [InlineData("{Item:{id:\"a\"}}", "Amazon Ion, which is not supported")]
    [InlineData("PAR1\u0015\u0004", "Parquet, which is not supported")]
    [InlineData("Items:\n- id:\n    S: a", "Formats other than CSV and JSON are not supported")]
    [InlineData("[1,2]", "other than objects is not supported")]
    [InlineData("""{"a":[{"id":"a"}],"b":[{"id":"b"}]}""", "layout of JSON is not supported")]
    [InlineData("""{"id":{"s":"a"}}""", "layout of JSON is not supported")]
    [InlineData("""[{"Put":{"TableName":"t","Item":{}}}]""", "A transaction is not supported")]
    [InlineData("""{"Records":[{"dynamodb":{}}]}""", "a stream are not supported")]
    [InlineData("""{"AWSTemplateFormatVersion":"2010-09-09"}""", "CloudFormation")]
    [InlineData("""{"KeySchema":[{"KeyType":"HASH"}]}""", "--definition")]
    [InlineData("{\"t\":[\r\r{\"DeleteRequest\":{\"Key\":{}}}]}", "line 3: A DeleteRequest is not supported")]
    [InlineData("{\n\"id\":\"a\",\n}", "in line 3. Comments and trailing commas")]
    [InlineData("ID,n\na,1", "No header has the table's key 'id'")]
    [InlineData("id,n,n\na,1,2", "the column 'n' twice")]
    [InlineData("id,n\na,1\nb", "line 3: The header has 2 columns, and this row has 1")]
    [InlineData("id,n\na,\"1", "line 2: A cell begins with a quote")]
    [InlineData(",id\n0,a", "Column 1 has no name")]
    [InlineData("id (S);n (N)\na;1,5", "line 2: 'n' has the type N, and '1,5' is not a number")]
    public void An_error_names_its_cause(string text, string words) =>
        Assert.Contains(words, Assert.Single(Read(text).Findings.Mistakes), StringComparison.Ordinal);

    [Fact]
    public void An_index_key_of_several_attributes_is_read_from_a_definition()
    {
        var table = TargetTable.SchemaOf(JsonElement.Parse("""
            {"AttributeDefinitions":[{"AttributeName":"a","AttributeType":"S"},{"AttributeName":"b","AttributeType":"N"}],
            "KeySchema":[{"AttributeName":"a","KeyType":"HASH"}],"GlobalSecondaryIndexes":[
            {"KeySchema":[{"AttributeName":"a","KeyType":"HASH"},{"AttributeName":"b","KeyType":"HASH"}]}]}
            """))!;
        Assert.Equal(["a", "b"], table.Indexes.Single().Key.PartitionAttributes.Select(attribute => attribute.Name));
    }

    [Fact]
    public void Indented_JSON_that_is_imported_as_keys_is_not_called_damaged()
    {
        using var file = new MemoryStream("{\n  \"id\": \"a\"\n}"u8.ToArray());
        var findings = new ReadDiagnostics();
        Assert.Empty(RowReader.Read(file, new InputOptions(), 0, findings));
        Assert.EndsWith(RowReader.TableAdvice, Assert.Single(findings.Mistakes), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "Release")]
    public void A_large_document_is_read_in_pieces_with_the_same_result()
    {
        var gap = new string(' ', ItemDocuments.WholeBytes);
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(
            "{\"one\":[\n" + Put + A + "}},\n" + Put + gap + B + "}}],\"two\":" + Requests + "}"));
        var findings = new ReadDiagnostics();
        Assert.Equal(
            [$"2 one {A}", $"3 one {B}", $"4 two {A}", $"5 two {B}"],
            new TableInput(file).Entries(new TableImportOptions([]), findings, () => null)
                .Where(entry => entry.Item is not null).Select(entry => $"{entry.Line} {entry.Table} {entry.Item}"));
        Assert.Empty(findings.Mistakes);

        var scan = Read($$"""{"Items":[{{A}},{{new string(' ', BoundedText.MaxRow)}}{{B}}],"Count":2}""");
        Assert.Equal([A, B], scan.Items);
        Assert.Empty(scan.Findings.Mistakes);
        Assert.Single(Read($$"""{"Items":[{{A}}{{gap}}],"id":"order"}""").Findings.Mistakes);
        Assert.Single(Read($$"""{"one":[{{A}}{{gap}}],"two":[{{B}}]}""").Findings.Mistakes);
    }

    private static (List<string> Items, ReadDiagnostics Findings) Read(string text) =>
        TableFilesSpec.Read(Encoding.UTF8.GetBytes(text));
}
