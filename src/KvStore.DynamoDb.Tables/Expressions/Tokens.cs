using System.Text;
using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>The tokens of one expression, and the parser's position in them. Not thread-safe.</summary>
internal sealed class Tokens
{
    private readonly string _parameter;
    private readonly string _text;
    private Range _previous;
    private Range _current;

    /// <exception cref="TableException">The expression is empty or too long.</exception>
    public Tokens(string parameter, string text)
    {
        _parameter = parameter;
        _text = text;
        if (text.Length == 0) throw Invalid("The expression can not be empty;");
        var size = Encoding.UTF8.GetByteCount(text);
        if (size > ItemLimits.ExpressionBytes)
            throw Invalid($"Expression size has exceeded the maximum allowed size; expression size: {size}");
        _previous = _current = After(default);
    }

    /// <summary>The current token; empty at the end.</summary>
    public ReadOnlySpan<char> Current => _text.AsSpan(_current);

    public ReadOnlySpan<char> Next => _text.AsSpan(After(_current));

    public bool IsAtEnd => Current.IsEmpty;

    /// <summary>Keywords are not case-sensitive.</summary>
    public bool Is(string token) => Current.Equals(token, StringComparison.OrdinalIgnoreCase);

    public ReadOnlySpan<char> Take()
    {
        _previous = _current;
        _current = After(_current);
        return _text.AsSpan(_previous);
    }

    public bool TryTake(string token)
    {
        if (!Is(token)) return false;
        Take();
        return true;
    }

    public void Expect(string token)
    {
        if (!TryTake(token)) throw SyntaxError();
    }

    public TableException Invalid(string problem) => TableException.Validation($"Invalid {_parameter}: {problem}");

    public TableException SyntaxError() => Invalid(
        $"Syntax error; token: \"{(IsAtEnd ? "<EOF>" : _text[_current])}\", "
        + $"near: \"{_text[_previous.Start..After(_current).End].TrimEnd()}\"");

    private Range After(Range token)
    {
        var start = token.End.Value;
        while (start < _text.Length && _text[start] is ' ' or '\t' or '\r' or '\n') start++;
        if (start == _text.Length) return start..start;
        var end = start + 1;
        if (_text[start] is '#' or ':' || Placeholders.IsWordCharacter(_text[start]))
        {
            while (end < _text.Length && Placeholders.IsWordCharacter(_text[end])) end++;
        }
        else if (_text.AsSpan(start) is ['<', '=' or '>', ..] or ['>', '=', ..] || char.IsSurrogatePair(_text, start))
        {
            end++;
        }
        return start..end;
    }
}
