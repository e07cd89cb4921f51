using KvStore.Simulator.Redis.Ordering;

namespace KvStore.Simulator.Tests.Ordering;

public sealed class SerialSearchSpec
{
    private readonly WrittenHistory _history = new();

    private bool HasOrder => SerialSearch.Check(_history.Calls) is null;

    [Theory]
    [InlineData(1, 1, true)]
    [InlineData(2, 2, true)]
    [InlineData(2, 1, true)]
    [InlineData(1, 2, false)]
    public void Crossed_pipelines_cannot_both_win_with_their_first_write(int x, int y, bool isPossible)
    {
        _history.Add(0, "SET x 1", "+OK").Add(0, "SET y 1", "+OK");
        _history.Add(1, "SET y 2", "+OK").Add(1, "SET x 2", "+OK");
        _history.Later().Add(2, "MGET x y", $"*2 $1 {x} $1 {y}");

        Assert.Equal(isPossible, HasOrder);
    }

    [Theory]
    [InlineData("EXISTS x y", 0, true)]
    [InlineData("TOUCH x y", 2, true)]
    [InlineData("EXISTS x y", 1, false)]
    [InlineData("UNLINK x y", 1, false)]
    public void A_count_sees_all_keys_of_a_write_or_none(string command, int count, bool isPossible)
    {
        _history.Add(0, "MSET x 1 y 1", "+OK").Add(1, command, $":{count}");

        Assert.Equal(isPossible, HasOrder);
    }

    [Fact]
    public void A_later_call_follows_an_earlier_reply()
    {
        _history.Add(0, "INCR x", ":2").Later().Add(1, "INCR x", ":1");

        Assert.False(HasOrder);
    }

    [Fact]
    public void A_refused_call_has_no_effect()
    {
        _history.Add(0, "INCR x", "-BUSY").Add(0, "INCR x; INCR x", "*2 :1 :2");

        Assert.True(HasOrder);
    }
}
