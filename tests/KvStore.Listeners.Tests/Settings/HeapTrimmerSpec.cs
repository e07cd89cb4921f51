using KvStore.Server;

namespace KvStore.Listeners.Tests.Settings;

public sealed class HeapTrimmerSpec
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(240, 179, 100, false)]
    [InlineData(240, 181, 100, true)]
    [InlineData(240, 230, 10, false)]
    [InlineData(4096, 4000, 2000, false)]
    [InlineData(4096, 4040, 2000, true)]
    public void Only_large_objects_near_the_limit_cause_a_trim(long limit, long committed, long large, bool trims) =>
        Assert.Equal(trims, new HeapTrimmer(limit * MiB).ShouldTrim(committed * MiB, large * MiB));

    [Fact]
    public void A_heap_that_is_really_full_is_not_trimmed_again_until_it_has_grown()
    {
        var trimmer = new HeapTrimmer(240 * MiB);
        trimmer.OnTrimmed(200 * MiB);
        Assert.False(trimmer.ShouldTrim(219 * MiB, 100 * MiB));
        Assert.True(trimmer.ShouldTrim(221 * MiB, 100 * MiB));
    }

    [Fact]
    public void A_heap_that_has_shrunk_is_trimmed_early_again()
    {
        var trimmer = new HeapTrimmer(240 * MiB);
        trimmer.OnTrimmed(200 * MiB);
        Assert.False(trimmer.ShouldTrim(50 * MiB, 0));
        Assert.True(trimmer.ShouldTrim(181 * MiB, 100 * MiB));
    }
}
