namespace KvStore.DynamoDb.Tables;

/// <summary>The limits on the catalogue.</summary>
internal static class TableLimits
{
    /// <summary>The highest quota that DynamoDB grants.</summary>
    public const int Tables = 10_000;

    /// <summary>The streams, including those that ended within the last day. This limit is KvStore's own.</summary>
    public const int Streams = 100_000;

    /// <summary>The encoded size of a definition with its tags and settings. This limit is KvStore's own.</summary>
    public const int DefinitionBytes = 256 * 1024;
}
