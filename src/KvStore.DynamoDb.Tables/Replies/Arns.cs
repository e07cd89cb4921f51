namespace KvStore.DynamoDb.Tables.Replies;

/// <summary>The ARNs in replies. All regions and accounts see the same tables, so the ARNs have fixed ones.</summary>
internal static class Arns
{
    public const string Region = "us-east-1", Account = "000000000000";

    public static string OfTable(string name) => $"arn:aws:dynamodb:{Region}:{Account}:table/{name}";
}
