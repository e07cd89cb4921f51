using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>Parses one statement without its table's definition, and replaces its parameters. It never backtracks.</summary>
internal sealed class StatementParser
{
    private readonly Lexer _lexer;
    private readonly TermParser _terms;

    private StatementParser(string text, IReadOnlyList<AttributeValue> parameters)
    {
        _lexer = new Lexer(text);
        _terms = new TermParser(_lexer, parameters);
    }

    /// <summary>Like DynamoDB, it ignores surplus parameters.</summary>
    /// <exception cref="TableException">The statement is invalid.</exception>
    public static Statement Parse(string text, IReadOnlyList<AttributeValue> parameters) =>
        new StatementParser(text, parameters).ParseWhole();

    private static string CheckName(string name, string kind)
    {
        var (min, max) = Shape.Name.Bounds;
        return ConstraintCheck.IsName(name) && name.Length >= min && name.Length <= max
            ? name
            : throw StatementErrors.Refuse(
                $"The {kind} name '{name}' is invalid", $"Use {min} to {max} letters, digits, underscores, hyphens and dots");
    }

    private Statement ParseWhole()
    {
        Statement statement = _lexer.TryTake("SELECT") ? ParseSelect()
            : _lexer.TryTake("INSERT") ? ParseInsert()
            : _lexer.TryTake("UPDATE") ? ParseUpdate()
            : _lexer.TryTake("DELETE") ? ParseDelete()
            : _lexer.TryTake("EXISTS") ? ParseExists()
            : throw _lexer.Unexpected("SELECT, INSERT, UPDATE or DELETE");
        if (_lexer.Is("LIMIT")) throw StatementErrors.Refuse("Unsupported clause: LIMIT", "Use the request's parameter Limit");
        _lexer.TryTake(";");
        return _lexer.Kind == LexemeKind.End ? statement : throw _lexer.Unexpected("nothing");
    }

    private SelectStatement ParseSelect()
    {
        var columns = _lexer.TryTake("*") ? null : new SelectList(_terms.Several(_terms.ParsePath));
        _lexer.Expect("FROM");
        var table = ParseTable();
        var index = _lexer.TryTake(".") ? CheckName(_terms.ParseName(), "index") : null;
        var where = ParseWhere();
        if (!_lexer.TryTake("ORDER")) return new SelectStatement(table, index, columns, where, []);
        _lexer.Expect("BY");
        return new SelectStatement(table, index, columns, where, _terms.Several(ParseOrder));
    }

    private OrderTerm ParseOrder() => new(_terms.ParseName(), IsDescending: !_lexer.TryTake("ASC") && _lexer.TryTake("DESC"));

    private InsertStatement ParseInsert()
    {
        _lexer.Expect("INTO");
        var table = ParseTable();
        _lexer.Expect("VALUE");
        return new InsertStatement(table, _terms.ParseItem());
    }

    private UpdateStatement ParseUpdate() =>
        new(ParseTable(), new AssignmentParser(_lexer, _terms).Parse(), ParseWhere()) { ReturnValues = ParseReturning() };

    private DeleteStatement ParseDelete()
    {
        _lexer.Expect("FROM");
        var delete = new DeleteStatement(ParseTable(), ParseWhere()) { ReturnValues = ParseReturning() };
        return delete.ReturnValues is ReturnValues.None or ReturnValues.AllOld
            ? delete
            : throw StatementErrors.Refuse("DELETE can only return the whole old item", "Use RETURNING ALL OLD *");
    }

    private ExistsStatement ParseExists()
    {
        _lexer.Expect("(");
        _lexer.Expect("SELECT");
        var select = ParseSelect();
        _lexer.Expect(")");
        return select is { IndexName: null, Order: [] }
            ? new ExistsStatement(select.TableName, select.Where)
            : throw StatementErrors.Refuse("EXISTS has an index or ORDER BY", "Select one item of the table by its key");
    }

    private string ParseTable() => CheckName(TableNames.Resolve(_terms.ParseName()), "table");

    private Condition? ParseWhere() => _lexer.TryTake("WHERE") ? new WhereParser(_lexer, _terms).Parse() : null;

    private ReturnValues ParseReturning()
    {
        if (!_lexer.TryTake("RETURNING")) return ReturnValues.None;
        var isAll = ParseChoice("ALL", "MODIFIED");
        var isOld = ParseChoice("OLD", "NEW");
        _lexer.Expect("*");
        if (isAll) return isOld ? ReturnValues.AllOld : ReturnValues.AllNew;
        return isOld ? ReturnValues.UpdatedOld : ReturnValues.UpdatedNew;
    }

    /// <summary>Parses one of two keywords, and returns whether it is the first.</summary>
    private bool ParseChoice(string first, string second)
    {
        if (!_lexer.Is(first) && !_lexer.Is(second)) throw _lexer.Unexpected($"{first} or {second}");
        return _lexer.Take().Equals(first, StringComparison.OrdinalIgnoreCase);
    }
}
