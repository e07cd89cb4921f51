using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>
/// A condition or a filter. A comparison with a missing value or another type is false, except for "not equal".
/// </summary>
internal sealed class Condition(Expression root)
{
    public Expression Root => root;

    /// <summary>An item that does not exist is treated as one without attributes.</summary>
    /// <exception cref="TableException">The evaluation exceeds <see cref="ItemLimits.ExpressionSteps"/>.</exception>
    public bool Matches(Item? item) => new ConditionEvaluator(item ?? Item.Empty).Holds(root);
}
