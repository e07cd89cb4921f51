using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Journals;

/// <summary>
/// Finds the <see cref="CellSyntax"/> of tab-separated files, which tools write in all three ways. It judges all files of a
/// journal together, so that an id is read alike in each. Not thread-safe.
/// </summary>
internal sealed class CellSyntaxDetector
{
    private const int ExampleCharacters = 100;

    private bool _hasQuoting, _hasLoneBackslash, _hasDoubledBackslash;

    /// <summary>The first cells that have two plausible meanings, such as <c>CORP\tom</c> and <c>"anna"</c>.</summary>
    private string? _doubtfulEscape, _doubtfulQuotes;

    public void Add(ReadOnlySpan<char> line)
    {
        if (!line.ContainsAny('\\', '"')) return;
        var quotedCells = 0;
        foreach (var range in line.Split('\t'))
        {
            var cell = line[range];
            AddBackslashes(cell);
            if (cell is not ['"', .. var inner, '"']) continue;
            quotedCells++;
            // A tool that quotes only where it must would quote these cells, and one that quotes all text has several in a row.
            var needsQuotes = inner.IsEmpty || inner.ContainsAny('"', ',', ';');
            if (needsQuotes || quotedCells > 1) _hasQuoting = true;
            else _doubtfulQuotes ??= ExampleOf(cell);
        }
    }

    /// <exception cref="TransferAbortedException">The files do not show what one of their cells means.</exception>
    public CellSyntax Decide()
    {
        if (_hasQuoting) return CellSyntax.Quoted;
        if (_hasDoubledBackslash && !_hasLoneBackslash) return CellSyntax.Escaped;
        var doubtful = _hasLoneBackslash ? _doubtfulQuotes : _doubtfulEscape ?? _doubtfulQuotes;
        if (doubtful is null) return CellSyntax.Quoted;
        throw new TransferAbortedException(
            $"The files do not show how to read the cell {doubtful}. Add --cells escaped if they are from mysql --batch or "
            + "COPY, --cells quoted if they have quotes as in CSV, or --cells plain if every character stands for itself.");
    }

    private static string ExampleOf(ReadOnlySpan<char> cell) =>
        ReadDiagnostics.Quote(cell[..Math.Min(cell.Length, ExampleCharacters)].ToString());

    private void AddBackslashes(ReadOnlySpan<char> cell)
    {
        if (cell is BackslashEscapes.Null) return;
        var rest = cell;
        while (rest.Contains('\\'))
        {
            rest = rest[(rest.IndexOf('\\') + 1)..];
            if (rest.IsEmpty || !BackslashEscapes.IsEscape(rest[0]))
            {
                _hasLoneBackslash = true;
                return;
            }
            if (rest[0] == '\\') _hasDoubledBackslash = true;
            else if (rest[0] is '0' or 'n' or 'r' or 't') _doubtfulEscape ??= ExampleOf(cell);
            rest = rest[1..];
        }
    }
}
