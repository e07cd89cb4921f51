using System.Text;
using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.PartiQL;

internal enum LexemeKind
{
    Word,
    Symbol,
    Number,

    /// <summary>A string in single quotes.</summary>
    Text,

    /// <summary>A name in double quotes.</summary>
    QuotedName,
    End,
}

/// <summary>Splits a statement into lexemes on demand, and skips spaces and comments. Not thread-safe.</summary>
internal sealed class Lexer
{
    private readonly string _statement;
    private int _start;
    private int _end;

    /// <exception cref="TableException">A quote or a comment is not closed. Any other member can throw this too.</exception>
    public Lexer(string statement)
    {
        _statement = statement;
        Advance();
    }

    public LexemeKind Kind { get; private set; }

    /// <summary>The current lexeme as it is written, with its quotes.</summary>
    public ReadOnlySpan<char> Current => _statement.AsSpan(_start.._end);

    /// <summary>Whether the current lexeme is a word before a parenthesis.</summary>
    public bool IsAtCall => Kind == LexemeKind.Word && At(SkipBlanks(_end)) == '(';

    /// <summary>Whether the current lexeme is this symbol, or this keyword in any case.</summary>
    public bool Is(string text) => Current.Equals(text, StringComparison.OrdinalIgnoreCase);

    public bool TryTake(string text)
    {
        if (!Is(text)) return false;
        Advance();
        return true;
    }

    public void Expect(string text)
    {
        if (!TryTake(text)) throw Unexpected(text);
    }

    /// <summary>Returns the current lexeme without its quotes, and advances.</summary>
    public string Take()
    {
        var text = Kind switch
        {
            LexemeKind.Text => Current[1..^1].ToString().Replace("''", "'", StringComparison.Ordinal),
            LexemeKind.QuotedName => Current[1..^1].ToString().Replace("\"\"", "\"", StringComparison.Ordinal),
            _ => Current.ToString(),
        };
        Advance();
        return text;
    }

    public TableException Unexpected(string expected) => StatementErrors.Malformed(
        $"Unexpected {(Kind == LexemeKind.End ? "end" : Current)}", _start, $"Write {expected} there");

    private static bool IsInWord(char character) => char.IsAsciiLetterOrDigit(character) || character is '_' or '$';

    private char At(int offset) => offset < _statement.Length ? _statement[offset] : '\0';

    private void Advance()
    {
        _start = SkipBlanks(_end);
        (Kind, _end) = _statement.AsSpan(_start) switch
        {
            [] => (LexemeKind.End, _start),
            ['\'', ..] => (LexemeKind.Text, SkipQuoted()),
            ['"', ..] => (LexemeKind.QuotedName, SkipQuoted()),
            [>= '0' and <= '9', ..] or ['.', >= '0' and <= '9', ..] => (LexemeKind.Number, SkipNumber()),
            [var first, ..] when IsInWord(first) => (LexemeKind.Word, Skip(_start, IsInWord)),
            ['<', '<' or '=' or '>', ..] or ['>', '>' or '=', ..] or ['!', '=', ..] => (LexemeKind.Symbol, _start + 2),
            _ => (LexemeKind.Symbol, _start + LengthOfCharacter()),
        };
    }

    /// <summary>A message must not quote half of a surrogate pair.</summary>
    private int LengthOfCharacter() => Rune.TryGetRuneAt(_statement, _start, out var rune) ? rune.Utf16SequenceLength : 1;

    private int Skip(int offset, Func<char, bool> belongs)
    {
        while (offset < _statement.Length && belongs(_statement[offset])) offset++;
        return offset;
    }

    private int SkipBlanks(int offset)
    {
        while (true)
        {
            offset = Skip(offset, char.IsWhiteSpace);
            switch (At(offset), At(offset + 1))
            {
                case ('-', '-'):
                    offset = Skip(offset, character => character is not ('\n' or '\r'));
                    break;
                case ('/', '*'):
                    var close = _statement.IndexOf("*/", offset + 2, StringComparison.Ordinal);
                    offset = close >= 0 ? close + 2 : throw StatementErrors.Malformed("Open comment", offset, "Close it with */");
                    break;
                default:
                    return offset;
            }
        }
    }

    private int SkipQuoted()
    {
        var quote = _statement[_start];
        var offset = _start;
        while (At(offset) == quote)
        {
            offset = _statement.IndexOf(quote, offset + 1) + 1;
            if (offset == 0) throw StatementErrors.Malformed("Open quote", _start, "Close it, and double each quote inside");
        }
        return offset;
    }

    private int SkipNumber()
    {
        var offset = Skip(_start, char.IsAsciiDigit);
        if (At(offset) == '.') offset = Skip(offset + 1, char.IsAsciiDigit);
        var exponent = offset + (At(offset + 1) is '+' or '-' ? 2 : 1);
        return At(offset) is 'e' or 'E' && char.IsAsciiDigit(At(exponent)) ? Skip(exponent, char.IsAsciiDigit) : offset;
    }
}
