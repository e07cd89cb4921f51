using System.Text;
using KvStore.Cli.Rows;

namespace KvStore.Cli.Exports;

public sealed class PlainJsonWriterSpec
{
    [Theory]
    [InlineData(0)]
    [InlineData(4_102_444_800_123)]
    public void A_line_is_the_same_as_that_of_a_row_that_needs_its_cells(long expiresAt)
    {
        var printable = string.Concat(Enumerable.Range(' ', '~' - ' ' + 1).Select(code => (char)code));
        var row = TestRows.Of(printable, printable) with { ExpiresAt = expiresAt };
        Assert.True(PlainJsonWriter.Suits(row));

        var withCells = LineOf(row with { Sibling = 1 });

        Assert.Equal(withCells.Replace(",\"sibling\":1", "", StringComparison.Ordinal), LineOf(row));
    }

    private static string LineOf(FileRow row) => Encoding.UTF8.GetString(TestRows.Written([row], RowFormat.Jsonl));
}
