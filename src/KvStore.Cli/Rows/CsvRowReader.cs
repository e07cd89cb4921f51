using CsvHelper;

namespace KvStore.Cli.Rows;

/// <summary>The rows below the header of a CSV file.</summary>
internal sealed class CsvRowReader : RowReader
{
    private readonly CsvLayout _layout;
    private readonly CsvParser _parser;
    private readonly int _fewestCells;
    private readonly int _namedCells;
    private bool _hasBadQuote;

    public CsvRowReader(CsvLayout layout, BoundedText text)
        : base(text)
    {
        _layout = layout;
        for (var line = 0; line < layout.LinesAbove; line++) text.ReadLine();
        var configuration = CsvLayout.Configuration(layout.Separator, layout.IsSpaced);
        // A quote within a cell that does not begin with one is just a character: 5" disk.
        configuration.BadDataFound = bad => _hasBadQuote |= (layout.IsSpaced ? bad.Field.TrimStart(' ') : bad.Field).StartsWith('"');
        _parser = new CsvParser(text, configuration, leaveOpen: true);
        // People leave out empty cells at the end. A row that lacks its encoding was cut off.
        _fewestCells = 1 + layout.Meanings.Index().Last(cell => cell.Item is Column.Key or Column.Value or Column.ValueEncoding or Column.Export).Index;
        _namedCells = 1 + layout.Header.Index().Last(cell => cell.Item.Length > 0).Index;
    }

    public override void Dispose()
    {
        _parser.Dispose();
        base.Dispose();
    }

    protected override Cells? Next()
    {
        while (true)
        {
            (Line, _hasBadQuote) = (_layout.LinesAbove + _parser.RawRow + 1, false);
            Text.BeginRow();
            if (!_parser.Read()) return null;
            var texts = _parser.Record!;
            // At the end of a file the parser takes half of a doubled quote for the closing one.
            _hasBadQuote |= Text.Peek() < 0 && _parser.RawRecord is [.., '"', '"'] raw && raw.AsSpan().Count('"') % 2 == 1;
            if (_hasBadQuote) throw new BadRowException("A cell begins with a quote, and does not end with one. Write a quote within such a cell twice.");
            if (!texts.All(string.IsNullOrWhiteSpace) && !IsHeader(texts)) return CellsOf(texts);
        }
    }

    /// <summary>Exports that were joined have a header each. In other files a row like the header may be a key and its value.</summary>
    private bool IsHeader(string[] texts) =>
        _layout.Meanings.Contains(Column.ValueEncoding) && texts.Select(text => text.TrimStart('\uFEFF')).SequenceEqual(_layout.Header);

    private Cells CellsOf(string[] texts)
    {
        if (texts.Length < _fewestCells || !texts.Skip(_namedCells).All(string.IsNullOrWhiteSpace))
            throw new BadRowException(
                $"The header has {_namedCells} columns, and this row has {texts.Length}. A cell with the separator or a line break in it needs quotes.");
        var cells = new Cells();
        foreach (var (meaning, text) in _layout.Meanings.Zip(texts))
        {
            if (meaning is not { } column) continue;
            TextEncodings.Check(text);
            cells[column] = text;
        }
        return cells;
    }
}
