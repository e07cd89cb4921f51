namespace KvStore.TestSupport;

/// <summary>Selects the size of a test: normal, or full length with KV_TEST_LONG=1 (./kv test --long).</summary>
internal static class TestLength
{
    public static bool IsLong { get; } = Environment.GetEnvironmentVariable("KV_TEST_LONG") == "1";

    /// <summary>The partition count of a test cluster. Handoff and repair work per partition, so fewer take less time.</summary>
    public static int Partitions => Of(64, 256);

    public static int Of(int usual, int full) => IsLong ? full : usual;
}
