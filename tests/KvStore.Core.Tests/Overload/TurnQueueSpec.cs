using KvStore.Core.Overload;

namespace KvStore.Core.Tests.Overload;

public sealed class TurnQueueSpec
{
    private const int Limit = 128, Round = 8 * Limit;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);

    private readonly TurnQueue<int> _queue = new();
    private readonly List<(int Waiter, int Slots)> _turns = [];

    [Theory]
    [InlineData(4, 64)]
    [InlineData(10_000, 1)]
    public void Turns_fill_the_room_in_order_and_shrink_as_the_queue_grows(int waiters, int slots)
    {
        for (var i = 0; i < waiters; i++) _queue.Add(i, 1, int.MaxValue, Deadline);
        _queue.Serve(load: 0, Limit, Round, default, _turns);
        Assert.Equal(Enumerable.Range(0, Limit / slots).Select(i => (i, slots)), _turns);
    }

    [Fact]
    public void Single_requests_overtake_only_as_far_as_the_queue_moves()
    {
        _queue.Add(0, 1, 10, Deadline);
        Assert.Equal(TurnQueue<int>.MaxTurn, Overtaking());
        _queue.Serve(Limit - 1, Limit, Round, default, _turns);
        Assert.Equal(10, Overtaking());

        int Overtaking() => Enumerable.Range(0, 1000).Count(_ => _queue.TryOvertake());
    }

    [Fact]
    public void No_turn_follows_a_deadline_even_if_there_is_room_by_then()
    {
        _queue.Add(0, 1, 1, Deadline);
        _queue.Add(1, 1, 1, Deadline / 5);
        _queue.Expire(Deadline / 5, _turns);
        _queue.Serve(load: 0, Limit, Round, Deadline, _turns);
        Assert.Equal([(1, 0), (0, 0)], _turns);
    }
}
