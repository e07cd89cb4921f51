using System.Globalization;
using System.Text;
using Part = System.Func<int, int>;

namespace KvStore.Redis.Commands.Arrays;

/// <summary>
/// Parses a POSIX extended regular expression with the common Perl escapes. A part adds its states to the machine before a given
/// state, and returns its first one. One owner; not thread-safe.
/// </summary>
internal sealed class RegexParser(string text, WorkBudget work)
{
    private const int MaxDepth = 100, MaxRepeats = 255;

    private readonly RegexMachine _machine = new(work);
    private bool _ignoresCase;
    private int _at;

    private char Current => _at < text.Length ? text[_at] : RegexMachine.Outside;

    public static RegexMachine Compile(ReadOnlySpan<byte> pattern, bool ignoresCase, WorkBudget work)
    {
        if (pattern.IsEmpty) throw new RefusedException("regular expression is empty");
        work.Spend(WorkBudget.Search * pattern.Length);
        var parser = new RegexParser(Encoding.Latin1.GetString(pattern), work) { _ignoresCase = ignoresCase };
        parser._machine.Start = parser.Alternatives(depth: 0)(RegexMachine.Accept);
        return parser._machine;
    }

    private static RefusedException Invalid(string why) => new($"invalid regular expression: {why}");

    private static bool IsWord(char c) => c == '_' || char.IsAsciiLetterOrDigit(c);

    private static bool IsIn(string name, char c) => name switch
    {
        "alnum" => char.IsAsciiLetterOrDigit(c),
        "alpha" => char.IsAsciiLetter(c),
        "blank" => c is ' ' or '\t',
        "cntrl" => c is < ' ' or '\x7f',
        "digit" => char.IsAsciiDigit(c),
        "graph" => c is > ' ' and <= '~',
        "lower" => char.IsAsciiLetterLower(c),
        "print" => c is >= ' ' and <= '~',
        "punct" => c is > ' ' and <= '~' && !char.IsAsciiLetterOrDigit(c),
        "space" => c is ' ' or (>= '\t' and <= '\r'),
        "upper" => char.IsAsciiLetterUpper(c),
        "xdigit" => char.IsAsciiHexDigit(c),
        _ => throw Invalid("Unknown character class name"),
    };

    private Part Alternatives(int depth)
    {
        List<Stack<Part>> branches = [[]];
        while (_at < text.Length && (depth == 0 || Current != ')'))
        {
            if (Take("|")) branches.Add([]);
            else if (Take("(?i)")) _ignoresCase = true;
            else if (Take("(?-i)")) _ignoresCase = false;
            else branches[^1].Push(Repeated(Current is '*' or '+' or '?' or '{' ? Where((_, _) => true) : Atom(depth)));
        }
        return next =>
        {
            work.Spend(WorkBudget.Search);
            return branches.Select(parts => parts.Aggregate(next, (rest, part) => part(rest))).Aggregate(_machine.Either);
        };
    }

    private Part Repeated(Part part)
    {
        while (Current is '*' or '+' or '?' or '{')
        {
            var (min, max) = text[_at++] switch { '*' => (0, -1), '+' => (1, -1), '?' => (0, 1), _ => Bounds() };
            if (!Take("?") && Current is '*' or '+') throw Invalid("Invalid use of repetition operators");
            var body = part;
            part = next =>
            {
                work.Spend(WorkBudget.Search);
                var first = max < 0 ? _machine.Loop(body, next) : next;
                for (var i = min; i < max; i++) first = _machine.Either(body(first), next);
                for (var i = 0; i < min; i++) first = body(first);
                return first;
            };
        }
        return part;
    }

    /// <summary>A maximum of -1 is no limit.</summary>
    private (int Min, int Max) Bounds()
    {
        if (_at == text.Length) throw Invalid("Missing '}'");
        var start = _at;
        var min = Number();
        var max = Take(",") ? Number() : min;
        if (_at == start || !Take("}") || (max >= 0 && min > max)) throw Invalid("Invalid contents of {}");
        if (Math.Max(min, max) > MaxRepeats) throw Invalid($"Maximum repetition in {{}} larger than {MaxRepeats}");
        return (Math.Max(min, 0), max);

        int Number()
        {
            var number = -1;
            while (char.IsAsciiDigit(Current)) number = 10 * Math.Clamp(number, 0, MaxRepeats) + text[_at++] - '0';
            return number;
        }
    }

    private Part Atom(int depth) => text[_at++] switch
    {
        '(' => depth < MaxDepth ? Group(depth + 1) : throw Invalid($"More than {MaxDepth} nested groups"),
        '[' => Bracket(),
        '.' => OneOf(_ => true),
        '^' => Where((before, _) => before == RegexMachine.Outside),
        '$' => Where((_, after) => after == RegexMachine.Outside),
        '\\' => Escape(Next("Trailing backslash")),
        var literal => Literal(literal),
    };

    private Part Group(int depth)
    {
        var outer = _ignoresCase;
        if (Take("?i:")) _ignoresCase = true;
        else if (Take("?") && !Take(":")) throw Invalid("Invalid regexp");
        var inner = Alternatives(depth);
        _ignoresCase = outer;
        return Take(")") ? inner : throw Invalid("Missing ')'");
    }

    private Part Escape(char letter) => letter switch
    {
        'd' or 'D' => OneOf(char.IsAsciiDigit, letter == 'D'),
        's' or 'S' => OneOf(c => IsIn("space", c), letter == 'S'),
        'w' or 'W' => OneOf(IsWord, letter == 'W'),
        // As in Redis, both ends of the text are boundaries.
        'b' or 'B' => Where((before, after) =>
            (before == RegexMachine.Outside || after == RegexMachine.Outside || IsWord(before) != IsWord(after))
            == (letter == 'b')),
        '<' => Where((before, after) => !IsWord(before) && IsWord(after)),
        '>' => Where((before, after) => IsWord(before) && !IsWord(after)),
        'x' => Literal(Hexadecimal()),
        'Q' => throw Invalid(@"\Q is not supported. Escape each character"),
        >= '0' and <= '9' => throw new RefusedException("regular expression backreferences are not supported"),
        _ => Literal(Unescaped(letter)),
    };

    private static char Unescaped(char letter)
    {
        var index = "tnrfae".IndexOf(letter, StringComparison.Ordinal);
        return index >= 0 ? "\t\n\r\f\a\e"[index] : letter;
    }

    private char Hexadecimal()
    {
        var isBraced = Take("{");
        var digits = "0";
        while (digits.Length < 3 && char.IsAsciiHexDigit(Current)) digits += text[_at++];
        if (isBraced && !Take("}")) throw Invalid("Missing '}'");
        return (char)int.Parse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
    }

    private Part Bracket()
    {
        var isNegated = Take("^");
        var set = new bool[256];
        do
        {
            if (Take("[.") || Take("[=")) throw Invalid("Unknown collating element");
            if (Take("[:"))
            {
                var start = _at;
                while (!Take(":]")) Next("Unknown character class name");
                var name = text[start..(_at - 2)];
                for (var c = '\0'; c < 128; c++) set[c] |= IsIn(name, c);
                continue;
            }
            var low = Next("Missing ']'");
            var high = text.AsSpan(_at) is ['-', not ']', ..] && Take("-") ? text[_at++] : low;
            if (low > high) throw Invalid("Invalid character range");
            set.AsSpan(low, high - low + 1).Fill(true);
        }
        while (!Take("]"));
        return OneOf(c => c < set.Length && set[c], isNegated);
    }

    private Part Literal(char expected) => OneOf(c => c == expected);

    private Part OneOf(Func<char, bool> has, bool isNegated = false)
    {
        var folds = _ignoresCase;
        return next =>
            _machine.Consume(c => isNegated != (has(c) || (folds && char.IsAsciiLetter(c) && has((char)(c ^ 0x20)))), next);
    }

    private Part Where(Func<char, char, bool> holds) => next => _machine.Require(holds, next);

    private char Next(string otherwise) => _at < text.Length ? text[_at++] : throw Invalid(otherwise);

    private bool Take(string expected)
    {
        if (!text.AsSpan(_at).StartsWith(expected, StringComparison.Ordinal)) return false;
        _at += expected.Length;
        return true;
    }
}
