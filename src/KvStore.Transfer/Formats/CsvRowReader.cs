namespace KvStore.Transfer.Formats;

/// <summary>The rows below the header of a CSV file.</summary>
internal sealed class CsvRowReader : RowReader
{
    private readonly BoundedText _text;
    private readonly CsvLayout _layout;
    private readonly CsvSplitter _rows;
    private readonly int _fewestCells;
    private readonly int _namedCells;

    public CsvRowReader(CsvLayout layout, BoundedText text)
    {
        _text = text;
        _layout = layout;
        for (var line = 0; line < layout.LinesAbove; line++) text.ReadLine();
        _rows = new CsvSplitter(text, layout.Separator, layout.IsSpaced);
        // Handwritten files omit trailing empty cells, but a row without its encoding cell is truncated.
        _fewestCells = 1
            + layout.Meanings.Index()
                .Last(cell => cell.Item is Column.Key or Column.Value or Column.ValueEncoding or Column.Export).Index;
        _namedCells = 1 + layout.Header.Index().Last(cell => cell.Item.Length > 0).Index;
    }

    protected override bool IsOverrun => _text.IsOverrun;

    public override void Dispose()
    {
        _rows.Dispose();
        _text.Dispose();
    }

    protected override FileRow? Next(long now)
    {
        while (true)
        {
            Line = _layout.LinesAbove + _rows.LinesRead + 1;
            _text.BeginRow();
            if (_rows.Next() is not { } texts) return null;
            _rows.CheckQuotes();
            if (!texts.All(string.IsNullOrWhiteSpace) && !IsHeader(texts)) return CellsOf(texts).ToRow(Line, now);
        }
    }

    /// <summary>
    /// Detects the repeated header of concatenated exports. In other files, such a row may be a real key and value.
    /// </summary>
    private bool IsHeader(List<string> texts) =>
        _layout.Meanings.Contains(Column.ValueEncoding)
        && texts.Select(text => text.TrimStart('\uFEFF')).SequenceEqual(_layout.Header);

    private RowCells CellsOf(List<string> texts)
    {
        if (texts.Count < _fewestCells || !texts.Skip(_namedCells).All(string.IsNullOrWhiteSpace))
            throw CsvSplitter.WrongCount(_namedCells, texts.Count);
        var cells = new RowCells();
        foreach (var (meaning, text) in _layout.Meanings.Zip(texts))
        {
            if (meaning is not { } column) continue;
            TextEncodings.Check(text);
            cells[column] = text;
        }
        return cells;
    }
}
