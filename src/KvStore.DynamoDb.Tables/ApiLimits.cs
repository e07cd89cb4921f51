namespace KvStore.DynamoDb.Tables;

/// <summary>DynamoDB's limits on requests, replies and table definitions.</summary>
internal static class ApiLimits
{
    public const int RequestBytes = 16 * 1024 * 1024;

    /// <summary>The size of the items in one reply to BatchGetItem.</summary>
    public const int BatchGetBytes = 16 * 1024 * 1024;

    public const int LocalIndexes = 5;
    public const int GlobalIndexes = 20;
    public const int NonKeyAttributesOfIndex = 20;
    public const int NonKeyAttributesOfTable = 100;
    public const int AttributeNameLength = 255;
    public const int Tags = 50;
    public const int TagKeyLength = 128;
    public const int TagValueLength = 256;
    public const int ListedTables = 100;
    public const int ListedStreams = 100;
    public const long CapacityUnits = 1_000_000_000_000;
}
