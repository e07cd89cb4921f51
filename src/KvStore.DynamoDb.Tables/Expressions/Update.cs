using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>
/// The actions of an UpdateExpression or of AttributeUpdates, whose messages differ. Immutable.
/// <para>Invariants: (1) no two paths overlap; (2) all operands and list indexes refer to the item before the update.</para>
/// </summary>
internal sealed class Update(IReadOnlyList<UpdateAction> actions, bool isLegacy)
{
    public IReadOnlyList<UpdateAction> Actions => actions;

    public bool IsLegacy => isLegacy;

    /// <exception cref="TableException">An action does not fit the item, or the result exceeds a limit.</exception>
    public Item Apply(Item item)
    {
        var results = new AttributeValue?[actions.Count];
        var bytes = 0L;
        var steps = default(StepCounter);
        for (var i = 0; i < results.Length; i++)
        {
            if (actions[i].Kind != UpdateKind.Set) continue;
            results[i] = Evaluate(actions[i].Operand!, item, ref steps);

            // Stops early, because a short expression can repeat a large value hundreds of times.
            if ((bytes += results[i]!.Value.Size) > ItemLimits.ItemBytes) throw TooLarge();
        }
        var rewriter = new ItemRewriter(item, [.. actions.Select(action => action.Path)]);
        for (var i = 0; i < results.Length; i++)
        {
            var (kind, path, operand) = actions[i];
            if (path.FindParent(item, ref steps)?.Type != (path.Elements[^1].IsIndex ? AttributeType.L : AttributeType.M))
                throw TableException.Validation("The document path provided in the update expression is invalid for update");
            if (kind is not (UpdateKind.Add or UpdateKind.Delete)) continue;
            results[i] = Combine(kind, rewriter.Find(i), Evaluate(operand!, item, ref steps));
            if ((bytes += results[i]?.Size ?? 0) > ItemLimits.ItemBytes) throw TooLarge();
        }
        var updated = rewriter.Replace(results);
        return updated.Size <= ItemLimits.ItemBytes ? updated : throw TooLarge();
    }

    private static AttributeValue Evaluate(Expression expression, Item item, ref StepCounter steps)
    {
        var operands = expression.Operands;
        switch (expression.Operator)
        {
            case Operator.IfNotExists:
                return operands[0].Path?.Find(item, ref steps) ?? Evaluate(operands[1], item, ref steps);
            case Operator.ListAppend:
                var first = Evaluate(operands[0], item, AttributeType.L, ref steps);
                var list = Append(first, Evaluate(operands[1], item, AttributeType.L, ref steps));
                steps.Add(list.Payload.Length);
                return list;
            case Operator.Plus or Operator.Minus:
                var left = Evaluate(operands[0], item, AttributeType.N, ref steps);
                var right = Evaluate(operands[1], item, AttributeType.N, ref steps);
                return Sum(left, right, subtract: expression.Operator == Operator.Minus);
            default:
                return expression.Value ?? expression.Path?.Find(item, ref steps) ?? throw TableException.Validation(
                    "The provided expression refers to an attribute that does not exist in the item");
        }
    }

    private static AttributeValue Evaluate(Expression expression, Item item, AttributeType type, ref StepCounter steps) =>
        Evaluate(expression, item, ref steps) is var value && value.Type == type ? value : throw WrongType();

    /// <summary>Returns the result of ADD or DELETE; null if no value is left.</summary>
    private AttributeValue? Combine(UpdateKind kind, AttributeValue? existing, AttributeValue operand)
    {
        if (existing is not { } current) return kind == UpdateKind.Add ? operand : null;
        if (current.Type != operand.Type || !(current.IsSet || current.Type is AttributeType.N or AttributeType.L))
            throw isLegacy ? TableException.Validation("Type mismatch for attribute to update") : WrongType();
        if (current.Type == AttributeType.N) return Sum(current, operand, subtract: false);
        if (current.Type == AttributeType.L) return Append(current, operand);

        using var writer = new ValueWriter();
        var (source, excluded) = kind == UpdateKind.Add ? (operand, current.Members()) : (current, operand.Members());
        if (kind == UpdateKind.Add) writer.Raw(current.Payload.Span);
        foreach (var (_, member) in source.Entries)
        {
            if (!excluded.Contains(member)) writer.Bytes(member.Payload.Span);
        }
        return writer.Length == 0 ? null : writer.ToValue(current.Type);
    }

    private static AttributeValue Sum(AttributeValue left, AttributeValue right, bool subtract) =>
        new(AttributeType.N, DecimalNumber.Add(left.Payload.Span, right.Payload.Span, subtract));

    private static AttributeValue Append(AttributeValue first, AttributeValue second)
    {
        byte[] elements = [.. first.Payload.Span, .. second.Payload.Span];
        var list = new AttributeValue(AttributeType.L, elements);
        return list.Size <= ItemLimits.ItemBytes ? list : throw TooLarge();
    }

    private static TableException WrongType() =>
        TableException.Validation("An operand in the update expression has an incorrect data type");

    private static TableException TooLarge() =>
        TableException.Validation("Item size to update has exceeded the maximum allowed size");
}

/// <summary>One action of an update. Only <see cref="UpdateKind.Remove"/> has no operand.</summary>
internal sealed record UpdateAction(UpdateKind Kind, DocumentPath Path, Expression? Operand);

/// <summary>The values are part of the wire format.</summary>
internal enum UpdateKind : byte
{
    Set = 0,
    Remove = 1,

    /// <summary>Adds to a number or a set. The legacy parameter also appends to a list.</summary>
    Add = 2,

    /// <summary>Removes members from a set.</summary>
    Delete = 3,
}
