using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Validation;

/// <summary>
/// The JSON type and the constraints of a request or of one of its members. A structure lists its members in the order in which
/// DynamoDB reports their errors. Unknown members are ignored. Immutable.
/// </summary>
internal sealed record Shape(ShapeKind Kind)
{
    /// <summary>The Java package of DynamoDB's types, which some messages name.</summary>
    public const string Package = "com.amazonaws.dynamodb.v20120810.";

    public static readonly Shape String = new(ShapeKind.String);
    public static readonly Shape Boolean = new(ShapeKind.Boolean);
    public static readonly Shape Integer = new(ShapeKind.Integer);
    public static readonly Shape Long = new(ShapeKind.Long);
    public static readonly Shape Blob = new(ShapeKind.Blob);
    public static readonly Shape AttributeValue = new(ShapeKind.AttributeValue) { JavaType = Package + "AttributeValue" };

    /// <summary>An item or a key.</summary>
    public static readonly Shape Attributes = Map(AttributeValue);

    /// <summary>The name of a table or an index.</summary>
    public static readonly Shape Name = String.Length(3, 255) with { IsName = true };

    /// <summary>A table's name or ARN; see <see cref="TableNames"/>.</summary>
    public static readonly Shape TableName = Name with { AllowsArn = true };

    public string JavaType { get; private init; } = $"java.lang.{Kind}";

    /// <summary>The shape of a list's elements or a map's values.</summary>
    public Shape? Element { get; private init; }

    public (string Name, Shape Shape)[] Members { get; private init; } = [];

    public bool IsRequired { get; private init; }

    public bool IsName { get; private init; }

    public bool AllowsArn { get; private init; }

    /// <summary>The bounds of a number's value, or of the length of a string, list or map.</summary>
    public (long Min, long Max) Bounds { get; private init; } = (long.MinValue, long.MaxValue);

    /// <summary>Whether an error of the bounds has DynamoDB's newer form: it omits the value, and capitalizes the path.</summary>
    public bool IsTerse { get; private init; }

    public string[]? Choices { get; private init; }

    /// <summary>Whether the shape or any shape in it has a constraint.</summary>
    public bool IsConstrained { get; private init; }

    public static Shape List(Shape element) => new(ShapeKind.List)
    {
        Element = element, JavaType = $"java.util.List<{element.JavaType}>", IsConstrained = element.IsConstrained,
    };

    public static Shape Map(Shape value) => new(ShapeKind.Map)
    {
        Element = value, JavaType = $"java.util.Map<java.lang.String, {value.JavaType}>", IsConstrained = value.IsConstrained,
    };

    /// <summary>A structure, with its name in DynamoDB's API.</summary>
    public static Shape Structure(string name, params (string Name, Shape Shape)[] members) => new(ShapeKind.Structure)
    {
        JavaType = Package + name, Members = members, IsConstrained = members.Any(member => member.Shape.IsConstrained),
    };

    public static Shape OneOf(params string[] choices) => String with { Choices = choices, IsConstrained = true };

    public Shape Required() => this with { IsRequired = true, IsConstrained = true };

    public Shape Terse() => this with { IsTerse = true };

    public Shape Length(long min, long max = long.MaxValue) => Range(min, max);

    public Shape Range(long min, long max = long.MaxValue) => this with { Bounds = (min, max), IsConstrained = true };

    /// <summary>Checks the types, and then the constraints.</summary>
    /// <exception cref="TableException">The first wrong type, or up to ten violated constraints.</exception>
    public void Validate(JsonElement json)
    {
        TypeCheck.Run(this, json);
        ConstraintCheck.Run(this, json);
    }
}

internal enum ShapeKind
{
    String,
    Boolean,
    Integer,
    Long,
    Blob,
    List,
    Map,
    Structure,
    AttributeValue,
}
