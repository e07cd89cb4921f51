using KvStore.Core.Overload;

namespace KvStore.Core.Tests.Overload;

public sealed class CommandMeterSpec
{
    private readonly CommandMeter _meter = new(threads: 1);

    [Theory]
    [InlineData(0.1, 500, 100)]
    [InlineData(40, 3, 1)]
    public void Of_a_burst_only_a_bounded_amount_of_work_runs_and_the_rest_follows_by_its_cost(double cost, int run, int room)
    {
        var count = 0;
        for (; count < 500 && _meter.TryBegin(TimeSpan.Zero, count * Ms(cost)); count++)
            _meter.End(count * Ms(cost), (count + 1) * Ms(cost));
        Assert.Equal((run, room), (count, _meter.Room()));
    }

    [Fact]
    public void One_long_command_stops_no_other_but_long_ones_do_not_pile_up()
    {
        foreach (var now in (int[])[0, 500, 520]) Assert.Equal(now < 520, _meter.TryBegin(_meter.Spent(Ms(now)), Ms(now)));
        _meter.End(Ms(0), Ms(600));
        Assert.Equal(0, _meter.Room());
        Assert.True(_meter.TryBegin(_meter.Spent(Ms(600)), Ms(600)));
        Assert.False(_meter.TryBegin(_meter.Spent(Ms(600)), Ms(600)));
    }

    private static TimeSpan Ms(double count) => TimeSpan.FromMilliseconds(count);
}
