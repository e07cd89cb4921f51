using KvStore.Core.Identity;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Arrays;

/// <summary>A parsed ARGREP. It does not change after parsing.</summary>
internal sealed class ArraySearch
{
    private const int MaxPredicates = 250, MaxRegexBytes = 2048;

    private readonly List<(string Kind, ReadOnlyMemory<byte> Pattern)> _predicates = [];
    private bool _needsAll, _withValues, _ignoresCase;
    private int _limit = int.MaxValue;

    private delegate bool Test(ReadOnlySpan<byte> value);

    public static OnArray Parse(Arguments arguments)
    {
        var first = Bound(arguments, 1);
        var last = Bound(arguments, 2);
        var search = new ArraySearch();
        for (var i = 3; i < arguments.Count; i++)
        {
            var keyword = arguments.Option(i);
            if (keyword is "EXACT" or "MATCH" or "GLOB" or "RE") search.Add(keyword, arguments[++i]);
            else if (keyword is "AND" or "OR") search._needsAll = keyword == "AND";
            else if (keyword == "LIMIT") search._limit = arguments.Limit(++i);
            else if (keyword == "WITHVALUES") search._withValues = true;
            else if (keyword == "NOCASE") search._ignoresCase = true;
            else throw RefusedException.Syntax();
        }
        if (search._predicates.Count == 0) throw RefusedException.Syntax();
        return array => search.Run(array, first, last);
    }

    /// <summary>Returns null for the array's end.</summary>
    private static ulong? Bound(Arguments arguments, int at) =>
        arguments[at].Span switch { [(byte)'+'] => null, [(byte)'-'] => 0UL, _ => arguments.ArrayIndex(at) };

    private void Add(string kind, ReadOnlyMemory<byte> pattern)
    {
        if (_predicates.Count == MaxPredicates) throw new RefusedException($"too many predicates, maximum is {MaxPredicates}");
        if (kind == "RE" && pattern.Length > MaxRegexBytes)
            throw new RefusedException($"regular expression is too long, maximum is {MaxRegexBytes} bytes");
        _predicates.Add((kind, pattern));
    }

    private Reply.List Run(ArrayDraft array, ulong? first, ulong? last)
    {
        var tests = _predicates.ConvertAll(one => TestOf(one.Kind, one.Pattern, array.Work));
        var end = Math.Max(array.Length, 1);
        return MemberReplies.List(array.Elements(first ?? end - 1, last ?? end - 1)
            .Where(one => _needsAll ? tests.TrueForAll(test => test(one.Value.Span)) : tests.Exists(test => test(one.Value.Span)))
            .Take(_limit).Select(one => _withValues ? ArrayCells.PairOf(one) : ArrayCells.ReplyOf(ArrayCells.IndexOf(one))));
    }

    private Test TestOf(string kind, ReadOnlyMemory<byte> given, WorkBudget work)
    {
        if (kind == "RE") return RegexParser.Compile(given.Span, _ignoresCase, work).IsMatch;
        var pattern = Folded(given.Span, work).ToArray();
        return value =>
        {
            var comparisons = pattern.Length * (value.Length + 1L);
            work.Spend(1 + kind switch { "GLOB" => comparisons / 4, "MATCH" => comparisons / 256, _ => 0 }, value.Length);
            return kind switch
            {
                "EXACT" => Folded(value, work).SequenceEqual(pattern),
                "MATCH" => Folded(value, work).IndexOf(pattern) >= 0,
                _ => GlobPattern.Matches(pattern, Folded(value, work)),
            };
        };
    }

    private ReadOnlySpan<byte> Folded(ReadOnlySpan<byte> text, WorkBudget work)
    {
        if (!_ignoresCase) return text;
        work.Spend(text.Length / 4);
        var lower = text.ToArray();
        for (var i = 0; i < lower.Length; i++)
        {
            if (char.IsAsciiLetterUpper((char)lower[i])) lower[i] |= 0x20;
        }
        return lower;
    }
}
