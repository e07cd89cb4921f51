using System.Collections.Frozen;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;

namespace KvStore.Client.Tables;

/// <summary>
/// Turns the interpolated strings of one request into DynamoDB's expressions. Every name and value becomes a placeholder, so that
/// no word is reserved, and no value is parsed. Used by one caller.
/// </summary>
internal sealed partial class ExpressionBuilder(ItemMapping mapping)
{
    private const string QuoteAdvice = " Put the name of any other attribute in backticks.";

    private static readonly FrozenSet<string> Keywords = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase, "AND", "OR", "NOT", "BETWEEN", "IN", "SET", "REMOVE", "ADD", "DELETE");

    private readonly Dictionary<string, string> _placeholders = [];
    private readonly List<(object? Value, JsonPropertyInfo? Member)> _values = [];

    /// <summary>The property that was named last. A value that follows is compared with it, or assigned to it.</summary>
    private JsonPropertyInfo? _member;

    /// <exception cref="ArgumentException">It names a property that the type lacks, or has a literal value.</exception>
    public string Translate(FormattableString expression) => Tokens().Replace(expression.Format, token =>
    {
        if (token.Groups["hole"].Success) return ValueOf(expression, token);
        if (token.Groups["literal"].Success)
            throw new ArgumentException(
                $"The expression has a value in its text, at {token.Value}. Nothing was sent. "
                + "Put each value in braces, without a format, as in $\"Stock > {0}\".");
        return token.Groups["function"].Success || Keywords.Contains(token.Value) ? token.Value : PathOf(token);
    });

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
        foreach (var (index, (value, member)) in _values.Index())
        {
            json.WritePropertyName($":{index}");
            mapping.WriteValue(json, value, member);
        }
        json.WriteEndObject();
    }

    [GeneratedRegex("""
        \{(?<hole>[0-9]+)\}
        | (?<function>\w+)(?=\s*\()
        | (?<step>`[^`]+`|[\p{L}_]\w*) (?: \.(?<step>`[^`]+`|[\p{L}_]\w*) | (?<step>\[[0-9]+\]) )*
        | (?<literal>[0-9"'{:\#]\S*)
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Tokens();

    /// <summary>Whether every attribute of such a value is one of its declared properties.</summary>
    private static bool IsClosed(JsonTypeInfo contract) =>
        contract is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
        && !contract.Properties.Any(member => member.IsExtensionData);

    private string ValueOf(FormattableString expression, Match hole)
    {
        _values.Add((expression.GetArgument(int.Parse(hole.Groups["hole"].ValueSpan, CultureInfo.InvariantCulture)), _member));
        return $":{_values.Count - 1}";
    }

    private string PathOf(Match path)
    {
        var translated = "";
        var contract = (JsonTypeInfo?)mapping.Contract;
        foreach (var step in path.Groups["step"].Captures.Select(capture => capture.Value))
        {
            if (step[0] == '[')
            {
                translated += step;
                contract = mapping.Values.ElementOf(contract);
                continue;
            }
            var name = step.Trim('`');
            _member = AttributeValues.MemberOf(contract, name);

            // With a misspelled name, a condition would be false, and an update would add an attribute that no read shows.
            if (_member is null && name == step && contract is not null && IsClosed(contract))
                throw ItemMapping.NoMember(contract, name, QuoteAdvice);
            translated += translated.Length == 0 ? NameOf(name) : $".{NameOf(name)}";
            contract = mapping.Values.ContractOf(contract, name);
        }
        return translated;
    }
}
