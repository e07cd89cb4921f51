namespace KvStore.DynamoDb.Tables.Validation;

/// <summary>A request may name a table by its ARN. All regions and accounts see the same tables.</summary>
internal static class TableNames
{
    private const string Resource = "table/";
    private const int MaxArnLength = 1024;

    public static bool IsArn(string text) => text.StartsWith("arn:", StringComparison.Ordinal);

    public static bool IsValid(string name) => name.Length is >= 3 and <= 255 && ConstraintCheck.IsName(name);

    /// <summary>Returns the name in the valid ARN of a table, and any other text unchanged.</summary>
    public static string Resolve(string nameOrArn) =>
        IsArn(nameOrArn) && nameOrArn.Length <= MaxArnLength && nameOrArn.Split(':') is [_, _, "dynamodb", _, _, var resource]
        && resource.StartsWith(Resource, StringComparison.Ordinal) && resource[Resource.Length..] is var name && IsValid(name)
            ? name
            : nameOrArn;
}
