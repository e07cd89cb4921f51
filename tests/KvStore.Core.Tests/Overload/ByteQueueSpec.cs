using KvStore.Core.Overload;

namespace KvStore.Core.Tests.Overload;

public sealed class ByteQueueSpec
{
    private const int Bytes = 4_000_000, Requests = 200;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private readonly ByteQueue<int> _queue = new(Budget);
    private readonly List<(int Waiter, AdmittedBytes? Bytes)> _due = [];

    /// <summary>The cluster serves one request at a time, and changes its speed halfway.</summary>
    [Theory]
    [InlineData(4000, 4000, 1)]
    [InlineData(100, 800, 1)]
    [InlineData(4000, 10, 17)]
    public void No_request_times_out_behind_others_at_any_speed(int firstMilliseconds, int laterMilliseconds, int finalInFlight)
    {
        var now = TimeSpan.Zero;
        _due.Add((0, _queue.TryAdmit(Bytes, now)));
        for (var number = 1; number < Requests; number++) _queue.Add(number, Bytes, TimeSpan.MaxValue);

        for (var number = 0; number < Requests; number++)
        {
            var (waiter, admitted) = _due[number];
            now += TimeSpan.FromMilliseconds(number < Requests / 2 ? firstMilliseconds : laterMilliseconds);
            Assert.Equal(number, waiter);
            Assert.InRange(now - admitted!.Since, TimeSpan.Zero, Budget);
            _queue.OnEnded(admitted, isServed: true, now, _due);
        }

        Assert.Equal(finalInFlight, _due[^1].Bytes!.TotalInFlight / Bytes);
    }

    [Fact]
    public void A_waiter_is_refused_at_its_deadline_and_takes_no_room()
    {
        var first = _queue.TryAdmit(Bytes, TimeSpan.Zero)!;
        _queue.Add(1, Bytes, 2 * Budget);
        _queue.Add(2, Bytes, Budget);
        _queue.Add(3, Bytes, TimeSpan.MaxValue);

        _queue.Expire(Budget, _due);
        _queue.OnEnded(first, isServed: true, 2 * Budget, _due);

        Assert.Equal([(2, false), (1, false), (3, true)], _due.Select(due => (due.Waiter, due.Bytes is not null)));
    }

    [Fact]
    public void A_quick_refusal_does_not_raise_the_limit()
    {
        _queue.OnEnded(_queue.TryAdmit(Bytes, TimeSpan.Zero)!, isServed: false, TimeSpan.Zero, _due);

        Assert.NotNull(_queue.TryAdmit(Bytes, TimeSpan.Zero));
        Assert.Null(_queue.TryAdmit(Bytes, TimeSpan.Zero));
    }
}
