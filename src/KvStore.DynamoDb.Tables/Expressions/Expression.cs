using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>A node of a parsed expression, whose placeholders have been replaced. Immutable.</summary>
internal sealed class Expression
{
    public Expression(Operator op, params Expression[] operands)
    {
        Operator = op;
        Operands = operands;
    }

    public Expression(DocumentPath path)
    {
        Operator = Operator.Path;
        Path = path;
    }

    public Expression(AttributeValue value)
    {
        Operator = Operator.Value;
        Value = value;
    }

    public Operator Operator { get; }

    public Expression[] Operands { get; } = [];

    public DocumentPath? Path { get; }

    public AttributeValue? Value { get; }

    /// <summary>The type of the result, if it is known without an item.</summary>
    public AttributeType? Type => Operator switch
    {
        Operator.Value or Operator.Path => Value?.Type,
        Operator.Size or Operator.Plus or Operator.Minus => AttributeType.N,
        Operator.ListAppend => AttributeType.L,
        Operator.IfNotExists => Operands is [_, var fallback] ? fallback.Type : null,
        _ => AttributeType.BOOL,
    };

    /// <summary>Returns every path in the expression.</summary>
    public List<DocumentPath> Paths()
    {
        var paths = new List<DocumentPath>();
        AddPaths(paths);
        return paths;
    }

    private void AddPaths(List<DocumentPath> paths)
    {
        if (Path is not null) paths.Add(Path);
        foreach (var operand in Operands) operand.AddPaths(paths);
    }
}
