using System.Text;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>Evaluates a condition on one item, and counts the steps. Not thread-safe.</summary>
internal struct ConditionEvaluator(Item item)
{
    /// <summary>The bytes of a string or binary that are compared in one step.</summary>
    private const int BytesPerStep = 64;

    /// <summary>The cost of a byte of two lists, maps or sets that are compared by content, which needs hash tables.</summary>
    private const int StepsPerContainerByte = 4;

    /// <summary>A search for longer text has quadratic time at worst, so each of its attempts is counted.</summary>
    private const int SearchedPrefixBytes = 16;

    private StepCounter _steps;

    public readonly long Steps => _steps.Count;

    /// <exception cref="TableException">The condition needs more than <see cref="ItemLimits.ExpressionSteps"/>.</exception>
    public bool Holds(Expression condition)
    {
        var operands = condition.Operands;
        switch (condition.Operator)
        {
            case Operator.And or Operator.Or:
                var decisive = condition.Operator == Operator.Or;
                foreach (var operand in operands)
                {
                    if (Holds(operand) == decisive) return decisive;
                }
                return !decisive;
            case Operator.Not:
                return !Holds(operands[0]);
            case Operator.Path or Operator.Value:
                return false;
            default:
                return ValueOf(operands[0]) is { } subject
                    ? Holds(condition.Operator, subject, operands.AsSpan(1))
                    : condition.Operator is Operator.NotExists or Operator.NotEqual;
        }
    }

    private static bool AreSequences(AttributeValue a, AttributeValue b) =>
        a.Type == b.Type && a.Type is AttributeType.S or AttributeType.B;

    private bool Holds(Operator op, AttributeValue subject, ReadOnlySpan<Expression> others)
    {
        if (others.IsEmpty) return op == Operator.Exists;
        if (op == Operator.In)
        {
            foreach (var candidate in others)
            {
                if (ValueOf(candidate) is { } value && AreEqual(subject, value)) return true;
            }
            return false;
        }
        if (ValueOf(others[0]) is not { } other) return op == Operator.NotEqual;
        _steps.Add(Math.Min(subject.Payload.Length, other.Payload.Length) / BytesPerStep);
        return op switch
        {
            Operator.Equal => AreEqual(subject, other),
            Operator.NotEqual => !AreEqual(subject, other),
            Operator.Less => subject.Compare(other) < 0,
            Operator.LessOrEqual => subject.Compare(other) <= 0,
            Operator.Greater => subject.Compare(other) > 0,
            Operator.GreaterOrEqual => subject.Compare(other) >= 0,
            Operator.Between => subject.Compare(other) >= 0 && ValueOf(others[1])?.Compare(subject) >= 0,
            Operator.HasType => Ascii.Equals(other.Payload.Span, subject.Type.ToString()),
            Operator.BeginsWith => AreSequences(subject, other) && subject.Payload.Span.StartsWith(other.Payload.Span),
            Operator.Contains => Contains(subject, other),
            _ => false,
        };
    }

    private bool AreEqual(AttributeValue a, AttributeValue b)
    {
        if (a.Type != b.Type || a.Payload.Length != b.Payload.Length) return false;
        _steps.Add(a.IsOrdered ? a.Payload.Length / BytesPerStep : (long)a.Payload.Length * StepsPerContainerByte);
        return a == b;
    }

    private bool Contains(AttributeValue subject, AttributeValue part)
    {
        if (AreSequences(subject, part)) return Contains(subject.Payload.Span, part.Payload.Span);
        if (!subject.IsSet && subject.Type != AttributeType.L) return false;
        foreach (var entry in subject.Entries)
        {
            _steps.Add(1);
            if (AreEqual(entry.Value, part)) return true;
        }
        return false;
    }

    private bool Contains(ReadOnlySpan<byte> text, ReadOnlySpan<byte> part)
    {
        _steps.Add(text.Length / BytesPerStep);
        var prefix = part[..Math.Min(part.Length, SearchedPrefixBytes)];
        while (true)
        {
            var start = text.IndexOf(prefix);
            if (start < 0 || text.Length - start < part.Length) break;
            var matched = text[start..].CommonPrefixLength(part);
            if (matched == part.Length) return true;
            _steps.Add(1 + (matched / BytesPerStep));
            text = text[(start + 1)..];
        }
        return false;
    }

    private AttributeValue? ValueOf(Expression operand)
    {
        _steps.Add(1);
        if (operand.Operator != Operator.Size) return operand.Value ?? operand.Path?.Find(item, ref _steps);
        if (ValueOf(operand.Operands[0]) is not { Type: not (AttributeType.N or AttributeType.BOOL or AttributeType.NULL) } value)
            return null;
        var size = value.Type switch
        {
            AttributeType.S => Encoding.UTF8.GetCharCount(value.Payload.Span),
            AttributeType.B => value.Payload.Length,
            _ => value.Count,
        };
        _steps.Add(value.IsOrdered ? size / BytesPerStep : size);
        return AttributeValue.Of(size);
    }
}
