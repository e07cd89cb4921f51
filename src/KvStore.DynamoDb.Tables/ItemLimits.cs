namespace KvStore.DynamoDb.Tables;

/// <summary>The limits on items, expressions and item requests. They are DynamoDB's, unless a comment says otherwise.</summary>
internal static class ItemLimits
{
    public const int ItemBytes = 400 * 1024;
    public const int PartitionKeyBytes = 2048;
    public const int SortKeyBytes = 1024;
    public const int AttributeNameBytes = 65_535;

    /// <summary>The levels of lists and maps in a value, and the elements of a document path.</summary>
    public const int NestingLevels = 32;

    public const int ExpressionBytes = 4096;
    public const int PlaceholderBytes = 255;

    /// <summary>The total size of a request's expression attribute names and values.</summary>
    public const int SubstitutionBytes = 2 * 1024 * 1024;

    public const int InOperands = 100;
    public const int UpdateOperators = 300;

    /// <summary>The levels of parentheses, functions and NOT. This limit is KvStore's own, and bounds recursion.</summary>
    public const int ExpressionNesting = 256;

    /// <summary>
    /// The conditions of a legacy parameter, and the values of one of them. This limit is KvStore's own, and bounds the work as
    /// <see cref="ExpressionBytes"/> does.
    /// </summary>
    public const int LegacyConditions = 1000;

    /// <summary>The names in AttributesToGet or AttributeUpdates. This limit is KvStore's own.</summary>
    public const int LegacyNames = 10_000;

    /// <summary>The JSON text of a legacy parameter, with room for any item. This limit is KvStore's own.</summary>
    public const int LegacyParameterBytes = 4 * 1024 * 1024;

    /// <summary>
    /// The work of an expression on one item, and of a filter on a page; see <see cref="Expressions.StepCounter"/>. This
    /// limit is KvStore's own, and bounds the time for which one request occupies a partition's leader.
    /// </summary>
    public const int ExpressionSteps = 10_000_000;

    /// <summary>A Query or Scan stops after it has read this much, before the filter.</summary>
    public const int PageBytes = 1024 * 1024;

    public const int BatchGetKeys = 100;
    public const int BatchWriteRequests = 25;
    public const int ScanSegments = 1_000_000;
    public const int TransactionActions = 100;

    /// <summary>The total size of the items that a transaction writes or returns.</summary>
    public const int TransactionBytes = 4 * 1024 * 1024;

    /// <summary>
    /// The stored form of an item that a transaction writes. This limit is KvStore's own: with all index entries and a stream
    /// record, the commit must fit into one batch of the log.
    /// </summary>
    public const int IntentBytes = 2 * ItemBytes;

    public const int TokenCharacters = 36;

    /// <summary>The items of a table that transactions can lock in one partition. This limit is KvStore's own.</summary>
    public const int LockedItems = 1024;

    /// <summary>The records in one reply to GetRecords, which also ends at <see cref="PageBytes"/>.</summary>
    public const int StreamRecords = 1000;
}
