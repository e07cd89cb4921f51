namespace KvStore.Transfer.Sources;

/// <summary>Redis without persistence is empty after a restart. The cluster then has the only copy of its keys.</summary>
internal static class SourceLoss
{
    public const string Advice = "It may have restarted without its data. Add --accept-risk to delete the keys in KvStore too.";

    /// <summary>Its clients write some keys at once, so the server is hardly ever seen empty.</summary>
    public static bool IsLikely(long before, long now) => now * 10 < before;
}
