namespace KvStore.Transfer.Formats;

/// <summary>
/// Adapts a text to CsvHelper, which would drop a U+FEFF that begins the first cell, and accepts only ASCII separators.
/// The text stays open. Not thread-safe.
/// </summary>
/// <param name="text">The text, positioned at a row.</param>
/// <param name="separator">The cell separator. If it is not ASCII, it changes places with the comma.</param>
internal sealed class CsvParserInput(TextReader text, char separator) : TextReader
{
    private bool _hasGivenMark;

    /// <summary>The separator that the parser sees.</summary>
    public char Separator { get; } = char.IsAscii(separator) ? separator : ',';

    /// <summary>Returns a parsed cell as it was in the text.</summary>
    public string Restore(string cell) => Separator == separator ? cell : string.Concat(cell.Select(Exchange));

    public override int Read(char[] buffer, int index, int count)
    {
        if (!_hasGivenMark)
        {
            _hasGivenMark = true;
            buffer[index] = '\uFEFF';
            return 1;
        }
        var length = text.Read(buffer, index, count);
        foreach (ref var character in buffer.AsSpan(index, length)) character = Exchange(character);
        return length;
    }

    private char Exchange(char character)
    {
        if (character == separator) return Separator;
        return character == Separator ? separator : character;
    }
}
