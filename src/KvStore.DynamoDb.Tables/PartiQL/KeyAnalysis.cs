using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>
/// Finds the keys outside which a condition is false. Each method throws a <see cref="TableException"/> if it needs a value that
/// does not fit its key attribute.
/// </summary>
internal static class KeyAnalysis
{
    /// <summary>Returns the key, if the condition requires each of its attributes to equal a value; otherwise null.</summary>
    public static Item? ItemOf(Condition? where, KeySchema schema)
    {
        if (where is null) return null;
        using var writer = new ValueWriter();
        foreach (var (attribute, maxBytes) in schema.Parts)
        {
            if (RequiredValue(where.Root, attribute) is not { } value) return null;
            writer.Entry(attribute.Utf8Name.Span, Checked(value, Operator.Equal, attribute, maxBytes));
        }
        return Item.FromAttributes(writer.Written);
    }

    /// <summary>
    /// Returns disjoint ranges, with the partition keys in the condition's order and their sort keys ascending; null if any
    /// partition key may match.
    /// </summary>
    public static List<QueryRange>? RangesOf(Condition? where, KeySchema schema)
    {
        if (where is null || PartitionsOf(where.Root, schema.Partition) is not { } partitions) return null;
        var ranges = new List<QueryRange>();
        foreach (var partition in Limited(partitions))
        {
            Checked(partition, Operator.Equal, schema.Partition, ItemLimits.PartitionKeyBytes);
            ranges.AddRange(SortRangesOf(where.Root, schema, partition).Select(sort => new QueryRange(partition, sort)));
            Limited(ranges);
        }
        return ranges;
    }

    private static AttributeValue? RequiredValue(Expression test, KeyAttribute attribute) => test.Operator == Operator.And
        ? test.Operands.Select(operand => RequiredValue(operand, attribute)).FirstOrDefault(value => value is not null)
        : ComparisonOf(test, attribute) is (Operator.Equal, [var value]) ? value : null;

    private static List<AttributeValue>? PartitionsOf(Expression test, KeyAttribute key)
    {
        if (test.Operator is not (Operator.And or Operator.Or))
            return ComparisonOf(test, key) is (Operator.Equal, var values) ? [.. values.Distinct()] : null;
        var parts = Array.ConvertAll(test.Operands, operand => PartitionsOf(operand, key));
        if (test.Operator == Operator.Or) return parts.Contains(null) ? null : [.. parts.SelectMany(part => part!).Distinct()];
        return parts.Aggregate((common, next) => common is null || next is null ? common ?? next : [.. common.Intersect(next)]);
    }

    /// <summary>Taking one partition key at a time avoids a normal form of the condition, which can be exponential.</summary>
    private static List<SortRange> SortRangesOf(Expression test, KeySchema schema, AttributeValue partition)
    {
        if (test.Operator is Operator.And or Operator.Or)
        {
            var parts = test.Operands.Select(operand => SortRangesOf(operand, schema, partition));
            return Limited(test.Operator == Operator.And
                ? parts.Aggregate(SortRange.Intersection)
                : SortRange.Union(parts.SelectMany(part => part)));
        }
        if (ComparisonOf(test, schema.Partition) is (Operator.Equal, var allowed) && !allowed.Contains(partition)) return [];
        if (schema.Sort is null || ComparisonOf(test, schema.Sort) is not var (op, values)) return [SortRange.All];
        var keys = Array.ConvertAll(values, value => Checked(value, op, schema.Sort, ItemLimits.SortKeyBytes).Payload.ToArray());

        // A zero byte after a key makes the first bound that is greater than the key.
        return SortRange.Union(op switch
        {
            Operator.Less => [new([], keys[0])],
            Operator.LessOrEqual => [new([], [.. keys[0], 0])],
            Operator.Greater => [new([.. keys[0], 0], null)],
            Operator.GreaterOrEqual => [new(keys[0], null)],
            Operator.Between => [new(keys[0], [.. keys[1], 0])],
            Operator.BeginsWith => [SortRange.BeginningWith(keys[0])],
            _ => keys.Select(key => new SortRange(key, [.. key, 0])),
        });
    }

    /// <summary>Returns null unless the test limits the attribute by values. IN is an equality with any of them.</summary>
    private static (Operator Operator, AttributeValue[] Values)? ComparisonOf(Expression test, KeyAttribute attribute)
    {
        var op = test.Operator;
        var operands = test.Operands;
        if (op is not (Operator.Equal or >= Operator.Less and <= Operator.In or Operator.BeginsWith)) return null;
        if (op <= Operator.GreaterOrEqual && operands[0].Value is not null)
        {
            op = op.Mirrored();
            operands = [operands[1], operands[0]];
        }
        if (operands[0].Path is not { IsNested: false } path || !path.BeginsWith(attribute.Utf8Name)) return null;
        if (operands.Skip(1).Any(operand => operand.Value is null)) return null;
        return (op == Operator.In ? Operator.Equal : op, [.. operands.Skip(1).Select(operand => operand.Value!.Value)]);
    }

    private static AttributeValue Checked(AttributeValue value, Operator op, KeyAttribute attribute, int maxBytes)
    {
        if (value.Type != attribute.Type)
        {
            throw TableException.Validation(
                $"Key attribute's data type should match its data type in table's schema: Key {attribute.Name}");
        }
        if (op == Operator.Equal) KeyChecks.CheckKeyValue(attribute, maxBytes, value);
        else KeyChecks.CheckKeySize(value.Payload.Length, maxBytes);
        return value;
    }

    private static List<T> Limited<T>(List<T> reads) => reads.Count <= StatementLimits.KeyRanges
        ? reads
        : throw StatementErrors.Refuse(
            "Too many decomposed read operations for a given query",
            $"Name at most {StatementLimits.KeyRanges} keys or ranges of sort keys");
}

/// <summary>The keys that one Query reads.</summary>
internal sealed record QueryRange(AttributeValue Partition, SortRange Sort)
{
    public bool Contains(ItemKey? key) =>
        key is var (partition, sort) && partition.Span.SequenceEqual(Partition.Payload.Span) && Sort.Contains(sort.Span);
}
