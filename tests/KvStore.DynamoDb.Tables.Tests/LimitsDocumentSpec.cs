using static KvStore.Manual.LimitsPage;

namespace KvStore.DynamoDb.Tables;

/// <summary>The source of the tables on DynamoDB in docs/reference/limits.md. KV_REWRITE=1 writes it.</summary>
public sealed class LimitsDocumentSpec
{
    private const string Refused = "`ValidationException`";

    [Fact]
    public void The_manual_has_the_limits_of_tables() => AssertTable("DynamoDB tables",
    [
        ("tables", Number(TableLimits.Tables), "`LimitExceededException`"),
        ("definition of a table, with its tags and settings", Bytes(TableLimits.DefinitionBytes), "`LimitExceededException`"),
        ("changes of one partition that global indexes or streams have not received", Bytes(Core.PartitionLogs.Outbox.MaxBytes),
            "`ThrottlingException` for writes to tables with a global index or a stream"),
        ("streams, including those that ended in the last 24 hours", Number(TableLimits.Streams), "`LimitExceededException`"),
        ("age of a stream's record", $"{Streams.StreamShard.Retention / 3_600_000} hours", "`TrimmedDataAccessException`"),
        ("records in a reply to `GetRecords`", $"{Number(ItemLimits.StreamRecords)}, or {Bytes(ItemLimits.PageBytes)}",
            "the next iterator returns the rest"),
        ("actions in a transaction", Number(ItemLimits.TransactionActions), Refused),
        ("items that a transaction writes or reads", Bytes(ItemLimits.TransactionBytes), Refused),
        ("stored form of an item that a transaction writes. Only hundreds of thousands of tiny elements reach it",
            Bytes(ItemLimits.IntentBytes), "`TransactionCanceledException`"),
        ("`ClientRequestToken`", $"{ItemLimits.TokenCharacters} characters", Refused),
        ("items of a table that transactions lock in one partition", Number(ItemLimits.LockedItems), "`ThrottlingException`"),
        ("writes of one node to one partition whose replies are kept", Number(Core.PartitionLogs.RecentReplies.MaxUnsettled),
            "`InternalServerError` for an older write that must be repeated. It is not applied twice"),
        ("replies that a partition keeps for the SDKs' retries. One without attributes takes about 55 bytes",
            $"those of {Partitions.Receipts.Window / 60_000} minutes, or the latest {Bytes(Partitions.Receipts.GenerationBytes)}",
            "a retry of an older write may be applied again"),
    ]);

    [Fact]
    public void The_manual_has_the_limits_of_items() => AssertTable("DynamoDB items and expressions",
    [
        ("item", Bytes(ItemLimits.ItemBytes), Refused),
        ("partition key of a table or index, with all its attributes",
            $"{Bytes(ItemLimits.PartitionKeyBytes)}, at least 1 byte", Refused),
        ("sort key of a table or index, with all its attributes",
            $"{Bytes(ItemLimits.SortKeyBytes)}, at least 1 byte", Refused),
        ("name of an attribute or of a map's entry", $"{Number(ItemLimits.AttributeNameBytes)} bytes, at least 1", Refused),
        ("number", "38 significant digits, with a magnitude from 1E-130 to below 1E+126", $"{Refused}. No result is rounded"),
        ("levels of lists and maps, or elements of a path", Number(ItemLimits.NestingLevels), Refused),
        ("expression", Bytes(ItemLimits.ExpressionBytes), Refused),
        ("levels of parentheses, functions and `NOT` in an expression", Number(ItemLimits.ExpressionNesting), Refused),
        ("operands of `IN`", Number(ItemLimits.InOperands), Refused),
        ("operators and functions in an update", Number(ItemLimits.UpdateOperators), Refused),
        ("placeholder, such as `#name` or `:value`", Bytes(ItemLimits.PlaceholderBytes), Refused),
        ("expression attribute names and values of a request", Bytes(ItemLimits.SubstitutionBytes), Refused),
        ("conditions in `Expected`, `QueryFilter` or `ScanFilter`, or values in one", Number(ItemLimits.LegacyConditions),
            Refused),
        ("names in `AttributesToGet` or `AttributeUpdates`", Number(ItemLimits.LegacyNames), Refused),
        ("JSON text of one of these legacy parameters", Bytes(ItemLimits.LegacyParameterBytes), Refused),
        ("steps of an expression on one item", Number(ItemLimits.ExpressionSteps), Refused),
        ("steps of a filter on one partition's part of a page", Number(ItemLimits.ExpressionSteps),
            "the page ends with `LastEvaluatedKey`"),
        ("items that a `Query` or `Scan` reads, before its filter",
            $"{Bytes(ItemLimits.PageBytes)}, counting {Requests.Page.RowOverhead} more bytes for each",
            "the page ends with `LastEvaluatedKey`"),
        ("segments of a `Scan`", Number(ItemLimits.ScanSegments), Refused),
        ("keys in a `BatchGetItem`", Number(ItemLimits.BatchGetKeys), Refused),
        ("requests in a `BatchWriteItem`", Number(ItemLimits.BatchWriteRequests), Refused),
    ]);
}
