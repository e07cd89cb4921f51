using KvStore.Core.Identity;
using KvStore.Node.AntiEntropy;

namespace KvStore.Node.Tests.AntiEntropy;

public sealed class ExchangeWindowsSpec
{
    private const int Size = 100;

    private static readonly NodeId B = new(1, 1), C = new(1, 2);
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(90);

    private readonly ExchangeWindows _windows = new(() => Size, Lifetime);
    private readonly List<long> _granted = [];

    [Fact]
    public void Reservations_that_do_not_fit_are_granted_in_order()
    {
        var first = Reserve(B, 60);
        Assert.False(first.WasQueued);
        Assert.True(Reserve(B, 50).WasQueued);
        Assert.True(Reserve(B, 10).WasQueued);
        Assert.True(Reserve(B, 45).WasQueued);

        first.Release();
        first.Release();

        Assert.Equal([50, 10], _granted);
    }

    [Fact]
    public void A_reservation_above_the_size_is_granted_alone()
    {
        var small = Reserve(B, 1);
        var large = Reserve(B, 5 * Size);
        Reserve(B, 2);
        small.Release();
        Assert.Equal([5 * Size], _granted);

        large.Release();
        Assert.Equal([5 * Size, 2], _granted);
    }

    [Fact]
    public void A_receiver_that_does_not_reply_delays_no_other()
    {
        Reserve(B, Size);
        Assert.False(Reserve(C, Size).WasQueued);
    }

    [Fact]
    public void A_reservation_that_leaves_the_queue_lets_the_next_one_pass()
    {
        Reserve(B, 60);
        var abandoned = Reserve(B, 50);
        Reserve(B, 10);

        abandoned.Release();

        Assert.Equal([10], _granted);
    }

    [Fact]
    public void A_lost_reservation_ends_after_its_lifetime()
    {
        Reserve(B, Size);
        Assert.False(Reserve(B, Size, now: Lifetime).WasQueued);
    }

    private ExchangeWindows.Reservation Reserve(NodeId receiver, long bytes, TimeSpan now = default) =>
        _windows.Reserve(receiver, bytes, now, () => _granted.Add(bytes));
}
