using System.Buffers;
using System.Text;
using static KvStore.Redis.Commands.Scripts.Lua.LuaApi;

namespace KvStore.Redis.Commands.Scripts.Lua;

/// <summary>
/// A metered search for a Lua 5.1 pattern. Lua's own matcher cannot be interrupted, and a short pattern can keep it busy for
/// years.
/// </summary>
internal unsafe ref struct LuaPattern(
    ReadOnlySpan<byte> text, ReadOnlySpan<byte> pattern, Span<(int Start, int Length)> captures, LuaMeter* meter)
{
    private const int Plain = 1, PlainUnlessSpecial = 2, Lenient = 3, MaxCaptures = 32, NoMatch = -1, Open = -1, Position = -2;

    private static readonly SearchValues<byte> Special = SearchValues.Create("^$*+?.([%-"u8);

    private readonly ReadOnlySpan<byte> _text = text, _pattern = pattern;
    private readonly Span<(int Start, int Length)> _captures = captures;
    private int _count;
    private string? _wrong;

    /// <summary>
    /// Takes text, pattern, start and kind. Pushes the match's first and last position and its captures; nil; or false and an
    /// error message.
    /// </summary>
    public static int Search(nint lua)
    {
        var pattern = BytesAt(lua, 2);
        var kind = (int)ToNumber(lua, 4);
        var isPlain = kind == Plain || kind == PlainUnlessSpecial && !ArgumentParser.BeforeZero(pattern).ContainsAny(Special);
        var search = new LuaPattern(
            BytesAt(lua, 1), isPlain ? pattern : ArgumentParser.BeforeZero(pattern), stackalloc (int, int)[MaxCaptures],
            LuaMeter.Of(lua));
        search.Pays(20 + pattern.Length / 16);
        var anchor = !isPlain && pattern.StartsWith((byte)'^') ? 1 : 0;
        for (var start = (int)ToNumber(lua, 3) - 1; start <= search._text.Length && search.Pays(0); start++)
        {
            var end = isPlain ? search.Same(start, pattern) : search.Match(start, anchor, 0);
            if (end != NoMatch) return search.PushMatch(lua, start, end, kind == Lenient);
            if (anchor == 1) break;
        }
        if (search._wrong is { } wrong) return PushWrong(lua, wrong);
        PushNil(lua);
        return 1;
    }

    private static int PushWrong(nint lua, string wrong)
    {
        PushBoolean(lua, 0);
        Push(lua, Encoding.ASCII.GetBytes(wrong));
        return 2;
    }

    private readonly int PushMatch(nint lua, int from, int end, bool mayBeOpen)
    {
        if (Reserve(lua, _count + 4) == 0) return PushWrong(lua, "stack overflow");
        PushNumber(lua, from + 1);
        PushNumber(lua, end);
        foreach (var (start, length) in _captures[.._count])
        {
            if (length == Open && !mayBeOpen || !Pays(1)) return PushWrong(lua, "unfinished capture");
            if (length == Open) PushBoolean(lua, 1);
            else if (length == Position) PushNumber(lua, start + 1);
            else Push(lua, _text.Slice(start, length));
        }
        return 2 + _count;
    }

    /// <summary>Matches the pattern from <paramref name="item"/> on, and returns the end of the match.</summary>
    private int Match(int at, int item, int depth)
    {
        if (depth > ScriptLimits.PatternDepth) return Fail("pattern too complex");
        while (at != NoMatch && Pays(8))
        {
            switch ((Letter(item), Letter(item + 1)))
            {
                case ('\0', _):
                    return at;
                case ('$', '\0'):
                    return at == _text.Length ? at : NoMatch;
                case ('(', var next):
                    return BeginCapture(at, next == ')' ? item + 2 : item + 1, next == ')' ? Position : Open, depth + 1);
                case (')', _):
                    return EndCapture(at, item + 1, depth + 1);
                case ('%', 'b'):
                    at = Balanced(at, Letter(item + 2), Letter(item + 3));
                    item += 4;
                    continue;
                case ('%', 'f'):
                    var after = Letter(item + 2) == '[' ? EndOf(item + 2) : Fail("missing '[' after '%f' in pattern");
                    if (after == NoMatch || InSet(TextAt(at - 1), item + 2, after) || !InSet(TextAt(at), item + 2, after))
                        return NoMatch;
                    item = after;
                    continue;
                case ('%', >= '0' and <= '9' and var digit):
                    if (digit == '0' || digit - '1' >= _count || _captures[digit - '1'].Length == Open)
                        return Fail("invalid capture index");
                    var (start, length) = _captures[digit - '1'];
                    at = length == Position ? NoMatch : Same(at, _text.Slice(start, length));
                    item += 2;
                    continue;
            }
            var end = EndOf(item);
            if (end == NoMatch) return NoMatch;
            if (Letter(end) is '?' or '*' or '+' or '-') return Repeat(at, item, end, depth + 1);
            at = Takes(at, item, end) ? at + 1 : NoMatch;
            item = end;
        }
        return NoMatch;
    }

    private int Repeat(int at, int item, int end, int depth)
    {
        var how = Letter(end);
        var taken = 0;
        var found = NoMatch;
        if (how == '-')
        {
            while ((found = Match(at, end + 1, depth)) == NoMatch && Takes(at, item, end)) at++;
            return found;
        }
        while ((how != '?' || taken == 0) && Takes(at + taken, item, end)) taken++;
        for (; found == NoMatch && taken >= (how == '+' ? 1 : 0) && Pays(0); taken--) found = Match(at + taken, end + 1, depth);
        return found;
    }

    private int BeginCapture(int at, int item, int kind, int depth)
    {
        if (_count == MaxCaptures) return Fail("too many captures");
        _captures[_count++] = (at, kind);
        var found = Match(at, item, depth);
        if (found == NoMatch) _count--;
        return found;
    }

    private int EndCapture(int at, int item, int depth)
    {
        var last = _count - 1;
        while (last >= 0 && _captures[last].Length != Open) last--;
        if (last < 0) return Fail("invalid pattern capture");
        _captures[last].Length = at - _captures[last].Start;
        var found = Match(at, item, depth);
        if (found == NoMatch) _captures[last].Length = Open;
        return found;
    }

    private int Balanced(int at, char open, char close)
    {
        if (close == '\0') return Fail("unbalanced pattern");
        if (TextAt(at) != open) return NoMatch;
        for (var depth = 1; ++at < _text.Length && Pays(1);)
        {
            depth += _text[at] == close ? -1 : _text[at] == open ? 1 : 0;
            if (depth == 0) return at + 1;
        }
        return NoMatch;
    }

    private readonly int Same(int at, ReadOnlySpan<byte> wanted)
    {
        var common = _text[at..].CommonPrefixLength(wanted);
        return Pays(1 + common / 64) && common == wanted.Length ? at + common : NoMatch;
    }

    /// <summary>Returns the end of a pattern item: a character, a class or a set.</summary>
    private int EndOf(int item)
    {
        if (Letter(item) == '%') return Letter(item + 1) == '\0' ? Fail("malformed pattern (ends with '%')") : item + 2;
        if (Letter(item++) != '[') return item;
        if (Letter(item) == '^') item++;
        do
        {
            if (Letter(item) == '\0' || !Pays(1)) return Fail("malformed pattern (missing ']')");
            item += Letter(item) == '%' ? 2 : 1;
        }
        while (Letter(item) != ']');
        return item + 1;
    }

    private readonly bool Takes(int at, int item, int end) =>
        at < _text.Length && Pays(1 + (end - item) / 4) && Letter(item) switch
        {
            '.' => true,
            '%' => InClass(TextAt(at), Letter(item + 1)),
            '[' => InSet(TextAt(at), item, end),
            var letter => letter == TextAt(at),
        };

    private readonly bool InSet(char c, int item, int end)
    {
        var isNegated = Letter(item + 1) == '^';
        for (var i = item + (isNegated ? 2 : 1); i < end - 1; i++)
        {
            var first = Letter(i);
            var isIn = first == '%' ? InClass(c, Letter(++i))
                : Letter(i + 1) == '-' && i + 3 < end ? c <= Letter(i += 2) && c >= first
                : c == first;
            if (isIn) return !isNegated;
        }
        return isNegated;
    }

    private static bool InClass(char c, char name)
    {
        bool? isIn = (char)(name | ' ') switch
        {
            'a' => char.IsAsciiLetter(c),
            'c' => c is < ' ' or '\x7f',
            'd' => char.IsAsciiDigit(c),
            'l' => char.IsAsciiLetterLower(c),
            'p' => c is > ' ' and < '\x7f' && !char.IsAsciiLetterOrDigit(c),
            's' => c is ' ' or >= '\t' and <= '\r',
            'u' => char.IsAsciiLetterUpper(c),
            'w' => char.IsAsciiLetterOrDigit(c),
            'x' => char.IsAsciiHexDigit(c),
            'z' => c == '\0',
            _ => null,
        };
        return isIn is null ? c == name : isIn == char.IsAsciiLetterLower(name);
    }

    private readonly char Letter(int item) => item < _pattern.Length ? (char)_pattern[item] : '\0';

    private readonly char TextAt(int at) => (uint)at < _text.Length ? (char)_text[at] : '\0';

    private readonly bool Pays(int steps) => meter->Spend(steps) && _wrong is null;

    private int Fail(string wrong)
    {
        _wrong ??= wrong;
        return NoMatch;
    }
}
