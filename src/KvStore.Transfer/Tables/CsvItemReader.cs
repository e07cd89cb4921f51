using KvStore.DynamoDb.Tables.Values;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Tables;

/// <summary>
/// Reads one CSV file, which has an item in each row. An invalid row is skipped and reported to the diagnostics.
/// <para>Invariant: a value's type does not depend on other rows, so all files of a table are read alike.</para>
/// </summary>
internal sealed class CsvItemReader(BoundedText text, ItemConverter converter, InputOptions options, ReadDiagnostics diagnostics)
{
    private List<(string Name, AttributeType? Type)> _columns = [];

    /// <summary>For each column without a type, the one that all its cells seem to have.</summary>
    private AttributeType?[] _guesses = [];

    /// <param name="start">The beginning of the text.</param>
    public IEnumerable<TableEntry> Read(string start)
    {
        yield return new TableEntry(1);
        if (TryReadHeader(start) is not { } layout) yield break;
        using var rows = new CsvSplitter(text, layout.Separator, layout.IsSpaced);
        while (Next(rows, layout) is { } entry) yield return entry;
        var advice = _columns.Zip(_guesses).Where(column => column.Second is not (null or AttributeType.S))
            .Select(column => $"--attribute-type {ReadDiagnostics.Quote($"{column.First.Name}:{column.Second}")}").ToList();
        if (advice.Count > 0)
            diagnostics.Note(
                "CSV has no types, so columns that look like numbers, Booleans or sets are read as strings. "
                + $"To convert them, import with {string.Join(' ', advice)}");
    }

    /// <summary>A type, as in "price (N)", counts only if each column has one, because "Length (M)" is a name too.</summary>
    private static List<(string Name, AttributeType? Type)> ColumnsOf(IReadOnlyList<string> header)
    {
        var names = header.Select(name => name.Trim()).ToList();
        var typed = names.ConvertAll(Split);
        return typed.TrueForAll(column => column.Type is not null || column.Name.Length == 0)
            ? typed
            : names.ConvertAll(name => (name, (AttributeType?)null));

        static (string Name, AttributeType? Type) Split(string name)
        {
            var at = name.EndsWith(')') ? name.LastIndexOf(" (", StringComparison.Ordinal) : -1;
            return at > 0 ? (name[..at], UntypedValues.TypeNamed(name[(at + 2)..^1])) : (name, null);
        }
    }

    private CsvLayout? TryReadHeader(string start)
    {
        try
        {
            var keys = converter.KeyNames.ToList();
            var layout = CsvLayout.Find(
                start, options, diagnostics, header => !keys.Except(ColumnsOf(header).Select(column => column.Name)).Any(),
                $"the table's key {string.Join(" and ", keys.Select(ReadDiagnostics.Quote))}",
                "Names are case-sensitive. Check --separator and --encoding, or give --header if there is none. "
                + "Formats other than CSV and JSON are not supported.");
            _columns = ColumnsOf(layout.Header).ConvertAll(
                column => (column.Name, converter.DeclaredType(column.Name) ?? column.Type ?? converter.KeyType(column.Name)));
            while (_columns is [.., { Name: "" }]) _columns.RemoveAt(_columns.Count - 1);
            _guesses = new AttributeType?[_columns.Count];
            var names = _columns.ConvertAll(column => column.Name);
            if (names.CountBy(name => name).FirstOrDefault(same => same is { Key: not "", Value: > 1 }).Key is { } twice)
                throw new BadRowException($"The header has the column {ReadDiagnostics.Quote(twice)} twice. Keep one.");
            if (options.Ignored.Except(names).FirstOrDefault() is { } missing)
                throw new BadRowException($"The header has no column {ReadDiagnostics.Quote(missing)}. Check --ignore-column.");
            for (var line = 0; line < layout.LinesAbove; line++) text.ReadLine();
            return layout;
        }
        catch (BadRowException problem)
        {
            diagnostics.Mistake(problem.Line, problem.Message);
        }
        catch (InvalidDataException)
        {
            diagnostics.Mistake(1, GzipInput.Damaged);
        }
        return null;
    }

    private TableEntry? Next(CsvSplitter rows, CsvLayout layout)
    {
        while (!diagnostics.IsFull && !text.IsOverrun)
        {
            var line = layout.LinesAbove + rows.LinesRead + 1L;
            try
            {
                text.BeginRow();
                if (rows.Next() is not { } cells) return null;
                if (cells.Count > 1 && cells.Select(cell => cell.Trim('\uFEFF', '"', ' ')).SequenceEqual(layout.Header))
                {
                    diagnostics.Note("Rows that repeat the header are ignored.");
                    continue;
                }
                rows.CheckQuotes();
                if (!cells.TrueForAll(string.IsNullOrWhiteSpace)) return new TableEntry(line, Item: ItemOf(cells));
            }
            catch (BadRowException problem)
            {
                diagnostics.Mistake(line, problem.Message);
            }
            catch (InvalidDataException)
            {
                diagnostics.Mistake(line, GzipInput.Damaged);
                return null;
            }
        }
        return null;
    }

    private Item ItemOf(List<string> cells)
    {
        if (cells.Count < _columns.Count || !cells.Skip(_columns.Count).All(string.IsNullOrWhiteSpace))
            throw CsvSplitter.WrongCount(_columns.Count, cells.Count);
        return ItemConverter.Build(writer =>
        {
            foreach (var (index, (name, type)) in _columns.Index())
            {
                var cell = cells[index];
                if (cell.Length == 0 || options.Ignored.Contains(name)) continue;
                if (name.Length == 0)
                    throw new BadRowException($"Column {index + 1} has no name. Name it, or add --ignore-column ''.");
                TextEncodings.Check(cell);
                writer.WritePropertyName(name);
                UntypedValues.WriteText(writer, name, type ?? TypeOf(index, cell), cell);
            }
        });
    }

    private AttributeType TypeOf(int column, string cell)
    {
        if (UntypedValues.ConsoleType(cell) is { } type) return type;
        if (_guesses[column] == AttributeType.S || cell == "null") return AttributeType.S;
        var guess = UntypedValues.Guess(cell);
        _guesses[column] = (_guesses[column] ?? guess) == guess ? guess : AttributeType.S;
        return AttributeType.S;
    }
}
