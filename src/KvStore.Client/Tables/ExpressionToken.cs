using System.Collections.Frozen;
using System.Globalization;
using System.Text.RegularExpressions;

namespace KvStore.Client.Tables;

/// <summary>A part of an interpolated expression: a value in braces, a path, or a keyword, function or operator.</summary>
/// <param name="Text">Its text. A keyword is in upper case.</param>
internal sealed partial record ExpressionToken(string Text)
{
    private const string Hole = @"\{(?<hole>[0-9]+)\}", Name = @"(?:`[^`{]+`|[\p{L}_]\w*)";

    private static readonly FrozenSet<string> Keywords = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase, "AND", "OR", "NOT", "BETWEEN", "IN", "SET", "REMOVE", "ADD", "DELETE");

    public bool IsValue { get; private init; }

    public object? Value { get; private init; }

    /// <summary>The steps of a path; none for any other token.</summary>
    public IReadOnlyList<PathStep> Steps { get; private init; } = [];

    public bool IsPath => Steps.Count > 0;

    public bool IsComparison => Text is "=" or "<>" or "<" or "<=" or ">" or ">=";

    /// <exception cref="ArgumentException">The text has a literal value.</exception>
    public static ExpressionToken[] In(FormattableString expression) =>
        [.. Pattern().Matches(expression.Format).Select(match => Of(match, expression))];

    [GeneratedRegex($$"""
        {{Hole}}
        | (?<function>\w+)(?=\s*\()
        | (?<step>{{Name}}) (?<step> \.{{Name}} | \.\{[0-9]+\} | \[[0-9]+\] | \[\{[0-9]+\}\] )*
        | (?<literal>[0-9"'`{:\#]\S*)
        | <> | <= | >= | \S
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Pattern();

    private static ExpressionToken Of(Match match, FormattableString expression)
    {
        var text = match.Value;
        if (match.Groups["literal"].Success)
            throw new ArgumentException(
                $"The expression has a value in its text, at {text}. Nothing was sent. Put each value in braces, without a "
                + "format or quotes, as in $\"Stock > {0}\" or $\"Prices.{name} > {0}\".");
        if (Keywords.Contains(text)) return new ExpressionToken(text.ToUpperInvariant());
        return new ExpressionToken(text)
        {
            IsValue = match.Groups["hole"].Success,
            Value = match.Groups["hole"].Success ? ArgumentAt(text, expression) : null,
            Steps = [.. match.Groups["step"].Captures.Select(step => StepOf(step.Value.TrimStart('.'), expression))],
        };
    }

    private static object? ArgumentAt(string hole, FormattableString expression) =>
        expression.GetArgument(int.Parse(hole.AsSpan().Trim("[{}]"), CultureInfo.InvariantCulture));

    private static PathStep StepOf(string step, FormattableString expression) => step switch
    {
        ['[', '{', ..] when ArgumentAt(step, expression) is int index => new PathStep($"{index}", PathStepKind.Index),
        ['{', ..] when ArgumentAt(step, expression) is string name => new PathStep(name, PathStepKind.Property),
        ['[', '{', ..] or ['{', ..] => throw new ArgumentException(
            "A name in a path is a string, as in Prices.{name}, and an index is an int, as in Lines[{i}]. Nothing was sent."),
        ['[', ..] => new PathStep(step[1..^1], PathStepKind.Index),
        ['`', ..] => new PathStep(step[1..^1], PathStepKind.AnyAttribute),
        _ => new PathStep(step, PathStepKind.Property),
    };
}

internal sealed record PathStep(string Text, PathStepKind Kind);

internal enum PathStepKind
{
    /// <summary>A property that the type must declare, or a dictionary's key.</summary>
    Property,

    /// <summary>A name in backticks.</summary>
    AnyAttribute,
    Index,
}
