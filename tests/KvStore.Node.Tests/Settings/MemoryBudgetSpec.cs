using Akka.Configuration;
using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Settings;

public sealed class MemoryBudgetSpec
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(512, 65_536, true, 512, true)]
    [InlineData(128, 128, true, 384, true)]
    [InlineData(null, 65_536, true, 8192, false)]
    [InlineData(null, 4096, true, 1024, false)]
    [InlineData(2048, 65_536, false, 512, false)]
    [InlineData(null, 65_536, false, 2048, false)]
    public void The_automatic_budget_follows_the_container(int? limit, int machine, bool isStandalone, int budget, bool isStrict)
    {
        Assert.Equal(new MemoryBudget(budget * MiB, isStrict), MemoryBudget.Automatic(limit * MiB, machine * MiB, isStandalone));
    }

    [Theory]
    [InlineData(512)]
    [InlineData(4096)]
    [InlineData(262_144)]
    public void The_shares_fit_into_the_budget(long mebibytes)
    {
        var settings = Read($"kv-store.limits.memory-bytes = {mebibytes} MiB");
        var storage = settings.Storage;
        var heap = settings.Memory.HeapBytes(settings.Storage);
        Assert.InRange(heap + storage.CacheBytes + ((storage.Memtables + 1) * storage.MemtableBytes), 0, (mebibytes - 150) * MiB);
        Assert.InRange(settings.Memory.RequestBytes, 2 * LimitSettings.LargestString, heap / 6);
        Assert.InRange(settings.Memory.RetryBytes, 16 * MiB, heap / 6);
        Assert.True(settings.Links.MaxBytes > Wire.WireLimits.MaxState);
    }

    [Theory]
    [InlineData("512 MiB", 131_072)]
    [InlineData("64 GiB", 2_000_000)]
    public void A_small_budget_limits_the_number_of_hints(string budget, int hints) =>
        Assert.Equal(hints, Read($"kv-store.limits.memory-bytes = {budget}").Hints.Keeping.MaxHints);

    [Fact]
    public void Sizes_that_the_operator_has_set_are_kept()
    {
        var storage = Read("""
            kv-store { limits.memory-bytes = 512 MiB, storage { cache-bytes = 1 GiB, memtable-bytes = 64 MiB } }
            """).Storage;
        Assert.Equal((1024 * MiB, 64 * MiB, false), (storage.CacheBytes, storage.MemtableBytes, storage.CacheIncludesIndexes));
    }

    [Theory]
    [InlineData("100 MiB")]
    [InlineData("plenty")]
    public void An_unusable_budget_is_refused_by_name(string budget)
    {
        var problem = Assert.Throws<SettingsException>(() => Read($"kv-store.limits.memory-bytes = {budget}"));
        Assert.Contains("kv-store.limits.memory-bytes", problem.Message, StringComparison.Ordinal);
    }

    private static NodeSettings Read(string text) => NodeSettings.Read(
        ConfigurationFactory.ParseString($"kv-store.cluster.seeds = [\"h:1\"]\n{text}")
            .WithFallback(ConfigurationFiles.Reference));
}
