using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>Parses the SET and REMOVE clauses of one UPDATE. Not thread-safe.</summary>
internal sealed class AssignmentParser(Lexer lexer, TermParser terms)
{
    private int _operators;

    /// <exception cref="TableException">A clause is invalid.</exception>
    public Update Parse()
    {
        var actions = new List<UpdateAction>();
        while (true)
        {
            if (lexer.TryTake("SET")) actions.AddRange(terms.Several(ParseAssignment));
            else if (lexer.TryTake("REMOVE")) actions.AddRange(terms.Several(ParseRemoval));
            else if (actions.Count == 0) throw lexer.Unexpected("SET or REMOVE");
            else break;
        }
        return PathClash.Among([.. actions.Select(action => action.Path)]) is { } clash
            ? throw TableException.Validation(clash.Message)
            : new Update(actions, isLegacy: false);
    }

    private UpdateAction ParseRemoval() => new(UpdateKind.Remove, terms.ParsePath(), null);

    private UpdateAction ParseAssignment()
    {
        var path = terms.ParsePath();
        lexer.Expect("=");
        if (lexer.IsAtCall && lexer.TryTake("set_add")) return ParseSetChange(UpdateKind.Add, "set_add", path);
        if (lexer.IsAtCall && lexer.TryTake("set_delete")) return ParseSetChange(UpdateKind.Delete, "set_delete", path);
        return new UpdateAction(UpdateKind.Set, path, ParseSum());
    }

    private UpdateAction ParseSetChange(UpdateKind kind, string function, DocumentPath path)
    {
        lexer.Expect("(");
        if (!terms.ParsePath().Elements.SequenceEqual(path.Elements))
            throw StatementErrors.Refuse($"The first argument of {function} is not the assigned path", "Use one path for both");
        lexer.Expect(",");
        var members = terms.ParseValue();
        lexer.Expect(")");
        return members.IsSet
            ? new UpdateAction(kind, path, new Expression(members))
            : throw StatementErrors.OperandType(function, members.Type);
    }

    private Expression ParseSum()
    {
        var sum = ParseTerm();
        while (Operators.Find(lexer.Current, Operator.Plus, Operator.Minus) is { } op)
        {
            lexer.Take();
            sum = Checked(new Expression(op, sum, ParseTerm()));
        }
        return sum;
    }

    private Expression ParseTerm()
    {
        if (lexer.TryTake("("))
        {
            var inner = terms.Nested(ParseSum);
            lexer.Expect(")");
            return inner;
        }
        if (!lexer.IsAtCall) return terms.ParsePathOrValue();
        var function = lexer.TryTake(Operator.ListAppend.Name()) ? Operator.ListAppend
            : lexer.TryTake(Operator.IfNotExists.Name()) ? Operator.IfNotExists
            : throw lexer.Unexpected("list_append or if_not_exists");
        return Checked(terms.ParseArguments(function, ParseSum));
    }

    /// <summary>The count of operators also bounds the depth of a sum, which is parsed without recursion.</summary>
    private Expression Checked(Expression call)
    {
        if (++_operators > ItemLimits.UpdateOperators)
        {
            throw StatementErrors.Refuse(
                $"The update has more than {ItemLimits.UpdateOperators} operators and functions", "Split the statement");
        }
        if (call.Operator == Operator.IfNotExists)
        {
            return call.Operands[0].Path is not null
                ? call
                : throw TableException.Validation(
                    "Operator or function requires a document path; operator or function: if_not_exists");
        }
        return Array.Find(call.Operands, operand => operand.Value is { } value && value.Type != call.Type) is { } wrong
            ? throw StatementErrors.OperandType(call.Operator.Name(), wrong.Type!)
            : call;
    }
}
