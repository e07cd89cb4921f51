using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>
/// Limits the work of an expression on one item, because a short expression can visit a large value thousands of times. A step
/// takes about as long as visiting one entry of a map, list or set. Not thread-safe.
/// </summary>
internal struct StepCounter
{
    public long Count { get; private set; }

    /// <exception cref="TableException">The count exceeds <see cref="ItemLimits.ExpressionSteps"/>.</exception>
    public void Add(long steps)
    {
        if ((Count += steps) > ItemLimits.ExpressionSteps) throw new TableException(TableError.ExpressionTooCostly);
    }
}
