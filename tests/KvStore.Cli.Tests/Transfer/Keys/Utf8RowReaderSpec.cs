using System.Text;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>The same text in UTF-16 is read without the shortcuts for UTF-8, and must give the same rows and findings.</summary>
public sealed class Utf8RowReaderSpec
{
    private static readonly string[] Keys = ["\"k\"", "\"é\\n\\u0041\"", "7", "\"\"", "null", "\"\\ud800\"", "\"\uFFFF\""];

    private static readonly string[] Values =
        ["\"v\"", "\"\"", "\"a\\\"😀\"", "{\"a\": [1,],}", "1.50", "true", "null", "[", "'"];

    private static readonly string[] Others =
    [
        "", ",", ",\"bucket\":\"own\"", ",\"bucket\":\" own\"", ",\"bucket\":\"No!\"", ",\"bucket\":\"\"", ",\"type\":\"string\"",
        ",\"type\":\"set\"", ",\"expires_at\":\"2030-01-01T00:00:00.000Z\"", ",\"expires_at\":\"5\"", ",\"expires_at\":\"\"",
        ",\"ttl\":5", ",\"key\":\"again\"", ",\"Value\":1", ",\"unknown\":1", ",\"db\":1,\"type\":\"string\"", "} {", "}\t",
    ];

    [Fact]
    public void Every_combination_of_fields_is_read_alike() => Assert.All(
        from key in Keys from value in Values from other in Others select $"{{\"key\":{key},\"value\":{value}{other}}}",
        line => AssertAlike($"{{\"key\":\"first\",\"value\":1}}\n{line}"));

    [Fact]
    public void Lines_keep_their_numbers_across_blocks_whatever_ends_them()
    {
        var random = new Random(1);
        var text = new StringBuilder();
        for (var line = 0; line < 20_000; line++)
        {
            var value = new string('v', line % 5000 == 1 ? 300_000 : random.Next(20));
            text.Append(line % 7 == 6 ? " " : $"{{\"key\":\"{line}\",\"value\":\"{value}\"}}");
            text.Append(random.GetItems(["\n", "\r", "\r\n"], 1)[0]);
        }
        AssertAlike($"{text}{{");
    }

    [Fact]
    public void A_line_end_of_two_bytes_may_span_blocks()
    {
        foreach (var start in (string[])["{\"key\":1,\"value\":1}", "{\"key\":1,\"value\":12}"])
            AssertAlike($"{start}{string.Concat(Enumerable.Repeat("\r\n", 100_000))}{start}");
    }

    private static void AssertAlike(string text)
    {
        var expected = Described([.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)]);
        Assert.Equal(expected, Described([.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text)]));
    }

    private static List<string> Described(byte[] file)
    {
        var (rows, findings) = TestRows.Read(file);
        return [.. rows.Select(row => $"{row.Line} {TestRows.Whole(row)}"), .. findings.Mistakes, .. findings.Notes];
    }
}
