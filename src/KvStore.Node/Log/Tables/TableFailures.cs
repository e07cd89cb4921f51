using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.Wire;

namespace KvStore.Node.Tables;

/// <summary>The errors for failures of the cluster. The SDKs retry a throttled request and an internal server error.</summary>
internal static class TableFailures
{
    public static TableException NotDone(IWireMessage? reply, string? isolation = null) => reply switch
    {
        ClientProtocol.Busy => Throttled("The node has too many requests in flight."),
        ClientProtocol.BadRequest refused => Throttled($"A node has refused the request: {refused.Reason}"),
        ClientProtocol.CommandDone { Failure: CommandFailure.TooFewPrimaries } =>
            Throttled(isolation ?? "Too few replicas are reachable, or have disk space."),
        // The SDKs would retry LimitExceededException as throttling.
        ClientProtocol.CommandDone { Failure: CommandFailure.OverBudget } => TableException.Validation(
            "The change is too large for one batch of the log. Nothing was changed. Use fewer indexes or projected attributes."),
        _ => TimedOut(),
    };

    public static TableException CutOff(string isolation) => Throttled(isolation);

    public static TableException TimedOut() => Throttled("The cluster has not replied in time.");

    public static TableException OutboxFull() => Throttled("The global secondary indexes or the stream are too far behind.");

    public static TableException Repairing() => Throttled("The list of tables is being repaired after the loss of nodes.");

    public static TableException TooManyLocks() => Throttled("Too many transactions are in progress in one partition.");

    public static TableException Aborted() => Throttled("The transaction has taken too long, and was aborted.");

    public static TableException TransactionTooLarge() => TableException.Validation(
        $"Transaction request cannot be larger than {ItemLimits.TransactionBytes >> 20} MB. "
        + "Nothing was changed. Use fewer items.");

    public static TableException InProgress() => Of(
        ErrorType.TransactionInProgress, "The transaction with the given request token is already in progress. Try again.");

    public static TableException TokenMismatch() => Of(
        ErrorType.IdempotentParameterMismatch,
        "The client token has been used for a request with other parameters. Nothing was changed. Use a new token.");

    public static TableException NoBucket(string? reason) =>
        Throttled($"The bucket '{TableBucket.Name}' for tables could not be created. {reason}".TrimEnd());

    public static TableException Unknown() => Of(
        ErrorType.InternalServerError,
        "The cluster has not confirmed the write in time. It may have been applied. Read the item or table before retrying.");

    public static TableException UnknownTransaction() => Of(
        ErrorType.InternalServerError,
        "The cluster has not confirmed the transaction in time. It may be applied. Repeat it with the same ClientRequestToken.");

    public static TableException NameInUse(string name) => Of(ErrorType.ResourceInUse, $"Table already exists: {name}");

    public static TableException BeingDeleted(string name) =>
        Of(ErrorType.ResourceInUse, $"Attempt to change a resource which is still in use: Table is being deleted: {name}");

    public static TableException TooManyTables() => Of(
        ErrorType.LimitExceeded,
        $"There are {TableLimits.Tables} tables, which is the maximum. Nothing was changed. Delete a table first.");

    public static TableException TooManyStreams() => Of(
        ErrorType.LimitExceeded,
        $"There are {TableLimits.Streams} streams, which is the maximum. Nothing was changed. A stream is removed a day after "
        + "it has ended.");

    public static TableException DefinitionTooLarge() => Of(
        ErrorType.LimitExceeded,
        $"The table's definition exceeds {TableLimits.DefinitionBytes} bytes. Nothing was changed. Use fewer tags or settings.");

    /// <summary>Awaits the independent writes of a batch. The failure of one makes no promise about the others.</summary>
    public static async Task<T[]> WhenAllWritten<T>(IEnumerable<Task<T>> writes)
    {
        try
        {
            return await Task.WhenAll(writes);
        }
        catch (TableException failure)
        {
            throw Of(
                failure.Error.Type,
                failure.Error.Message.Replace("Nothing was changed.", "Other items may be written.", StringComparison.Ordinal));
        }
    }

    private static TableException Throttled(string what) => Of(ErrorType.Throttling, $"{what} Nothing was changed. Try again.");

    private static TableException Of(ErrorType type, string message) => new(new TableError(type, message));
}
