namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Builds definitions with the key id and s, and the index ix1. JSON is written with single quotes.</summary>
internal static class TestTables
{
    public const string Arn = "arn:aws:dynamodb:eu-west-1:123456789012:table/";

    /// <summary>The index key is a list of attributes, with # before those of the type HASH.</summary>
    public static string WithIndex(string table, string kind, string key)
    {
        var attributes = $"id s {key}".Split(' ').Select(name => name.TrimStart('#')).Distinct()
            .Select(name => $"{{'AttributeName':'{name}','AttributeType':'S'}}");
        return $"{{'TableName':'{table}','BillingMode':'PAY_PER_REQUEST','KeySchema':{Schema("#id s")},"
            + $"'AttributeDefinitions':[{string.Join(',', attributes)}],'{kind}SecondaryIndexes':[{Index("ix1", key)}]}}";
    }

    public static string Index(string name, string key) =>
        $"{{'IndexName':'{name}','Projection':{{'ProjectionType':'ALL'}},'KeySchema':{Schema(key)}}}";

    public static string Schema(string key) => "[" + string.Join(',', key.Split(' ').Select(name =>
        $"{{'AttributeName':'{name.TrimStart('#')}','KeyType':'{(name[0] == '#' ? "HASH" : "RANGE")}'}}")) + "]";
}
