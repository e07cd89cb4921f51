using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>
/// A parsed PartiQL statement, with the options of its request. Planning turns it into item requests. Immutable.
/// <para>Invariant: a request that was planned with an outdated definition has the statement's meaning, or fails its own check.
/// </para>
/// </summary>
internal abstract record Statement(string TableName)
{
    /// <summary>The name of the right that DynamoDB requires for it.</summary>
    public abstract string Action { get; }

    public CapacityDetail Capacity { get; init; }

    /// <summary>A write ignores it.</summary>
    public bool IsConsistent { get; init; }

    /// <summary>Whether the error of a failed condition includes the item.</summary>
    public bool ReturnsItemOnFailure { get; init; }

    /// <summary>Returns the key of the statement's item; null if it does not name one item.</summary>
    /// <exception cref="TableException">The statement does not fit the table.</exception>
    public abstract ItemKey? KeyIn(TableDefinition table);
}
