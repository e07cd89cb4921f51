using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>
/// Parses a condition, a filter or a key condition. Parentheses may hold a condition or an operand, so both are parsed by the
/// same rules and told apart afterwards. That needs no backtracking, and takes linear time.
/// </summary>
internal sealed class ConditionParser(string parameter, string text, Placeholders placeholders)
    : ExpressionParser(parameter, text, placeholders, Keywords)
{
    private static readonly string[] Keywords = ["AND", "OR", "NOT", "BETWEEN", "IN"];
    private static readonly string[] TypeNames = Enum.GetNames<AttributeType>();

    private Expression? _lastParenthesized;

    protected override Problem UndefinedValue => Problem.UndefinedName;

    /// <exception cref="TableException">The expression is invalid.</exception>
    public Condition Parse()
    {
        var root = AsCondition(ParseOr());
        Finish();
        return new Condition(root);
    }

    private Expression ParseOr() => ParseChain(Operator.Or);

    /// <summary>A chain is one node, so its length adds no depth.</summary>
    private Expression ParseChain(Operator op)
    {
        var first = op == Operator.Or ? ParseChain(Operator.And) : ParseNot();
        if (!Tokens.Is(op.Name())) return first;
        List<Expression> operands = [AsCondition(first)];
        while (Tokens.TryTake(op.Name())) operands.Add(AsCondition(op == Operator.Or ? ParseChain(Operator.And) : ParseNot()));
        return new Expression(op, [.. operands]);
    }

    private Expression ParseNot() =>
        Tokens.TryTake("NOT") ? new Expression(Operator.Not, AsCondition(Nested(ParseNot))) : ParseComparison();

    private Expression ParseComparison()
    {
        var subject = ParseTerm();
        Expression comparison;
        if (Operators.Find(Tokens.Current, Operator.Equal, Operator.GreaterOrEqual) is { } op)
        {
            AsOperand(subject);
            Tokens.Take();
            comparison = new Expression(op, subject, ParseOperand());
            CheckDistinct(comparison);
        }
        else if (Tokens.Is("BETWEEN") || Tokens.Is("IN"))
        {
            AsOperand(subject);
            comparison = Tokens.TryTake("IN") ? ParseIn(subject) : ParseBetween(subject);
        }
        else
        {
            if (subject.Type == AttributeType.BOOL && subject.Value is null) EndComparison();
            return subject;
        }
        if (comparison.Operator is >= Operator.Less and <= Operator.Between) CheckOrdered(comparison);
        EndComparison();
        return comparison;
    }

    private Expression ParseIn(Expression subject)
    {
        var candidates = ParseList(ParseOperand);
        if (candidates.Count > ItemLimits.InOperands)
        {
            Report(Problem.OperandCount,
                $"The IN operator is provided with too many operands; number of operands: {candidates.Count}");
        }
        return new Expression(Operator.In, [subject, .. candidates]);
    }

    private Expression ParseBetween(Expression subject)
    {
        Tokens.Expect("BETWEEN");
        var lower = ParseOperand();
        Tokens.Expect("AND");
        var upper = ParseOperand();
        if (lower.Value is { } low && upper.Value is { } high && (low.Type != high.Type || low.Compare(high) > 0))
        {
            var requirement = low.Type != high.Type
                ? "same data type for lower and upper bounds"
                : "upper bound to be greater than or equal to lower bound";
            Report(Problem.FunctionOperand, $"The BETWEEN operator requires {requirement}; "
                + $"lower bound operand: AttributeValue: {{{low.Type}:{low}}}, "
                + $"upper bound operand: AttributeValue: {{{high.Type}:{high}}}");
        }
        return new Expression(Operator.Between, subject, lower, upper);
    }

    private Expression ParseOperand() => AsOperand(ParseTerm());

    private Expression ParseTerm()
    {
        if (IsAtCall) return ParseCall();
        if (!Tokens.TryTake("(")) return ParsePathOrValue();
        var inner = Nested(ParseOr);
        Tokens.Expect(")");
        if (inner == _lastParenthesized) Report(Problem.RedundantParentheses, "The expression has redundant parentheses;");
        return _lastParenthesized = inner;
    }

    private Expression ParseCall()
    {
        var name = Tokens.Take().ToString();
        var operands = ParseList(ParseOperand);
        var op = Operators.Find(name, Operator.Exists, Operator.Size);
        var call = new Expression(op ?? Operator.Contains, [.. operands]);
        if (op is null) Report(Problem.UnknownConditionFunction, $"Invalid function name; function: {name}");
        else if (!call.Operator.Accepts(operands.Count)) ReportOperandCount(Problem.OperandCount, call);
        else CheckOperands(call);
        return call;
    }

    private void CheckOperands(Expression call)
    {
        CheckDistinct(call);
        switch (call.Operator)
        {
            case Operator.Exists or Operator.NotExists:
                RequirePath(call);
                break;
            case Operator.BeginsWith:
                foreach (var operand in call.Operands)
                {
                    if (operand.Type is { } type and not (AttributeType.S or AttributeType.B))
                        ReportOperandType(call.Operator, type);
                }
                break;
            case Operator.HasType when call.Operands[1].Value is { Type: AttributeType.S } name:
                if (TypeNames.Contains(name.ToString())) break;
                Report(Problem.FunctionOperand,
                    $"Invalid attribute type name found; type: {name}, valid types: {{B,NULL,SS,BOOL,L,BS,N,NS,S,M}}");
                break;
            case Operator.HasType:
                ReportOperandType(call.Operator, call.Operands[1].Type?.ToString() ?? "{NS,SS,L,BS,N,M,B,BOOL,NULL,S}");
                break;
            case Operator.Size when call.Operands[0].Type is AttributeType.N or AttributeType.BOOL or AttributeType.NULL:
                ReportOperandType(call.Operator, call.Operands[0].Type!);
                break;
        }
    }

    private void CheckOrdered(Expression comparison)
    {
        foreach (var operand in comparison.Operands)
        {
            if (operand.Value is { IsOrdered: false } value) ReportOperandType(comparison.Operator, value.Type);
        }
    }

    private void CheckDistinct(Expression expression)
    {
        if (expression.Operands is not [{ Path: { } first }, { Path: { } second }]) return;
        if (!first.Elements.SequenceEqual(second.Elements)) return;
        Report(Problem.IdenticalOperands, "The first operand must be distinct from the remaining operands for this operator or "
            + $"function; operator: {expression.Operator.Name()}, first operand: {first}");
    }

    private Expression AsCondition(Expression expression)
    {
        if (expression.Operator is Operator.Path or Operator.Value) throw Tokens.SyntaxError();
        if (expression.Operator == Operator.Size) ReportMisuse(expression);
        return expression;
    }

    private Expression AsOperand(Expression expression)
    {
        if (expression.Operator is >= Operator.Or and <= Operator.In) throw Tokens.SyntaxError();
        if (expression.Operator is >= Operator.Exists and <= Operator.Contains) ReportMisuse(expression);
        return expression;
    }

    private void ReportMisuse(Expression call) => Report(Problem.MisusedFunction,
        $"The function is not allowed to be used this way in an expression; function: {call.Operator.Name()}");
}
