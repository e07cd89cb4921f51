using KvStore.Transfer.Formats;

namespace KvStore.Cli.Transfer.Keys;

public sealed class CellLimitSpec
{
    private static readonly string Commas = new(',', CellLimitReader.MaxCells);

    [Theory]
    [InlineData("")]
    [InlineData("5\" disk")]
    [InlineData("\"a\"b\"")]
    public void A_row_with_too_many_cells_is_refused_before_it_is_read_to_its_end(string firstCell)
    {
        using var text = new StringReader($"a,b\n{firstCell}{string.Concat(Enumerable.Repeat(Commas, 16))}\nc,d\n");
        using var rows = new CsvSplitter(text, ',', trims: false);

        Assert.Equal("a|b", string.Join('|', rows.Next()!));
        Assert.Contains("65,536 cells", Assert.Throws<BadRowException>(rows.Next).Message, StringComparison.Ordinal);
        Assert.Null(rows.Next());
        Assert.Equal(',', (char)text.Peek());
    }

    [Fact]
    public void Separators_within_quotes_and_in_other_rows_do_not_count()
    {
        using var rows = new CsvSplitter(new StringReader($"{Commas[1..]}\na, \"\"\"\n{Commas}\"\n"), ',', trims: true);

        Assert.Equal(CellLimitReader.MaxCells, rows.Next()!.Count);
        Assert.Equal($"a|\"\n{Commas}", string.Join('|', rows.Next()!));
    }
}
