using System.Text.Json.Nodes;
using static KvStore.DynamoDb.Server.Comparison.GeneratedValues;

namespace KvStore.DynamoDb.Server.Comparison;

/// <summary>
/// Generates the expressions of one request, and adds their placeholders to it. They avoid the <see cref="KnownDifferences"/>.
/// </summary>
internal sealed class GeneratedExpressions(GeneratedValues values, JsonObject request, IReadOnlyList<string> attributes)
{
    private static readonly string[] Comparators = ["=", "<>", "<", "<=", ">", ">="];

    public string Value(JsonNode value) => Define("ExpressionAttributeValues", ":v", value);

    public string Name(string name) => values.OneIn(4) ? Define("ExpressionAttributeNames", "#n", name) : name;

    public string Projection() =>
        string.Join(values.OneOf(",", ", "), Distinct(values.Several(1, 4, () => values.OneOf(attributes))).SelectMany(Parts));

    public string Condition(int depth = 2) => values.Random.Next(depth > 0 ? 9 : 1) switch
    {
        1 => $"{Condition(depth - 1)} {values.OneOf("AND", "and")} {Condition(depth - 1)}",
        2 or 3 => $"{Condition(depth - 1)} OR {Condition(depth - 1)}",
        4 => $"NOT {Comparison()}",
        5 => $"{values.OneOf("", "NOT ")}({Condition(depth - 1)} OR {Condition(depth - 1)})",
        _ => Comparison(),
    };

    /// <summary>Each action has an attribute of its own, and reads only that one and those that no action changes.</summary>
    public string Update()
    {
        var targets = values.Several(1, 4, () => values.OneOf(attributes)).Distinct().ToList();
        var actions = targets.Select(target => Action(target, [target, .. attributes.Except(targets)])).ToList();
        if (values.OneIn(30)) actions.Add(("REMOVE", values.OneOf(targets[0], "pk", "sk.x")));
        return string.Join(' ', actions.GroupBy(action => action.Section, action => action.Text)
            .Select(section => $"{section.Key} {string.Join(", ", section)}"));
    }

    private IEnumerable<string> Distinct(List<string> names) => values.OneIn(20) ? names : names.Distinct();

    private IEnumerable<string> Parts(string name) =>
        name is "l" or "m" && values.OneIn(2) ? [Name(name) + Step(name), Name(name) + Step(name) + Step("")] : [Path(name).Text];

    private string Define(string parameter, string prefix, JsonNode value)
    {
        var map = (request[parameter] ??= new JsonObject()).AsObject();
        var placeholder = prefix + map.Count;
        map[placeholder] = value;
        return placeholder;
    }

    private string Step(string container) => container == "l" || (container != "m" && values.OneIn(2))
        ? $"[{values.OneOf(0, 0, 1, 2, 7)}]"
        : $".{Name(values.OneOf("x", "y", "z"))}";

    /// <summary>Returns a path in the attribute, and the type that it probably has.</summary>
    private (string Text, string Type) Path(string name)
    {
        var type = values.OneIn(12) ? values.OneOf(Types) : Attributes.GetValueOrDefault(name, "S");
        if (name is "l" or "m" ? values.OneIn(3) : !values.OneIn(60)) return (Name(name), type);
        return (Name(name) + Step(name) + (values.OneIn(4) ? Step("") : ""), values.OneOf(Scalars));
    }

    private string Of(string type) => Value(values.Value(type));

    private string Comparison()
    {
        var (path, type) = Path(values.OneOf(attributes));
        var scalar = Scalars.Contains(type) ? type : Sets.Contains(type) ? type[..1] : values.OneOf(Scalars);
        return values.Random.Next(12) switch
        {
            0 => $"attribute_exists({path})",
            1 => $"attribute_not_exists({path})",
            2 => $"attribute_type({path}, {Value(new JsonObject { ["S"] = type == "BOOL" ? "NULL" : type })})",
            3 => $"begins_with({path}, {Of(scalar == "N" && !values.OneIn(10) ? "S" : scalar)})",
            4 => $"contains({path}, {Of(scalar)})",
            5 => $"size({path}) {values.OneOf(Comparators)} {Of("N")}",
            6 => $"{path} BETWEEN {Of(scalar)} AND {Of(scalar)}",
            7 => $"{path} IN ({string.Join(", ", values.Several(1, 4, () => Of(scalar)))})",
            8 when type is not ("L" or "M") => $"{path} {values.OneOf("=", "<>")} {Of(type)}",
            9 when attributes.Contains("s2") =>
                $"(attribute_type(s2, {Value(new JsonObject { ["S"] = "S" })}) AND s2 {values.OneOf("<", ">")} {path})",
            10 => $"{Of(scalar)}{values.OneOf(Comparators)}{path}",
            _ => $"{path} {values.OneOf(Comparators)} {Of(scalar)}",
        };
    }

    private (string Section, string Text) Action(string target, string[] readable)
    {
        var (path, type) = Path(target);
        return values.Random.Next(8) switch
        {
            0 => ("REMOVE", path),
            1 or 2 when type == "N" || Sets.Contains(type) || values.OneIn(20) => ("ADD", $"{path} {Of(type)}"),
            3 or 4 when Sets.Contains(type) || values.OneIn(40) => ("DELETE", $"{path} {Of(type)}"),
            3 or 4 or 5 when type == "N" => ("SET", $"{path} = {Operand(type)} {values.OneOf("+", "-")} {Operand(type)}"),
            1 or 2 or 3 or 4 when type == "L" => ("SET", $"{path} = list_append({Operand(type)}, {Of(type)})"),
            _ => ("SET", $"{path} = {Operand(type)}"),
        };

        string Operand(string wanted)
        {
            var source = readable.LastOrDefault(name => Attributes[name] == wanted && !values.OneIn(3)) ?? values.OneOf(readable);
            return values.Random.Next(5) switch
            {
                0 => Source(source),
                1 => $"if_not_exists({Source(source)}, {Of(wanted)})",
                _ => Of(wanted),
            };
        }

        // dynalite crashes if a list or map is copied into itself.
        string Source(string name) => name == target && path.AsSpan().ContainsAny('.', '[') ? path : Path(name).Text;
    }
}
