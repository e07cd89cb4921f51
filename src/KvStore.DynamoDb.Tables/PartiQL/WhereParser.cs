using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>
/// Parses the condition of a WHERE clause. Parentheses may hold a condition or an operand, so both are parsed by the same rules
/// and told apart afterwards. Not thread-safe.
/// </summary>
internal sealed class WhereParser(Lexer lexer, TermParser terms)
{
    private static readonly string[] TypeNames = Enum.GetNames<AttributeType>();

    private static readonly Dictionary<string, Operator> Functions =
        new[] { Operator.HasType, Operator.BeginsWith, Operator.Contains, Operator.Size, Operator.Exists, Operator.NotExists }
            .ToDictionary(op => op.Name(), StringComparer.OrdinalIgnoreCase);

    /// <exception cref="TableException">The condition is invalid.</exception>
    public Condition Parse() => new(AsCondition(ParseChain(Operator.Or)));

    private static bool IsOperand(Expression expression) =>
        expression.Operator is Operator.Path or Operator.Value or Operator.Size;

    private static Expression AsOperand(Expression expression) => IsOperand(expression)
        ? expression
        : throw StatementErrors.Refuse(
            $"The result of {expression.Operator.Name()} is used as a value", "Combine conditions with AND, OR and NOT");

    private static Expression Negated(bool isNegated, Expression test) => isNegated ? new Expression(Operator.Not, test) : test;

    private static Expression Checked(Expression test)
    {
        var op = test.Operator;
        var operands = test.Operands;
        foreach (var type in operands.Select(operand => operand.Type).OfType<AttributeType>())
        {
            var fits = op switch
            {
                Operator.BeginsWith => type is AttributeType.S or AttributeType.B,
                >= Operator.Less and <= Operator.Between => type is AttributeType.S or AttributeType.B or AttributeType.N,
                Operator.Size => type is not (AttributeType.N or AttributeType.BOOL or AttributeType.NULL),
                _ => true,
            };
            if (!fits) throw StatementErrors.OperandType(op.Name(), type);
        }
        if (op is Operator.Exists or Operator.NotExists or Operator.HasType && operands[0].Path is null)
            throw StatementErrors.Refuse("IS or an attribute function is applied to a value", "Apply it to a path");
        if (op == Operator.HasType && (operands[1].Value is not { Type: AttributeType.S } name || !TypeNames.Contains($"{name}")))
            throw StatementErrors.Refuse("attribute_type has no valid type name", $"Use one of {string.Join(", ", TypeNames)}");
        if (op == Operator.Between && operands is [_, { Value: { } low }, { Value: { } high }] && low.Compare(high) is not <= 0)
            throw StatementErrors.Refuse("The bounds of BETWEEN have two types or the wrong order", "Put the lower bound first");
        if (op == Operator.In && operands.Length - 1 > ItemLimits.InOperands)
        {
            throw TableException.Validation(
                $"The IN operator is provided with too many operands; number of operands: {operands.Length - 1}");
        }
        return test;
    }

    private Expression AsCondition(Expression expression) =>
        IsOperand(expression) ? throw lexer.Unexpected("a comparison") : expression;

    /// <summary>A chain is one node, so its length adds no depth.</summary>
    private Expression ParseChain(Operator op)
    {
        var first = ParseLink(op);
        if (!lexer.Is(op.Name())) return first;
        List<Expression> links = [AsCondition(first)];
        while (lexer.TryTake(op.Name())) links.Add(AsCondition(ParseLink(op)));
        return new Expression(op, [.. links]);
    }

    private Expression ParseLink(Operator chain) => chain == Operator.Or ? ParseChain(Operator.And) : ParseNot();

    private Expression ParseNot() =>
        lexer.TryTake("NOT") ? new Expression(Operator.Not, AsCondition(terms.Nested(ParseNot))) : ParseComparison();

    private Expression ParseComparison()
    {
        var subject = ParseTerm();
        if (Operators.Find(lexer.Is("!=") ? "<>" : lexer.Current, Operator.Equal, Operator.GreaterOrEqual) is { } op)
        {
            lexer.Take();
            return Checked(new Expression(op, AsOperand(subject), ParseOperand()));
        }
        if (lexer.TryTake("IS")) return ParseIs(AsOperand(subject));
        var isNegated = lexer.TryTake("NOT");
        if (lexer.TryTake("IN")) return Negated(isNegated, ParseIn(AsOperand(subject)));
        if (!lexer.TryTake("BETWEEN")) return isNegated ? throw lexer.Unexpected("IN or BETWEEN") : subject;
        var lower = ParseOperand();
        lexer.Expect("AND");
        return Negated(isNegated, Checked(new Expression(Operator.Between, AsOperand(subject), lower, ParseOperand())));
    }

    private Expression ParseIs(Expression subject)
    {
        var isNegated = lexer.TryTake("NOT");
        if (lexer.TryTake("MISSING")) return Checked(new Expression(isNegated ? Operator.Exists : Operator.NotExists, subject));
        if (!lexer.TryTake("NULL")) throw lexer.Unexpected("MISSING or NULL");
        return Negated(isNegated, Checked(new Expression(Operator.HasType, subject, new Expression(AttributeValue.Of("NULL")))));
    }

    private Expression ParseIn(Expression subject)
    {
        var bracket = lexer.TryTake("[") ? "]" : lexer.TryTake("(") ? ")" : throw lexer.Unexpected("a list in brackets");
        if (lexer.Is(bracket)) throw lexer.Unexpected("a value");
        return Checked(new Expression(Operator.In, [subject, .. terms.Until(bracket, ParseOperand)]));
    }

    private Expression ParseOperand() => AsOperand(ParseTerm());

    private Expression ParseTerm()
    {
        if (lexer.IsAtCall) return ParseCall();
        if (!lexer.TryTake("(")) return terms.ParsePathOrValue();
        var inner = terms.Nested(() => ParseChain(Operator.Or));
        lexer.Expect(")");
        return inner;
    }

    private Expression ParseCall()
    {
        var name = lexer.Take();
        if (!Functions.TryGetValue(name, out var op))
            throw StatementErrors.Refuse($"WHERE has no function {name}", $"Use one of {string.Join(", ", Functions.Keys)}");
        return Checked(terms.ParseArguments(op, ParseOperand));
    }
}
