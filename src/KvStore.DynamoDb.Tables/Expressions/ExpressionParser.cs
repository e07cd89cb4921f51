using System.Globalization;
using System.Text;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>
/// What the three grammars share: paths, placeholders, calls and the choice of an error. A syntax error is thrown at once. Other
/// problems are collected, because DynamoDB reports them by kind and not by position. An instance parses one expression.
/// </summary>
internal abstract class ExpressionParser(string parameter, string text, Placeholders placeholders, string[] keywords)
{
    private (Problem Kind, string Message)? _problem;
    private int _depth;

    /// <summary>The kinds of problems, in the order of precedence.</summary>
    protected enum Problem
    {
        RedundantParentheses,
        UnknownConditionFunction,
        MisusedFunction,
        ReservedWord,
        UnknownUpdateFunction,
        RepeatedSection,

        /// <summary>The problem of the first comparison that has one of the following kinds.</summary>
        EarlierComparison,
        UndefinedName,
        UndefinedValue,
        OverlappingPaths,
        ConflictingPaths,
        ActionOperand,
        OperandCount,
        IdenticalOperands,
        FunctionOperand,
    }

    protected Tokens Tokens { get; } = new(parameter, text);

    /// <summary>The kind under which an undefined value is reported.</summary>
    protected virtual Problem UndefinedValue => Problem.UndefinedValue;

    protected bool IsAtCall => IsAtIdentifier && Tokens.Next is "(";

    private bool IsAtIdentifier
    {
        get
        {
            if (Tokens.Current is not [var first, ..] || !char.IsAsciiLetter(first)) return false;
            foreach (var keyword in keywords)
            {
                if (Tokens.Is(keyword)) return false;
            }
            return true;
        }
    }

    protected void Report(Problem kind, string message)
    {
        if (_problem is not { } earlier || kind < earlier.Kind) _problem = (kind, message);
    }

    /// <summary>Gives a problem of the comparison that has just ended precedence over those of later ones.</summary>
    protected void EndComparison()
    {
        if (_problem is { Kind: > Problem.EarlierComparison } problem) _problem = (Problem.EarlierComparison, problem.Message);
    }

    protected void Finish()
    {
        if (!Tokens.IsAtEnd) throw Tokens.SyntaxError();
        if (_problem is { } problem) throw Tokens.Invalid(problem.Message);
    }

    /// <summary>Every recursive rule passes through here, which bounds the depth of the stack.</summary>
    protected Expression Nested(Func<Expression> parse)
    {
        if (++_depth > ItemLimits.ExpressionNesting)
            throw Tokens.Invalid($"The expression has too many nesting levels; maximum: {ItemLimits.ExpressionNesting}");
        var expression = parse();
        _depth--;
        return expression;
    }

    /// <summary>Parses a list of operands in parentheses.</summary>
    protected List<Expression> ParseList(Func<Expression> parseOperand)
    {
        Tokens.Expect("(");
        var operands = new List<Expression>();
        do operands.Add(Nested(parseOperand));
        while (Tokens.TryTake(","));
        Tokens.Expect(")");
        return operands;
    }

    protected Expression ParsePathOrValue() => Tokens.Current is [':', ..] ? ParseValue() : new Expression(ParsePath());

    protected Expression ParseValue()
    {
        if (Tokens.Current is not [':', _, ..]) throw Tokens.SyntaxError();
        var placeholder = Tokens.Take().ToString();
        if (placeholders.Use(placeholder) is { } value) return new Expression(value);
        Report(
            UndefinedValue, $"An expression attribute value used in expression is not defined; attribute value: {placeholder}");
        return new Expression(AttributeValue.Of(""));
    }

    protected DocumentPath ParsePath()
    {
        List<PathElement> elements = [ParseName()];
        while (Tokens.Current is "." or "[") elements.Add(Tokens.Take() is "." ? ParseName() : ParseIndex());
        return elements.Count <= ItemLimits.NestingLevels
            ? new DocumentPath([.. elements])
            : throw Tokens.Invalid($"The document path has too many nesting levels; nesting levels: {elements.Count}");
    }

    protected void CheckDisjoint(IReadOnlyList<DocumentPath> paths)
    {
        if (PathClash.Among(paths) is { } clash)
            Report(clash.IsOverlap ? Problem.OverlappingPaths : Problem.ConflictingPaths, clash.Message);
    }

    protected void ReportOperandCount(Problem kind, Expression call) => Report(kind,
        "Incorrect number of operands for operator or function; "
        + $"operator or function: {call.Operator.Name()}, number of operands: {call.Operands.Length}");

    protected void ReportOperandType(Operator op, object type) => Report(Problem.FunctionOperand,
        $"Incorrect operand type for operator or function; operator or function: {op.Name()}, operand type: {type}");

    protected void RequirePath(Expression call)
    {
        if (call.Operands[0].Path is not null) return;
        Report(Problem.FunctionOperand,
            $"Operator or function requires a document path; operator or function: {call.Operator.Name()}");
    }

    private PathElement ParseName()
    {
        if (Tokens.Current is ['#', _, ..])
        {
            var placeholder = Tokens.Take().ToString();
            if (placeholders.Use(placeholder) is { Payload.IsEmpty: false } name) return new PathElement(name.Payload);
            Report(Problem.UndefinedName,
                $"An expression attribute name used in the document path is not defined; attribute name: {placeholder}");
            return new PathElement(default);
        }
        if (!IsAtIdentifier) throw Tokens.SyntaxError();
        var word = Tokens.Take().ToString();
        if (ReservedWords.Contains(word))
            Report(Problem.ReservedWord, $"Attribute name is a reserved keyword; reserved keyword: {word}");
        return new PathElement(Encoding.ASCII.GetBytes(word));
    }

    private PathElement ParseIndex()
    {
        if (Tokens.IsAtEnd || Tokens.Current.ContainsAnyExceptInRange('0', '9')) throw Tokens.SyntaxError();
        if (!int.TryParse(Tokens.Current, CultureInfo.InvariantCulture, out var index))
            throw Tokens.Invalid($"List index is not within the allowable range; index: [{Tokens.Current}]");
        Tokens.Take();
        Tokens.Expect("]");
        return PathElement.At(index);
    }
}
