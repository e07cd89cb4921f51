using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>Decodes the output of one <see cref="ExpressionWriter"/>. Malformed input makes the field reader invalid.</summary>
internal sealed class ExpressionReader
{
    /// <summary>A level of parentheses can hold an OR, an AND, and a comparison with a function.</summary>
    private const int MaxDepth = 3 * (ItemLimits.ExpressionNesting + 2);

    private readonly List<ReadOnlyMemory<byte>> _shared = [];
    private readonly HashSet<(AttributeType, ReadOnlyMemory<byte>)> _checked = [];

    public Condition? ReadCondition(ref FieldReader reader) =>
        reader.Flag() ? new Condition(ReadExpression(ref reader, 0)) : null;

    public Projection? ReadProjection(ref FieldReader reader)
    {
        var paths = new List<DocumentPath>();
        for (var left = reader.Items(); left > 0 && reader.IsValid; left--) paths.Add(ReadPath(ref reader));
        return paths.Count == 0 ? null : new Projection(paths);
    }

    public Update ReadUpdate(ref FieldReader reader)
    {
        var isLegacy = reader.Flag();
        var actions = new List<UpdateAction>();
        for (var left = reader.Items(); left > 0 && reader.IsValid; left--)
        {
            var kind = (UpdateKind)reader.Count((int)UpdateKind.Delete);
            actions.Add(
                new UpdateAction(kind, ReadPath(ref reader), kind == UpdateKind.Remove ? null : ReadExpression(ref reader, 0)));
        }
        return new Update(actions, isLegacy);
    }

    private Expression ReadExpression(ref FieldReader reader, int depth)
    {
        var op = (Operator)reader.Count((int)Operator.Minus);
        if (!reader.Require(depth <= MaxDepth) || op == Operator.Path) return new Expression(ReadPath(ref reader));
        if (op == Operator.Value)
        {
            var value = new AttributeValue((AttributeType)reader.Count((int)AttributeType.M), ReadShared(ref reader));
            if (_checked.Add((value.Type, value.Payload))) reader.Require(value.Size >= 0);
            return new Expression(value);
        }
        var operands = new List<Expression>();
        for (var left = reader.Items(); left > 0 && reader.IsValid; left--) operands.Add(ReadExpression(ref reader, depth + 1));
        reader.Require(op.Accepts(operands.Count));
        return new Expression(op, [.. operands]);
    }

    private DocumentPath ReadPath(ref FieldReader reader)
    {
        var elements = new PathElement[reader.Count(ItemLimits.NestingLevels)];
        foreach (ref var element in elements.AsSpan())
        {
            var index = (int)(reader.Count(int.MaxValue + 1L) - 1);
            element = index < 0 ? new PathElement(ReadShared(ref reader)) : PathElement.At(index);
        }
        return reader.Require(elements is [{ IsIndex: false }, ..]) ? new DocumentPath(elements) : DocumentPath.Of("");
    }

    private ReadOnlyMemory<byte> ReadShared(ref FieldReader reader)
    {
        var number = reader.Count(_shared.Count);
        if (number > 0) return _shared[(int)number - 1];
        _shared.Add(reader.Bytes());
        return _shared[^1];
    }
}
