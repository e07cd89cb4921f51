using System.Text;
using KvStore.Parsers;
using KvStore.Transfer.Formats;
using Microsoft.VisualBasic.FileIO;
using static KvStore.Cli.Transfer.Keys.TestRows;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>Exported rows are read back unchanged, also after passing through a spreadsheet.</summary>
public sealed class RoundTripProperties
{
    private static readonly int Seeds = ParserFuzzer.Inputs / 200;

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Any_rows_survive_a_round_trip(bool isCsv, bool isPlain)
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var rows = Generated(new Random(seed), 200);
            var back = Taken(Written(rows, isCsv ? RowFormat.Csv : RowFormat.Jsonl, isPlain));
            Assert.Equal(rows.Select(row => $"{seed}: {Whole(row)}"), back.Select(row => $"{seed}: {Whole(row)}"));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Rows_survive_a_round_trip_whether_a_spreadsheet_keeps_apostrophes_or_drops_them(bool drops)
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            // The framework's parser drops blank lines within cells.
            var rows = Generated(new Random(seed), 100)
                .FindAll(row => row.Key.Span.Count((byte)'\n') < 2 && row.Value.Span.Count((byte)'\n') < 2);
            var sheet = Sheet(Written(rows, RowFormat.Csv));
            Assert.All(sheet.SelectMany(cells => cells[..5]), cell => Assert.DoesNotMatch(@"\A[\s\d=+\-@#]", cell));
            var saved = sheet.Select(cells => string.Join(';',
                cells.Select(cell => drops && cell.StartsWith('\'') ? cell[1..] : cell)
                    .Select(cell => $"\"{cell.Replace("\"", "\"\"", StringComparison.Ordinal)}\"")));
            Assert.Equal(
                rows.Select(Whole), Taken(Encoding.Unicode.GetBytes($"\uFEFF{string.Join("\r\n", saved)}")).Select(Whole));
        }
    }

    [Theory]
    [InlineData(
        "'",
        "=1+1|+49 30|-2|@SUM(A1)| =1| 5|007|12345678901234567890|1e5|2030-01-02|1/2|12:30|SEPT2|Jan 5|true|WAHR|$5|(5)|#N/A|＝1")]
    [InlineData("", "apple|Zoë Smith|user:17|{\"a\":1}|anna@example.org")]
    public void A_cell_that_a_spreadsheet_would_convert_gets_an_apostrophe(string guard, string texts) =>
        Assert.All(texts.Split('|'), text =>
            Assert.Equal([guard + text, guard + text], Sheet(Written([Of(text, text)], RowFormat.Csv))[1][1..3]));

    [Theory]
    [InlineData("a;=1+1")]
    [InlineData("a\n=1+1")]
    public void No_formula_begins_where_a_spreadsheet_splits_by_another_separator(string text) =>
        Assert.DoesNotContain("=1", Encoding.UTF8.GetString(Written([Of("k", text)], RowFormat.Csv)), StringComparison.Ordinal);

    [Theory]
    [InlineData('"')]
    [InlineData('\u0001')]
    [InlineData('\u007f')]
    [Trait("Run", "Release")]
    public void The_largest_value_survives_a_round_trip(char escaped)
    {
        var row = Of("k", new string(escaped, 8 << 20));
        Assert.All([RowFormat.Jsonl, RowFormat.Csv], format =>
            Assert.True(Taken(Written([row], format))[0].Value.Span.SequenceEqual(row.Value.Span)));
    }

    [Fact]
    public void Any_file_is_read_or_refused() => ParserFuzzer.Run(
        [
            .. new[] { RowFormat.Jsonl, RowFormat.Csv }.Select(format => Written(Generated(new Random(1), 2), format)),
            Utf8("sep=;\nKey; Value; TTL\na; \"b\"; 5\nc; d\n"),
        ],
        file => Read(file).Findings.Mistakes.Count == 0, bytesPerByte: 1_000, atLeast: 4 << 20);

    /// <summary>Parses the file with a different parser than the import uses.</summary>
    private static List<string[]> Sheet(byte[] file)
    {
        using var parser = new TextFieldParser(new MemoryStream(file)) { Delimiters = [","], TrimWhiteSpace = false };
        var rows = new List<string[]>();
        while (parser.ReadFields() is { } cells) rows.Add(cells);
        return rows;
    }
}
