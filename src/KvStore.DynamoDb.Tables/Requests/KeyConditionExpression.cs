using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>Converts a parsed KeyConditionExpression to one condition for each attribute.</summary>
internal static class KeyConditionExpression
{
    /// <exception cref="TableException">The expression is not a conjunction of comparisons of attributes with values.</exception>
    public static List<AttributeCondition> ToConditions(Condition condition)
    {
        var conditions = new List<AttributeCondition>();
        Add(condition.Root, conditions);
        return conditions.ConvertAll(one => one.Checked());
    }

    private static void Add(Expression expression, List<AttributeCondition> conditions)
    {
        var op = expression.Operator;
        var operands = expression.Operands;
        if (op == Operator.And)
        {
            foreach (var operand in operands) Add(operand, conditions);
            return;
        }
        if (op is not (Operator.Equal or >= Operator.Less and <= Operator.Between or Operator.BeginsWith))
            throw TableException.Validation($"Invalid operator used in KeyConditionExpression: {op.Name()}");
        if (op is Operator.Between or Operator.BeginsWith && operands[0].Path is null)
            throw Invalid($"{op.Name()} operator must have the key attribute as its first operand");

        var name = AttributeOf(operands);
        if (conditions.Exists(other => other.Name == name))
            throw TableException.Validation(
                "Invalid KeyConditionExpression: KeyConditionExpressions must only contain one condition per key");
        if (operands[0].Path is null) op = op.Mirrored();
        var comparison = AttributeCondition.Comparisons.First(pair => pair.Value == op).Key;
        conditions.Add(new(name, comparison, [.. operands.Where(one => one.Path is null).Select(one => one.Value!.Value)]));
    }

    private static string AttributeOf(Expression[] operands)
    {
        string? name = null;
        foreach (var operand in operands)
        {
            if (operand.Operator == Operator.Size)
                throw TableException.Validation("KeyConditionExpressions cannot contain nested operations");
            if (operand.Path is not { } path) continue;
            if (name is not null) throw Invalid("Multiple attribute names used in one condition");
            if (path.IsNested)
                throw TableException.Validation("KeyConditionExpressions cannot have conditions on nested attributes");
            name = path.Elements[0].ToString();
        }
        return name ?? throw Invalid("No key attribute specified");
    }

    private static TableException Invalid(string problem) =>
        TableException.Validation($"Invalid condition in KeyConditionExpression: {problem}");
}
