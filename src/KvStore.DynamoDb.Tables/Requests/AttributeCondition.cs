using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>
/// A condition on one top-level attribute, in the terms of the legacy parameters. Key conditions have this form too.
/// </summary>
internal sealed record AttributeCondition(string Name, string Comparison, AttributeValue[] Values)
{
    /// <summary>The comparison operators, in the order of DynamoDB's messages.</summary>
    public static readonly OrderedDictionary<string, Operator> Comparisons = new(StringComparer.Ordinal)
    {
        ["IN"] = Operator.In, ["NULL"] = Operator.NotExists, ["BETWEEN"] = Operator.Between, ["LT"] = Operator.Less,
        ["NOT_CONTAINS"] = Operator.Contains, ["EQ"] = Operator.Equal, ["GT"] = Operator.Greater, ["NOT_NULL"] = Operator.Exists,
        ["NE"] = Operator.NotEqual, ["LE"] = Operator.LessOrEqual, ["BEGINS_WITH"] = Operator.BeginsWith,
        ["GE"] = Operator.GreaterOrEqual, ["CONTAINS"] = Operator.Contains,
    };

    public Operator Operator => Comparisons[Comparison];

    public Expression ToExpression()
    {
        var test =
            new Expression(Operator, [new Expression(DocumentPath.Of(Name)), .. Values.Select(value => new Expression(value))]);
        return Comparison == "NOT_CONTAINS" ? new Expression(Operator.Not, test) : test;
    }

    /// <exception cref="TableException">The values do not fit the operator.</exception>
    public AttributeCondition Checked(bool checksTypes = true)
    {
        if (!Operator.Accepts(Values.Length + 1) || Values.Length > ItemLimits.LegacyConditions)
            throw TableException.InvalidParameter($"Invalid number of argument(s) for the {Comparison} ComparisonOperator");
        if (Values is not [var first, ..]) return this;
        if (Array.Exists(Values, value => value.Type != first.Type))
            throw TableException.InvalidParameter("AttributeValues inside AttributeValueList must be of same type");
        var isAllowed = Operator switch
        {
            Operator.Equal or Operator.NotEqual => true,
            Operator.BeginsWith => first.Type is AttributeType.S or AttributeType.B,
            Operator.Contains => first.IsOrdered || first.Type is AttributeType.BOOL or AttributeType.NULL,
            _ => first.IsOrdered,
        };
        if (checksTypes && !isAllowed)
            throw TableException.InvalidParameter(
                $"ComparisonOperator {Comparison} is not valid for {first.Type} AttributeValue type");
        if (Operator == Operator.Between && first.Compare(Values[1]) > 0)
        {
            throw TableException.Validation(
                "The BETWEEN condition was provided a range where the lower bound is greater than the upper bound");
        }
        return this;
    }
}
