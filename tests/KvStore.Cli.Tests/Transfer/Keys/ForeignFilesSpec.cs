using KvStore.Parsers;
using KvStore.Transfer.Formats;
using static KvStore.Cli.Transfer.Keys.TestRows;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>Files as people, spreadsheets and other programs save them.</summary>
public sealed class ForeignFilesSpec
{
    [Theory]
    [InlineData("key,value\r\na,\"1,5\"\r\nb,2")]
    [InlineData("key;value\ra;1,5\rb;2\r")]
    [InlineData("key\tvalue\na\t1,5\r\nb\t2\n")]
    [InlineData("sep=:\nkey:value\na:1,5\nb:2\n")]
    [InlineData(" KEY ;Value\u00A0\na;1,5\nb;2\n")]
    [InlineData("key, value\na, \"1,5\"\nb, 2\n")]
    [InlineData("\n\"key\";\"value\"\n\n\"a\";\"1,5\"\n;\n  \nb;2\n\n")]
    [InlineData("Prices, May;;\n;;\nvalue;note;key;\n1,5;x;a;\n2;;b;\n")]
    [InlineData("key;value;ttl\na;1,5\nb;2;\n")]
    [InlineData("\n{\"Key\": \"a\", \"VALUE\": \"1,5\", \"note\": 1}\r\n\r\n{\"value\":2,\"key\":\"b\",\"expires_at\":null,}")]
    public void Every_layout_gives_the_same_keys(string file) => Assert.Equal("a=1,5|b=2", Pairs(Taken(Utf8(file))));

    [Theory]
    [InlineData("utf-8", "")]
    [InlineData("utf-8", "\uFEFF")]
    [InlineData("utf-16", "\uFEFF")]
    [InlineData("utf-16BE", "\uFEFF")]
    [InlineData("utf-32", "\uFEFF")]
    [InlineData("utf-32BE", "\uFEFF")]
    public void Every_encoding_gives_the_same_text(string encoding, string mark) =>
        Assert.Equal("café=5 €", Pairs(Taken(TextEncodings.Named(encoding)!.GetBytes($"{mark}key,value\ncafé,5 €\n"))));

    [Theory]
    [InlineData("windows-1252", "key,value\na,1\ncafé,2", "line 3: Some bytes are invalid")]
    [InlineData("windows-1252", "\nkey,value,Größe\na,1\ncafé,2", "line 2: Some bytes are invalid")]
    [InlineData("windows-1252", "[\n{\"key\":\"a\",\"value\":1},{\"value\":2,\n\"key\":\"café\"}]", "in line 3")]
    [InlineData("utf-16", "key,value\na,1\ncafé,2", "line 1: The text has zero bytes")]
    [InlineData("utf-16BE", "key,value\na,1\ncafé,2", "line 1: The text has zero bytes")]
    public void Another_encoding_without_a_byte_order_mark_must_be_named(string encoding, string text, string words)
    {
        var file = TextEncodings.Named(encoding)!.GetBytes(text);
        var mistake = Assert.Single(Read(file).Findings.Mistakes);
        Assert.Contains(words, mistake, StringComparison.Ordinal);
        Assert.Contains("--encoding", mistake, StringComparison.Ordinal);
        Assert.Equal("a=1|café=2", Pairs(Read(file, new InputOptions { Encoding = encoding }).Rows));
    }

    [Fact]
    public void A_byte_order_mark_overrides_the_option_and_admits_no_invalid_bytes()
    {
        var file = Utf8("\uFEFFkey,value\na,é");
        Assert.Equal("a=é", Pairs(Taken(file, new InputOptions { Encoding = "windows-1252" })));
        AssertMistake("line 2: Some bytes are", [.. file, 0xFF]);
    }

    [Theory]
    [InlineData("'007")]
    [InlineData("'=1+1")]
    [InlineData("=\"007\"")]
    [InlineData("5\" disk")]
    [InlineData(" spaced ")]
    [InlineData("# AQID")]
    public void A_cell_from_another_tool_is_imported_verbatim(string cell) =>
        Assert.Equal($"{cell}={cell}", Pairs(Taken(Utf8($"key,value\n{cell},{cell}\n"))));

    [Fact]
    public void Options_name_columns_and_the_encoding()
    {
        var names = new Dictionary<Column, string> { [Column.Key] = "article no", [Column.Value] = "Цена" };
        var file = TextEncodings.Named("windows-1251")!.GetBytes("Article No;type;ЦЕНА\n17;fruit;пять\n");
        var (rows, diagnostics) =
            Read(file, new InputOptions { OwnNames = names, Ignored = ["Type"], Encoding = "windows-1251" });
        Assert.Equal("17=пять", Pairs(rows));
        Assert.Equal(["The column 'type' is ignored."], diagnostics.Notes);
        Assert.Equal("a=1|b=2", Pairs(Taken(Utf8("1;a\n2;b\n"), new InputOptions { Header = ["value", "key"] })));
    }

    [Theory]
    [InlineData("Expires At", "2030-01-01 01:00+0100", 1_893_456_000_000)]
    [InlineData("expires_at", "1893456000", 1_893_456_000_000)]
    [InlineData("expiresAt", "1893456000001", 1_893_456_000_001)]
    [InlineData("TTL", "60.0", 61_000)]
    [InlineData("ttl", "-1", 0)]
    public void An_expiry_has_several_forms(string column, string cell, long expected) =>
        Assert.Equal(expected, Taken(Utf8($"key,value,{column}\na,b,{cell}"))[0].ExpiresAt);

    [Theory]
    [InlineData("", "line 1: The input is empty")]
    [InlineData("\uFEFF", "line 1: The input is empty")]
    [InlineData("PK\u0003\u0004", "line 1: This is a workbook")]
    [InlineData("id,name\n1,a", "line 1: No header has the columns 'key' and 'value'")]
    [InlineData("key,value,Key\n", "line 1: The header has the column 'key' twice")]
    [InlineData("sep=,\r\nkey,value\r\na,\"1\r\n2\"\r\n\r\nb,1,5\r\n", "line 6: The header has 2 columns, and this row has 3")]
    [InlineData("key,value\na\n", "line 2: The header has 2 columns, and this row has 1")]
    [InlineData("key,value\na,\"open\nb,2\n", "line 2: A cell begins with a quote")]
    [InlineData("key,value\na,\"open\"\"", "line 2: A cell begins with a quote")]
    [InlineData("key,value\na,\"open\nb,\"2\"\n", "line 2: A cell begins with a quote")]
    [InlineData("key,value\n,1\n", "line 2: A key has 1 to 2048 bytes")]
    [InlineData("key,value,value_encoding\na,?,base64\n", "line 2: The value '?' is not base64")]
    [InlineData("key,value,expires_at\na,1,01/02/2030\n", "line 2: The expires_at '01/02/2030' must be")]
    [InlineData("key,value,expires_at\na,1,47484\n", "line 2: The expires_at '47484' must be")]
    [InlineData("key,value,ttl\na,1,3.000\n", "line 2: The ttl '3.000' must be")]
    [InlineData("key,value,type\na,1,\u001B[2J\n", "line 2: The type '?[2J' is not known")]
    [InlineData("\n{\"key\":\"a\",\"type\":\"graph\",\"value\":{}}", "line 2: The type 'graph' is not known")]
    [InlineData("{\"key\":\"a\",\"value\":null}", "line 1: There is no value")]
    [InlineData("{\"key\":\"a\",\"value\":\"\\ud800\"}", "line 1: A \\u escape")]
    [InlineData("{\"key\":\"a\",\"val", "line 1: The JSON is wrong or cut off")]
    [InlineData("{\"key\":\"a\",\"value\":1}\n[1]", "line 2: Each line must be one JSON object")]
    public void An_error_names_its_line(string file, string expected) => AssertMistake(expected, Utf8(file));

    [Fact]
    public void A_key_whose_name_is_reserved_for_renames_is_refused_before_anything_is_written()
    {
        var import = new TestImport(Utf8("key,key_encoding,value\n//79a3YucmVuYW1lMQ==,base64,1\n"));
        Assert.Contains("reserved", Assert.Single(import.Findings.Mistakes), StringComparison.Ordinal);
    }

    [Fact]
    public void One_damaged_byte_does_not_make_a_file_Windows_1252() =>
        AssertMistake("line 3: Some bytes are", [.. Utf8("key,value\na,é\nb,"), 0xFF]);

    [Fact]
    public void Lines_are_counted_right_far_into_a_file() => AssertMistake(
        "line 20002:", Utf8($"key,value\r\n{string.Concat(Enumerable.Repeat("a,\"1\r\n2\"\r\n\r\nb,3\r\n", 5_000))}c\r\n"));

    [Fact]
    public void An_unterminated_row_is_refused() =>
        AssertMistake("line 2: The row has more than", Utf8($"key,value\né,\"{new string('x', BoundedText.MaxRow)}"));

    [Fact]
    public void A_stray_quote_is_text_and_does_not_hide_an_unclosed_one()
    {
        Assert.Equal("a=5\" disk", Pairs(Taken(Utf8($"key,value{Times(99, ",note")}\na{Times(100, ",5\" disk")}"))));
        AssertMistake("line 2: A cell begins with a quote", Utf8("key,value\n5\" disk,\"open\nb,2\n"));
    }

    [Fact]
    public void A_separator_need_not_be_ASCII() =>
        Assert.Equal("a,b=1§2", Pairs(Taken(Utf8("sep=§\nkey§value\na,b§\"1§2\"\n"))));

    [Fact]
    public void The_first_key_may_begin_with_the_character_of_a_byte_order_mark() =>
        Assert.Equal("\uFEFFa=1", Pairs(Taken(Utf8("key,value\n\uFEFFa,1\n"))));

    [Theory]
    [InlineData("")]
    [InlineData("key,value\n")]
    public void Stray_quotes_in_a_header_or_a_row_take_memory_in_proportion(string above) =>
        ParserFuzzer.GrowsWithItsInput(
            500, cells => Utf8($"{above}a{Times(cells, ",5\"")}"), file => Assert.Single(Read(file).Findings.Mistakes));

    private static string Times(int count, string text) => string.Concat(Enumerable.Repeat(text, count));

    private static void AssertMistake(string expected, byte[] file) =>
        Assert.StartsWith(expected, Assert.Single(Read(file).Findings.Mistakes), StringComparison.Ordinal);
}
