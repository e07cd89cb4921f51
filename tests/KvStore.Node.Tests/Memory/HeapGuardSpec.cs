using KvStore.Node.Memory;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Node.Tests.Memory;

public sealed class HeapGuardSpec
{
    private readonly FakeTimeProvider _time = new();
    private readonly HeapGuard _guard;
    private long _live, _garbage, _collections;

    public HeapGuardSpec() =>
        _guard = new HeapGuard(100, () => _live + _garbage, () => (_garbage, _collections) = (0, _collections + 1), _time);

    [Theory]
    [InlineData(20, 20, false, 0)]
    [InlineData(20, 70, false, 1)]
    [InlineData(70, 20, true, 1)]
    public void Only_live_objects_fill_the_heap(long live, long garbage, bool isFull, long collections)
    {
        (_live, _garbage) = (live, garbage);
        Assert.Equal((isFull, collections), (_guard.IsFull(), _collections));
    }

    [Fact]
    public void Recent_garbage_does_not_exhaust_the_heap()
    {
        _live = 60;
        Assert.True(_guard.IsFull());
        _garbage = 30;
        Assert.False(_guard.IsExhausted());
    }

    [Fact]
    public void A_full_heap_is_collected_once_in_each_interval()
    {
        _live = 70;
        Assert.True(_guard.IsFull());
        (_live, _garbage) = (10, 60);
        Assert.Equal((true, 1), (_guard.IsFull(), _collections));
        _time.Advance(HeapGuard.CollectEvery);
        Assert.Equal((false, 2), (_guard.IsFull(), _collections));
    }
}
