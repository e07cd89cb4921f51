using System.Text.Json;

namespace KvStore.Client.Tables;

/// <summary>
/// Turns the interpolated strings of one request into DynamoDB's expressions. Every name and value becomes a placeholder, so that
/// no word is reserved, and no value is parsed. The node checks the syntax. Used by one caller.
/// <para>Its methods throw <see cref="ArgumentException"/> for a name that the type lacks. With a misspelled name, a condition
/// would be false, and an update would add an attribute that no read shows.</para>
/// </summary>
internal sealed class ExpressionBuilder(ItemMapping mapping, KnownTable table)
{
    private readonly Dictionary<string, string> _placeholders = [];
    private readonly List<(object? Value, AttributePath Path)> _values = [];

    /// <summary>Translates a condition, in which null and an empty set also match an attribute that is missing.</summary>
    public string Condition(FormattableString condition)
    {
        var tokens = ExpressionToken.In(condition);
        List<string> parts = [];
        for (var at = 0; at < tokens.Length; at++)
        {
            var withMissing = ComparisonWithMissing(tokens.AsSpan(at));
            if (withMissing is null && tokens[at] is { IsValue: true, Value: null })
                throw new ArgumentException("A condition can have null only beside = or <>. Nothing was sent.");
            parts.Add(withMissing ?? Translate(tokens, at));
            if (withMissing is not null) at += 2;
        }
        return string.Join(' ', parts);
    }

    /// <summary>Translates an update. An assignment of a value that items leave out becomes a removal.</summary>
    public string Update(FormattableString update)
    {
        var actions = ActionsOf(ExpressionToken.In(update)).Select(action => IsRemoval(action.Clause, action.Tokens)
            ? (Clause: "REMOVE", Text: Resolve(action.Tokens[0]).Text)
            : (action.Clause, Text: string.Join(' ', action.Tokens.Select((_, at) => Translate(action.Tokens, at)))));
        var clauses = actions.GroupBy(action => action.Clause, action => action.Text);
        return string.Join(' ', clauses.Select(clause => $"{clause.Key} {string.Join(", ", clause)}"));
    }

    /// <summary>Returns the placeholder of an attribute. It shows the name, if it can, because errors quote it.</summary>
    public string NameOf(string name)
    {
        if (_placeholders.TryGetValue(name, out var known)) return known;
        var isPlain = name is [not (>= '0' and <= '9'), ..] && name.Length < 100 && name.All(char.IsAsciiLetterOrDigit);
        return _placeholders[name] = isPlain ? $"#{name}" : $"#{_placeholders.Count}";
    }

    /// <summary>Writes the members that define the placeholders.</summary>
    public void WritePlaceholders(Utf8JsonWriter json)
    {
        if (_placeholders.Count > 0)
        {
            json.WriteStartObject("ExpressionAttributeNames");
            foreach (var (name, placeholder) in _placeholders) json.WriteString(placeholder, name);
            json.WriteEndObject();
        }
        if (_values.Count == 0) return;
        json.WriteStartObject("ExpressionAttributeValues");
        foreach (var (index, (value, path)) in _values.Index())
        {
            json.WritePropertyName($":{index}");
            mapping.Operands.Write(json, value, path);
        }
        json.WriteEndObject();
    }

    /// <summary>Splits an update at its clauses, and at the commas that are outside parentheses.</summary>
    private static IEnumerable<(string Clause, ExpressionToken[] Tokens)> ActionsOf(ExpressionToken[] tokens)
    {
        var clause = "";
        var start = 0;
        var depth = 0;
        foreach (var (at, token) in tokens.Index())
        {
            if (token.Text is "(" or ")") depth += token.Text == "(" ? 1 : -1;
            var beginsClause = token.Text is "SET" or "REMOVE" or "ADD" or "DELETE";
            if (!beginsClause && (token.Text != "," || depth > 0)) continue;
            if (at > 0) yield return (clause, tokens[start..at]);
            if (beginsClause) clause = token.Text;
            start = at + 1;
        }
        yield return (clause, tokens[start..]);
    }

    private bool IsRemoval(string clause, ExpressionToken[] action) =>
        clause == "SET" && action is [{ IsPath: true } path, { Text: "=" }, { IsValue: true } assigned]
        && ItemMapping.IsLeftOut(Resolve(path).Path, assigned.Value, table);

    /// <summary>Returns null unless the tokens begin with a comparison of a path and null or an empty set.</summary>
    private string? ComparisonWithMissing(ReadOnlySpan<ExpressionToken> tokens)
    {
        if (tokens is not [var left, { Text: "=" or "<>" } comparison, var right, ..]) return null;
        var (subject, operand) = left.IsPath ? (left, right) : (right, left);
        if (!subject.IsPath || !operand.IsValue) return null;
        var (name, path) = Resolve(subject);
        if (operand.Value is not null)
        {
            var function = comparison.Text == "=" ? "attribute_not_exists" : "attribute_exists";
            return ItemMapping.IsLeftOut(path, operand.Value, table) ? $"{function}({name})" : null;
        }
        var none = ValueOf(null, AttributePath.Unknown);

        // Each begins with NOT, because double parentheses are refused, and the comparison may have its own.
        return comparison.Text == "="
            ? $"NOT (attribute_exists({name}) AND {name} <> {none})"
            : $"NOT (attribute_not_exists({name}) OR {name} = {none})";
    }

    private string Translate(ExpressionToken[] tokens, int at) => tokens[at] switch
    {
        { IsValue: true } operand => ValueOf(operand.Value, SubjectOf(tokens, at)),
        { IsPath: true } path => Resolve(path).Text,
        var other => other.Text,
    };

    /// <summary>Returns the path with which a value is compared, or to which it is assigned or added.</summary>
    private AttributePath SubjectOf(ExpressionToken[] tokens, int at)
    {
        var isOnLeft = tokens.AsSpan(at + 1) is [{ IsComparison: true } or { Text: "IN" or "BETWEEN" }, ..];
        var place = isOnLeft
            ? Array.FindIndex(tokens, at, token => token.IsPath)
            : Array.FindLastIndex(tokens, at, token => token.IsPath);
        if (place < 0) return AttributePath.Unknown;
        var path = Resolve(tokens[place]).Path;
        return (tokens.AsSpan(0, place) is [.., var function, { Text: "(" }] ? function.Text : "") switch
        {
            "size" or "begins_with" or "attribute_type" => AttributePath.Unknown,
            "contains" => mapping.ElementOf(path),
            _ => path,
        };
    }

    private string ValueOf(object? value, AttributePath path)
    {
        _values.Add((value, path));
        return $":{_values.Count - 1}";
    }

    private (string Text, AttributePath Path) Resolve(ExpressionToken token)
    {
        var text = "";
        var path = mapping.Root;
        foreach (var (name, kind) in token.Steps)
        {
            path = kind == PathStepKind.Index ? mapping.ElementOf(path) : mapping.Step(path, name, kind == PathStepKind.Property);
            text += kind == PathStepKind.Index ? $"[{name}]" : $".{NameOf(name)}";
        }
        return (text[1..], path);
    }
}
