namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>The values are part of the wire format.</summary>
internal enum Operator : byte
{
    Path = 0,
    Value = 1,
    Or = 2,
    And = 3,
    Not = 4,
    Equal = 5,
    NotEqual = 6,
    Less = 7,
    LessOrEqual = 8,
    Greater = 9,
    GreaterOrEqual = 10,
    Between = 11,
    In = 12,
    Exists = 13,
    NotExists = 14,
    HasType = 15,
    BeginsWith = 16,
    Contains = 17,
    Size = 18,
    IfNotExists = 19,
    ListAppend = 20,
    Plus = 21,
    Minus = 22,
}

/// <summary>The spelling and the number of operands of each <see cref="Operator"/>.</summary>
internal static class Operators
{
    private static readonly string[] Names =
    [
        "", "", "OR", "AND", "NOT", "=", "<>", "<", "<=", ">", ">=", "BETWEEN", "IN", "attribute_exists", "attribute_not_exists",
        "attribute_type", "begins_with", "contains", "size", "if_not_exists", "list_append", "+", "-",
    ];

    public static string Name(this Operator op) => Names[(int)op];

    /// <summary>
    /// Returns the operator of this spelling, if it is between <paramref name="first"/> and <paramref name="last"/>.
    /// </summary>
    public static Operator? Find(ReadOnlySpan<char> name, Operator first, Operator last)
    {
        for (var op = first; op <= last; op++)
        {
            if (name.SequenceEqual(op.Name())) return op;
        }
        return null;
    }

    /// <summary>Returns the comparison that has the same meaning when its operands are swapped.</summary>
    public static Operator Mirrored(this Operator op) => op switch
    {
        Operator.Less => Operator.Greater,
        Operator.LessOrEqual => Operator.GreaterOrEqual,
        Operator.Greater => Operator.Less,
        Operator.GreaterOrEqual => Operator.LessOrEqual,
        _ => op,
    };

    public static bool Accepts(this Operator op, int operands) => op switch
    {
        Operator.Or or Operator.And or Operator.In => operands >= 2,
        Operator.Not or Operator.Exists or Operator.NotExists or Operator.Size => operands == 1,
        Operator.Between => operands == 3,
        _ => operands == 2,
    };
}
