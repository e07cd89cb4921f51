using System.Text.Json;
using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>A request that changes one item. The port parses and checks it, and the partition's leader applies it.</summary>
/// <param name="TableName">The table's name, which is not encoded: it is empty after <see cref="Read"/>.</param>
/// <param name="Item">The item of a put, or else the key.</param>
internal abstract record ItemWrite(string TableName, Item Item)
{
    protected static readonly string[] ConditionParameters = ["ConditionExpression"];
    protected static readonly string[] LegacyConditionParameters = ["Expected"];

    public Condition? Condition { get; init; }

    public ReturnValues ReturnValues { get; init; }

    /// <summary>Whether the error of a failed condition includes the item.</summary>
    public bool ReturnsItemOnFailure { get; init; }

    public bool ReturnsCollectionMetrics { get; init; }

    public CapacityDetail Capacity { get; init; }

    public static ItemWrite Read(ref FieldReader reader)
    {
        var kind = (WriteKind)reader.Count((int)WriteKind.ConditionCheck);
        var item = Item.Read(ref reader);
        var expressions = new ExpressionReader();
        ItemWrite write = kind switch
        {
            WriteKind.Put => new PutItemRequest("", item),
            WriteKind.Delete => new DeleteItemRequest("", item),
            WriteKind.Update => new UpdateItemRequest("", item, expressions.ReadUpdate(ref reader)),
            _ => new ConditionCheckRequest("", item),
        };
        return write with
        {
            Condition = expressions.ReadCondition(ref reader),
            ReturnValues = (ReturnValues)reader.Count((int)ReturnValues.UpdatedNew),
            ReturnsItemOnFailure = reader.Flag(),
            ReturnsCollectionMetrics = reader.Flag(),
            Capacity = (CapacityDetail)reader.Count((int)CapacityDetail.Indexes),
        };
    }

    public void Write(FieldBuffer fields)
    {
        var expressions = new ExpressionWriter(fields);
        var kind = this switch
        {
            PutItemRequest => WriteKind.Put,
            DeleteItemRequest => WriteKind.Delete,
            UpdateItemRequest => WriteKind.Update,
            _ => WriteKind.ConditionCheck,
        };
        fields.Count((int)kind);
        fields.Bytes(Item.Bytes.Span);
        if (this is UpdateItemRequest request) expressions.Write(request.Update);
        expressions.Write(Condition);
        fields.Count((int)ReturnValues);
        fields.Flag(ReturnsItemOnFailure);
        fields.Flag(ReturnsCollectionMetrics);
        fields.Count((int)Capacity);
    }

    /// <summary>Checks all that does not depend on the stored item, and returns the item's key.</summary>
    /// <exception cref="TableException">The request does not fit the table.</exception>
    public abstract ItemKey Check(TableDefinition table);

    /// <summary>
    /// Evaluates a request that has passed <see cref="Check"/> with this definition. <paramref name="stored"/> is the item after
    /// the write, which is <paramref name="current"/> if the result is an error. It does not throw.
    /// </summary>
    public ItemWriteResult Apply(TableDefinition table, Item? current, out Item? stored)
    {
        stored = current;
        try
        {
            if (Condition?.Matches(current) == false)
                return new() { Error = TableError.ConditionFailed with { Item = ReturnsItemOnFailure ? current : null } };
            stored = Change(table, current);
        }
        catch (TableException e)
        {
            return new ItemWriteResult { Error = e.Error };
        }
        return new ItemWriteResult
        {
            Attributes = Returned(current, stored),
            Capacity = Capacity == CapacityDetail.None ? null : ConsumedCapacity.OfWrite(table, current, stored),
        };
    }

    /// <summary>Returns the new item; null to delete it.</summary>
    protected abstract Item? Change(TableDefinition table, Item? current);

    protected virtual Item? Returned(Item? before, Item? after) => ReturnValues == ReturnValues.AllOld ? before : null;

    protected static void CheckReturnsOldOrNone(JsonElement json)
    {
        if (json.Text("ReturnValues") is not (null or "ALL_OLD" or "NONE"))
            throw TableException.Validation("ReturnValues can only be ALL_OLD or NONE");
    }

    protected static Condition? ReadCondition(JsonElement json) =>
        LegacyParameters.ReadExpected(json) ?? RequestExpressions.Parse(json, ConditionParameters).Condition;

    protected ItemWrite WithOptions(JsonElement json, Condition? condition) => this with
    {
        Condition = condition,
        ReturnValues = json.Text("ReturnValues") switch
        {
            "ALL_OLD" => ReturnValues.AllOld,
            "UPDATED_OLD" => ReturnValues.UpdatedOld,
            "ALL_NEW" => ReturnValues.AllNew,
            "UPDATED_NEW" => ReturnValues.UpdatedNew,
            _ => ReturnValues.None,
        },
        ReturnsItemOnFailure = json.Text("ReturnValuesOnConditionCheckFailure") == "ALL_OLD",
        ReturnsCollectionMetrics = json.Text("ReturnItemCollectionMetrics") == "SIZE",
        Capacity = Parameters.ReadCapacity(json),
    };

    private enum WriteKind : byte
    {
        Put = 0,
        Delete = 1,
        Update = 2,
        ConditionCheck = 3,
    }
}

/// <summary>The values are part of the wire format.</summary>
internal enum ReturnValues : byte
{
    None = 0,
    AllOld = 1,
    UpdatedOld = 2,
    AllNew = 3,
    UpdatedNew = 4,
}
