using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>A statement that becomes one <see cref="ItemWrite"/>.</summary>
internal abstract record WriteStatement(string TableName) : Statement(TableName)
{
    public ReturnValues ReturnValues { get; init; }

    public bool MayReturnItem => ReturnValues != ReturnValues.None || ReturnsItemOnFailure;

    /// <exception cref="TableException">The statement does not name one item of the table.</exception>
    public ItemWrite Plan(TableDefinition table) => RequestFor(table.Key) with
    {
        ReturnValues = ReturnValues, ReturnsItemOnFailure = ReturnsItemOnFailure, Capacity = Capacity,
    };

    public override ItemKey? KeyIn(TableDefinition table) => Plan(table).Check(table);

    /// <summary>Returns the statement's error for an error of its request.</summary>
    public virtual TableError Translate(TableError error) => error;

    protected abstract ItemWrite RequestFor(KeySchema schema);

    protected static Item KeyOf(Condition? where, KeySchema schema) => KeyAnalysis.ItemOf(where, schema)
        ?? throw TableException.Validation("Where clause does not contain a mandatory equality on all key attributes");

    protected static Expression IsMissing(ReadOnlyMemory<byte> attribute) =>
        new(Operator.NotExists, new Expression(new DocumentPath([new PathElement(attribute)])));
}

/// <summary>INSERT: a put of an item whose key is not in use.</summary>
internal sealed record InsertStatement(string TableName, Item Item) : WriteStatement(TableName)
{
    public override string Action => "PartiQLInsert";

    public override TableError Translate(TableError error) => error.Type == ErrorType.ConditionalCheckFailed
        ? error with { Type = ErrorType.DuplicateItem, Message = "Duplicate primary key exists in table" }
        : error;

    /// <summary>
    /// A put also passes its check on a table that has replaced the planned one and has another key. To overwrite nothing
    /// there, the condition names every attribute that could be a key. The planned key is first, so a duplicate fails at once.
    /// </summary>
    protected override ItemWrite RequestFor(KeySchema schema)
    {
        List<Expression> tests = [IsMissing(schema.Partition.Utf8Name)];
        foreach (var (name, value) in Item.Attributes.Entries)
        {
            if (value.IsOrdered && !name.Span.SequenceEqual(schema.Partition.Utf8Name.Span)) tests.Add(IsMissing(name));
        }
        var condition = new Condition(tests is [var only] ? only : new Expression(Operator.And, [.. tests]));
        return PutItemRequest.Of(TableName, Item) with { Condition = condition };
    }
}

/// <summary>UPDATE. The condition includes the key's equalities, so it fails on a missing item.</summary>
internal sealed record UpdateStatement(string TableName, Update Update, Condition? Where) : WriteStatement(TableName)
{
    public override string Action => "PartiQLUpdate";

    protected override ItemWrite RequestFor(KeySchema schema) =>
        new UpdateItemRequest(TableName, KeyOf(Where, schema), Update) { Condition = Where };
}

/// <summary>DELETE. It succeeds on a missing item, whatever its condition is.</summary>
internal sealed record DeleteStatement(string TableName, Condition? Where) : WriteStatement(TableName)
{
    public override string Action => "PartiQLDelete";

    protected override ItemWrite RequestFor(KeySchema schema) => new DeleteItemRequest(TableName, KeyOf(Where, schema))
    {
        Condition = new Condition(new Expression(Operator.Or, IsMissing(schema.Partition.Utf8Name), Where!.Root)),
    };
}

/// <summary>EXISTS: the condition check of a transaction. It counts as a write, because it locks its item.</summary>
internal sealed record ExistsStatement(string TableName, Condition? Where) : WriteStatement(TableName)
{
    public override string Action => "ConditionCheckItem";

    protected override ItemWrite RequestFor(KeySchema schema) =>
        new ConditionCheckRequest(TableName, KeyOf(Where, schema)) { Condition = Where };
}
