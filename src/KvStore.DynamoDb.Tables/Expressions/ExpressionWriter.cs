using KvStore.Core.Binary;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>
/// Encodes expressions for an <see cref="ExpressionReader"/>. A placeholder's name or value is written once, and later uses refer
/// to it, so the encoding is not much larger than the request.
/// </summary>
internal sealed class ExpressionWriter(FieldBuffer fields)
{
    private Dictionary<ReadOnlyMemory<byte>, int>? _written;

    public void Write(Condition? condition)
    {
        fields.Flag(condition is not null);
        if (condition is not null) Write(condition.Root);
    }

    public void Write(Projection? projection)
    {
        fields.Count(projection?.Paths.Count ?? 0);
        foreach (var path in projection?.Paths ?? []) Write(path);
    }

    public void Write(Update update)
    {
        fields.Flag(update.IsLegacy);
        fields.Count(update.Actions.Count);
        foreach (var (kind, path, operand) in update.Actions)
        {
            fields.Count((int)kind);
            Write(path);
            if (operand is not null) Write(operand);
        }
    }

    private void Write(Expression expression)
    {
        fields.Count((int)expression.Operator);
        if (expression.Path is { } path)
        {
            Write(path);
        }
        else if (expression.Value is { } value)
        {
            fields.Count((int)value.Type);
            WriteShared(value.Payload);
        }
        else
        {
            fields.Count(expression.Operands.Length);
            foreach (var operand in expression.Operands) Write(operand);
        }
    }

    private void Write(DocumentPath path)
    {
        fields.Count(path.Elements.Length);
        foreach (var element in path.Elements)
        {
            fields.Count(element.Index + 1L);
            if (!element.IsIndex) WriteShared(element.Name);
        }
    }

    private void WriteShared(ReadOnlyMemory<byte> bytes)
    {
        _written ??= [];
        fields.Count(_written.GetValueOrDefault(bytes));
        if (_written.TryAdd(bytes, _written.Count + 1)) fields.Bytes(bytes.Span);
    }
}
