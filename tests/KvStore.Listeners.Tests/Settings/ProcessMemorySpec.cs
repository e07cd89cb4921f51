using KvStore.Node.Settings;

namespace KvStore.Listeners.Tests.Settings;

public sealed class ProcessMemorySpec
{
    [Theory]
    [InlineData(0, null)]
    [InlineData(300, 400L)]
    [InlineData(750, 1000L)]
    [InlineData(900, 1000L)]
    public void No_heap_limit_raises_the_limit_above_the_container(long heapLimit, long? limit) =>
        Assert.Equal(limit, ProcessMemory.LimitOf(heapLimit, physical: 1000));

    [Fact]
    public void The_physical_memory_is_that_from_which_the_runtime_derives_its_default_limit()
    {
        var expected = ProcessMemory.Limit is null ? ProcessMemory.Available : ProcessMemory.Available / 3 * 4;
        Assert.InRange(ProcessMemory.Physical, expected - 4096, expected + 4096);
    }
}
