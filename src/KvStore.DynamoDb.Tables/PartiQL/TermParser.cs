using System.Globalization;
using System.Text;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>Parses what all clauses of one statement share: names, paths, literals and parameters. Not thread-safe.</summary>
internal sealed class TermParser(Lexer lexer, IReadOnlyList<AttributeValue> parameters)
{
    /// <summary>The words that need quotes as the first name of a path, or as the name of a table.</summary>
    public static readonly string[] Reserved =
    [
        "AND", "BETWEEN", "FALSE", "FROM", "IN", "IS", "MISSING", "NOT", "NULL", "OR", "ORDER", "REMOVE", "RETURNING", "SELECT",
        "SET", "TRUE", "WHERE",
    ];

    private int _usedParameters;
    private int _depth;

    private bool IsAtName => lexer.Kind == LexemeKind.QuotedName || (lexer.Kind == LexemeKind.Word && !Reserved.Any(lexer.Is));

    /// <summary>Every recursive rule passes through here, which bounds the depth of the stack.</summary>
    public T Nested<T>(Func<T> parse)
    {
        if (++_depth > ItemLimits.ExpressionNesting)
        {
            throw StatementErrors.Refuse(
                $"The statement has more than {ItemLimits.ExpressionNesting} nesting levels", "Use fewer parentheses");
        }
        var parsed = parse();
        _depth--;
        return parsed;
    }

    /// <summary>Parses one or more elements with commas between them.</summary>
    public List<T> Several<T>(Func<T> parse)
    {
        var elements = new List<T>();
        do elements.Add(parse());
        while (lexer.TryTake(","));
        return elements;
    }

    /// <summary>Parses any number of elements, and the bracket after them.</summary>
    public List<T> Until<T>(string bracket, Func<T> parse)
    {
        var elements = lexer.Is(bracket) ? [] : Nested(() => Several(parse));
        lexer.Expect(bracket);
        return elements;
    }

    /// <summary>Parses the parentheses after the name of a function, and returns its call.</summary>
    public Expression ParseArguments(Operator function, Func<Expression> parse)
    {
        lexer.Expect("(");
        var operands = Until(")", parse);
        return function.Accepts(operands.Count)
            ? new Expression(function, [.. operands])
            : throw TableException.Validation("Incorrect number of operands for operator or function; "
                + $"operator or function: {function.Name()}, number of operands: {operands.Count}");
    }

    public string ParseName() => IsAtName ? lexer.Take() : throw lexer.Unexpected("a name in double quotes");

    public DocumentPath ParsePath()
    {
        List<PathElement> elements = [ElementOf(ParseName())];
        while (true)
        {
            if (lexer.TryTake(".")) elements.Add(ElementOf(lexer.Kind == LexemeKind.Word ? lexer.Take() : ParseName()));
            else if (lexer.TryTake("[")) elements.Add(ParseSubscript());
            else break;
        }
        return elements.Count <= ItemLimits.NestingLevels
            ? new DocumentPath([.. elements])
            : throw TableException.Validation($"The document path has too many nesting levels; nesting levels: {elements.Count}");
    }

    public Expression ParsePathOrValue() => IsAtName ? new Expression(ParsePath()) : new Expression(ParseValue());

    public AttributeValue ParseValue() =>
        ParseUnmeasured() is { Size: >= 0 } value ? value : throw TableException.NestedTooDeeply();

    /// <summary>An item is written as a map, but does not count as a nesting level.</summary>
    public Item ParseItem()
    {
        if (!lexer.Is("{") && !lexer.Is("?")) throw lexer.Unexpected("an item in braces");
        return ParseUnmeasured() is { Type: AttributeType.M } map
            ? Item.FromAttributes(map.Payload.Span)
            : throw StatementErrors.Refuse("The parameter after VALUE is not a map", "Pass the item as a map");
    }

    private static PathElement ElementOf(string name) => name.Length > 0
        ? new PathElement(Encoding.UTF8.GetBytes(name))
        : throw TableException.Validation("Path component cannot be an empty string");

    private AttributeValue ParseUnmeasured()
    {
        if (lexer.Kind == LexemeKind.Text) return AttributeValue.Of(lexer.Take());
        if (lexer.Kind == LexemeKind.Number || lexer.Is("-") || lexer.Is("+")) return ParseNumber();
        if (lexer.TryTake("TRUE")) return Literals.True;
        if (lexer.TryTake("FALSE")) return Literals.False;
        if (lexer.TryTake("NULL")) return Literals.Null;
        if (lexer.TryTake("[")) return Literals.List(Until("]", ParseValue));
        if (lexer.TryTake("{")) return Literals.Map(Until("}", ParseEntry));
        if (lexer.TryTake("<<")) return Literals.Set(Until(">>", ParseValue));
        if (!lexer.TryTake("?")) throw lexer.Unexpected("a value");
        return _usedParameters < parameters.Count
            ? parameters[_usedParameters++]
            : throw TableException.Validation("Number of parameters in request and statement don't match.");
    }

    private PathElement ParseSubscript()
    {
        var isIndex = int.TryParse(lexer.Current, NumberStyles.None, CultureInfo.InvariantCulture, out var index);
        if (!isIndex && lexer.Kind != LexemeKind.Text) throw lexer.Unexpected("a list index or a name in single quotes");
        var text = lexer.Take();
        lexer.Expect("]");
        return isIndex ? PathElement.At(index) : ElementOf(text);
    }

    private AttributeValue ParseNumber()
    {
        var sign = lexer.Kind == LexemeKind.Number ? "" : lexer.Take();
        if (lexer.Kind != LexemeKind.Number) throw lexer.Unexpected("a number");
        return new AttributeValue(AttributeType.N, DecimalNumber.Parse(sign + lexer.Take()));
    }

    private (AttributeValue Name, AttributeValue Value) ParseEntry()
    {
        if (lexer.Kind != LexemeKind.Text && !lexer.Is("?")) throw lexer.Unexpected("a name in single quotes");
        var name = ParseValue();
        lexer.Expect(":");
        return (name, ParseValue());
    }
}
