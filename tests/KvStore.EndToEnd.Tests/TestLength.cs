namespace KvStore.EndToEnd;

/// <summary>How much a test does: the usual, or with KV_TEST_LONG=1 (./kv test --long) at full length.</summary>
internal static class TestLength
{
    public static bool IsLong { get; } = Environment.GetEnvironmentVariable("KV_TEST_LONG") is not null;

    /// <summary>Of a test's own cluster. Moves and repairs work partition by partition, so fewer take less time.</summary>
    public static int Partitions => Of(64, 256);

    public static int Of(int usual, int full) => IsLong ? full : usual;
}
