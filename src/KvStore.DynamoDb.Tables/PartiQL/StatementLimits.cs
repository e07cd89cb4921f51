namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>The limits that statements add to those of items. They are DynamoDB's, unless a comment says otherwise.</summary>
internal static class StatementLimits
{
    public const int Characters = 8192;
    public const int BatchStatements = 25;
    public const int NextTokenCharacters = 32_768;

    /// <summary>This limit is KvStore's own. No statement has room for more.</summary>
    public const int Parameters = Characters / 2;

    /// <summary>The queries of one SELECT. DynamoDB allows half as many.</summary>
    public const int KeyRanges = 100;
}
