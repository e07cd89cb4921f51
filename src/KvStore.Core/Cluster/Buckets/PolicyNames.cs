namespace KvStore.Core.Buckets;

/// <summary>The names of the <see cref="BucketPolicy"/> values in settings and APIs.</summary>
internal static class PolicyNames
{
    /// <summary>The list of all names, for error messages.</summary>
    public const string All = "siblings, lww or strong";

    public static string Of(BucketPolicy policy) => policy switch
    {
        BucketPolicy.LastWriterWins => "lww",
        BucketPolicy.Strong => "strong",
        _ => "siblings",
    };

    public static BucketPolicy? Find(string? name) =>
        Enum.GetValues<BucketPolicy>().Select(policy => (BucketPolicy?)policy)
            .FirstOrDefault(policy => Of(policy!.Value) == name);
}
