using System.Buffers;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Validation;

/// <summary>The second step of validation: required members, lengths, ranges, patterns and enumerations.</summary>
internal sealed class ConstraintCheck
{
    public const string NamePattern = "Member must satisfy regular expression pattern: [a-zA-Z0-9_.-]+";

    private const int MaxErrors = 10;

    private const string ArnFormat =
        "Valid ARN format is 'arn:<awsPartition>:<vendor>:<region>:<subscriber>:resourceType/resourceName', where Resource name "
        + "must have length less than or equal to 255, Resource name must have length greater than or equal to 3, Resource name "
        + "must satisfy regular expression pattern: [a-zA-Z0-9_.-]+";

    private static readonly SearchValues<char> NameCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-");

    private readonly List<string> _errors = [];

    /// <summary>The way to the current value. Only a violation pays for its text.</summary>
    private readonly List<Step> _path = [];

    /// <exception cref="TableException">A constraint is violated.</exception>
    public static void Run(Shape shape, JsonElement json)
    {
        var check = new ConstraintCheck();
        check.Visit(shape, json);
        if (check._errors.Count > 0) throw Failure(check._errors);
    }

    /// <summary>Returns the error for one violated constraint.</summary>
    public static TableException Failure(string value, string path, string constraint) =>
        Failure([Violation(value, path, constraint)]);

    public static bool IsName(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExcept(NameCharacters);

    private static TableException Failure(List<string> errors) => TableException.Validation(
        $"{errors.Count} validation error{(errors.Count > 1 ? "s" : "")} detected: {string.Join("; ", errors)}");

    private static string Violation(string? value, string path, string constraint) =>
        $"Value {(value is null ? "null" : $"'{value}'")} at '{path}' failed to satisfy constraint: {constraint}";

    private void Visit(Shape shape, JsonElement? member, Step step)
    {
        _path.Add(step);
        Visit(shape, member);
        _path.RemoveAt(_path.Count - 1);
    }

    private void Visit(Shape shape, JsonElement? member)
    {
        if (!shape.IsConstrained || _errors.Count == MaxErrors) return;
        if (member is not { ValueKind: not JsonValueKind.Null } json)
        {
            if (shape.IsRequired) Add(null, "Member must not be null");
            return;
        }
        switch (shape.Kind)
        {
            case ShapeKind.String:
                CheckText(shape, json);
                break;
            case ShapeKind.Integer or ShapeKind.Long:
                CheckBounds(shape, json, "value", json.AsInteger());
                break;
            case ShapeKind.List:
                CheckBounds(shape, json, "length", json.GetArrayLength());
                var position = 0;
                foreach (var element in json.EnumerateArray())
                    Visit(shape.Element!, element, new Step(Position: ++position));
                break;
            case ShapeKind.Map:
                CheckBounds(shape, json, "length", json.GetPropertyCount());
                foreach (var entry in json.EnumerateObject())
                    Visit(shape.Element!, entry.Value, new Step(Entry: entry));
                break;
            case ShapeKind.Structure:
                foreach (var (name, inner) in shape.Members)
                {
                    if (inner.IsConstrained) Visit(inner, json.Member(name), new Step(Member: name));
                }
                break;
        }
    }

    private void CheckText(Shape shape, JsonElement json)
    {
        var text = shape.AllowsArn ? TableNames.Resolve(json.GetString()!) : json.GetString()!;
        if (shape.AllowsArn && TableNames.IsArn(text))
        {
            Add(json, ArnFormat);
            return;
        }
        if (shape.IsName && !IsName(text)) Add(json, NamePattern);
        CheckBounds(shape, json, "length", text.Length);
        if (shape.Choices is { } choices && !choices.Contains(text))
            Add(json, $"Member must satisfy enum value set: [{string.Join(", ", choices)}]");
    }

    private void CheckBounds(Shape shape, JsonElement json, string measure, long actual)
    {
        var (min, max) = shape.Bounds;
        if ((actual >= min && actual <= max) || _errors.Count == MaxErrors) return;
        var constraint = actual < min
            ? $"Member must have {measure} greater than or equal to {min}"
            : $"Member must have {measure} less than or equal to {max}";
        if (shape.IsTerse)
        {
            var path = string.Join('.', _path.Select(step => step.Member ?? step.ToString()));
            _errors.Add($"Value at '{path}' failed to satisfy constraint: {constraint}");
        }
        else Add(json, constraint);
    }

    private void Add(JsonElement? value, string constraint)
    {
        if (_errors.Count < MaxErrors) _errors.Add(Violation(value?.Describe(), string.Join('.', _path), constraint));
    }

    /// <summary>A member of a structure, a position in a list, or an entry of a map.</summary>
    private readonly record struct Step(string? Member = null, int Position = 0, JsonProperty Entry = default)
    {
        public override string ToString() =>
            Member is not null ? $"{char.ToLowerInvariant(Member[0])}{Member[1..]}"
            : Position > 0 ? $"{Position}.member"
            : $"{RequestJson.Quote(Entry.Utf8Name())}.member";
    }
}
