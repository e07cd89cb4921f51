using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Clocks;

/// <summary>Node A compares its clock with the others'. All offsets are from the true time.</summary>
public sealed class ClusterTimeSpec
{
    private const long Hour = 3_600_000;
    private const long Boot = 1_900_000_000_000;

    /// <summary>The tolerance for rounding and for the drift in these tests.</summary>
    private const long Precision = 5;

    private ClusterTime _time = ClusterTime.Alone;
    private long _now = 100_000;
    private long _own;

    private long Wall => Boot + _now + _own;

    /// <summary>The difference between the time that A uses and the true time.</summary>
    private long Error => _time.Correct(Wall, _now) - Boot - _now;

    [Theory]
    [InlineData(2 * Hour)]
    [InlineData(-2 * Hour)]
    public void A_clock_that_jumps_is_corrected_at_once_and_used_again_when_it_is_right(long jump)
    {
        Hear((B, 0), (C, 0));
        _own = jump;
        Assert.InRange(Error, -Precision, Precision);
        Compare();
        Assert.Equal((ClockState.Corrected, 3), (_time.State, _time.Clocks));
        Assert.InRange(_time.Offset, jump - Precision, jump + Precision);

        _own = 0;
        Assert.Equal(0, Error);
        Compare();
        Assert.Equal((ClockState.Ok, 0), (_time.State, _time.Offset));
    }

    [Fact]
    public void A_right_clock_is_not_moved_unless_more_than_half_of_all_clocks_disagree_with_it()
    {
        Hear((B, Hour), (C, 0));
        Assert.Equal((ClockState.Ok, 0), (_time.State, Error));
        Hear((C, -Hour));
        Assert.Equal((ClockState.Ok, 0), (_time.State, Error));
        Hear((C, Hour), (D, 0));
        Assert.Equal((ClockState.Ok, 0), (_time.State, Error));
        Hear((E, 2 * Hour));
        Assert.InRange(Error, Hour - Precision, Hour + Precision);
    }

    [Fact]
    public void Two_clocks_that_differ_are_reported_and_neither_is_moved()
    {
        Hear((B, Hour));
        Assert.Equal((ClockState.Disputed, 0), (_time.State, Error));
        Hear((C, 0));
        Compare(unreachable: C);
        Assert.Equal((ClockState.Disputed, 0), (_time.State, Error));
    }

    [Fact]
    public void With_fewer_than_three_clocks_the_last_correction_stays_until_the_clock_is_right()
    {
        _own = Hour;
        Hear((B, 0), (C, 0));
        Compare(unreachable: C);
        Assert.Equal(ClockState.Corrected, _time.State);
        Compare(B, C);
        _now += Hour;
        _own = -Hour;
        Assert.InRange(Error, -Precision, Precision);

        _own = 0;
        Compare(B, C);
        Assert.Equal((ClockState.Ok, 0), (_time.State, Error));
    }

    [Fact]
    public void When_all_reachable_clocks_are_set_the_node_follows_them()
    {
        Hear((B, 0), (C, 0));
        _own = Hour;
        Compare(unreachable: C);
        _time = _time.With(B, new ClockStamp(Boot + _now + Hour, SentAt: 0, Echo: _now), _now);
        Compare(unreachable: C);
        Assert.Equal((ClockState.Ok, Hour), (_time.State, Error));
    }

    [Fact]
    public void Answers_that_waited_for_a_paused_node_do_not_make_its_clock_look_fast()
    {
        var late = new ClockStamp(Wall, SentAt: 0, Echo: _now);
        _now += 30_000;
        _time = _time.With(B, late, _now).With(C, late, _now);
        Compare();
        Assert.Equal((ClockState.Ok, 0), (_time.State, Error));
    }

    [Fact]
    public void A_slow_answer_does_not_blur_a_precise_reading()
    {
        _own = Hour;
        Hear((B, 0), (C, 0));
        _time = _time.With(B, new ClockStamp(Boot + _now, SentAt: 0, Echo: _now - 20_000), _now);
        Compare();
        Assert.InRange(Error, -Precision, Precision);
    }

    [Fact]
    public void A_correction_does_not_flap_around_the_tolerance()
    {
        Hear((B, 0), (C, 0));
        var states = new long[] { 900, 1100, 900, 400, 900 }.Select(offset =>
        {
            _own = offset;
            Compare();
            return _time.State;
        });
        Assert.Equal([ClockState.Ok, ClockState.Corrected, ClockState.Corrected, ClockState.Ok, ClockState.Ok], states.ToList());
    }

    [Fact]
    public void A_node_that_has_left_or_sends_no_stamps_has_no_vote()
    {
        Hear((B, Hour), (C, Hour));
        _time = _time.With(B, stamp: null, _now).Compare(node => node != C, AllReachable, Wall, _now);
        Assert.Equal(1, _time.Clocks);
        Assert.False(_time.With(B, new ClockStamp(Wall, SentAt: 0, Echo: _now + 1), _now).Knows(B));
    }

    [Theory]
    [InlineData(0, 0, 0, 0)]
    [InlineData(Hour, 0, 0, 0)]
    [InlineData(0, -Hour, 0, 0)]
    [InlineData(0, Hour, Hour, 0)]
    [InlineData(Hour, 0, -Hour, 0)]
    [InlineData(-Hour, 0, 0, -Hour)]
    public void Values_expire_by_the_time_that_this_node_and_a_majority_have_reached(long own, long b, long c, long expected)
    {
        _own = own;
        Hear((B, b), (C, c), (D, 5 * Hour), (E, 5 * Hour));
        Assert.InRange(Majority(A, B, C).ExpiryTime(Wall) - Boot - _now, expected, expected + (own > expected ? Precision : 0));
    }

    [Theory]
    [InlineData(-Hour, 0, 0)]
    [InlineData(0, Hour, 0)]
    [InlineData(0, 0, -Hour)]
    public void One_wrong_clock_does_not_change_the_time_of_a_request_record(long own, long b, long c)
    {
        _own = own;
        Hear((B, b), (C, c));
        Assert.InRange(Majority(A, B, C).RecordTime(Wall) - Boot - _now, 0, Precision);
    }

    [Fact]
    public void Of_two_clocks_the_slower_decides_and_a_fallback_needs_a_majority_of_others()
    {
        Hear((B, -Hour), (C, 0), (D, -2 * Hour));
        Assert.InRange(Majority(A, B).ExpiryTime(Wall) - Wall, -Hour, -Hour + Precision);
        Assert.InRange(Majority(B, C, D).ExpiryTime(Wall) - Wall, -Hour, -Hour + Precision);
    }

    [Fact]
    public void A_clock_that_jumps_on_an_isolated_node_expires_no_value()
    {
        Hear((B, 0), (C, 0));
        Compare(B, C);
        _own = Hour;
        Assert.InRange(Majority(A, B, C).ExpiryTime(Wall) - Boot - _now, 0, Precision);
    }

    [Fact]
    public void After_a_start_the_majority_is_unknown_unless_no_other_clock_can_be_expected()
    {
        Assert.True(Majority(A, B, C).IsUnknown);
        Assert.Equal(Wall, _time.MajorityOf([A, B, C], A, Without(B, C), _now).ExpiryTime(Wall));
        Assert.Equal(Wall, Majority(A).ExpiryTime(Wall));
    }

    private MajorityTime Majority(params NodeId[] primaries) => _time.MajorityOf([.. primaries], A, AllReachable, _now);

    private void Hear(params (NodeId Peer, long Offset)[] clocks)
    {
        foreach (var (peer, offset) in clocks)
            _time = _time.With(peer, new ClockStamp(Boot + _now + offset, SentAt: 0, Echo: _now), _now);
        Compare();
    }

    private void Compare(params NodeId[] unreachable) => _time = _time.Compare(AllReachable, Without(unreachable), Wall, _now);
}
