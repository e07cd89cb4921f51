using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>Parses an UpdateExpression: the sections SET, REMOVE, ADD and DELETE, each at most once and in any order.</summary>
internal sealed class UpdateParser(string text, Placeholders placeholders)
    : ExpressionParser("UpdateExpression", text, placeholders, Sections)
{
    /// <summary>Indexed by <see cref="UpdateKind"/>.</summary>
    private static readonly string[] Sections = ["SET", "REMOVE", "ADD", "DELETE"];

    private int _operators;

    /// <exception cref="TableException">The expression is invalid.</exception>
    public Update Parse()
    {
        var actions = new List<UpdateAction>();
        do
        {
            var section = Array.FindIndex(Sections, Tokens.TryTake);
            if (section < 0) throw Tokens.SyntaxError();
            if (actions.Exists(action => action.Kind == (UpdateKind)section))
            {
                Report(Problem.RepeatedSection,
                    $"The \"{Sections[section]}\" section can only be used once in an update expression;");
            }
            do actions.Add(ParseAction((UpdateKind)section));
            while (Tokens.TryTake(","));
        }
        while (!Tokens.IsAtEnd);
        CheckDisjoint([.. actions.Select(action => action.Path)]);
        Finish();
        return _operators <= ItemLimits.UpdateOperators
            ? new Update(actions, isLegacy: false)
            : throw Tokens.Invalid($"The expression contains too many operators; operator count: {_operators}");
    }

    private UpdateAction ParseAction(UpdateKind kind)
    {
        var path = ParsePath();
        if (kind == UpdateKind.Remove) return new UpdateAction(kind, path, null);
        if (kind == UpdateKind.Set)
        {
            Tokens.Expect("=");
            return new UpdateAction(kind, path, ParseSum());
        }
        var operand = ParseValue();
        if (operand.Value is { IsSet: false, Type: var type } && (kind, type) != (UpdateKind.Add, AttributeType.N))
        {
            Report(Problem.ActionOperand, "Incorrect operand type for operator or function; "
                + $"operator: {Sections[(int)kind]}, operand type: {LongName(type)}");
        }
        return new UpdateAction(kind, path, operand);
    }

    private Expression ParseSum()
    {
        var left = ParseTerm();
        if (Operators.Find(Tokens.Current, Operator.Plus, Operator.Minus) is not { } op) return left;
        AsOperand(left);
        Tokens.Take();
        return Checked(new Expression(op, left, ParseOperand()));
    }

    private Expression ParseOperand() => AsOperand(ParseTerm());

    /// <summary>A sum cannot be an operand, even in parentheses.</summary>
    private Expression AsOperand(Expression term) =>
        term.Operator is Operator.Plus or Operator.Minus ? throw Tokens.SyntaxError() : term;

    private Expression ParseTerm()
    {
        if (Tokens.TryTake("("))
        {
            var inner = Nested(ParseSum);
            Tokens.Expect(")");
            return inner;
        }
        if (!IsAtCall) return ParsePathOrValue();
        var name = Tokens.Take().ToString();
        var operands = ParseList(ParseOperand);
        var op = Operators.Find(name, Operator.IfNotExists, Operator.ListAppend);
        if (op is null) Report(Problem.UnknownUpdateFunction, $"Invalid function name; function: {name}");
        return Checked(new Expression(op ?? Operator.ListAppend, [.. operands]));
    }

    private Expression Checked(Expression call)
    {
        _operators++;
        if (!call.Operator.Accepts(call.Operands.Length))
        {
            ReportOperandCount(Problem.FunctionOperand, call);
        }
        else if (call.Operator == Operator.IfNotExists)
        {
            RequirePath(call);
        }
        else
        {
            foreach (var operand in call.Operands)
            {
                if (operand.Value is { } value && value.Type != call.Type) ReportOperandType(call.Operator, value.Type);
            }
        }
        return call;
    }

    private static string LongName(AttributeType type) => type switch
    {
        AttributeType.S => "STRING",
        AttributeType.N => "NUMBER",
        AttributeType.B => "BINARY",
        AttributeType.BOOL => "BOOLEAN",
        AttributeType.L => "LIST",
        AttributeType.M => "MAP",
        _ => "NULL",
    };
}
