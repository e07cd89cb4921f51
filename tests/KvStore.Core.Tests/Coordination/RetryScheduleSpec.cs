using KvStore.Core.Routing;

namespace KvStore.Core.Tests.Coordination;

/// <summary>Tests the pauses and limits of retries.</summary>
public sealed class RetryScheduleSpec
{
    private static readonly RetrySchedule Schedule = new(MaxAttempts: 3, ImmediateRetries: 1, MaxDoublings: 4);

    [Fact]
    public void Pauses_follow_the_immediate_retries_and_double_up_to_the_limit() => Assert.Equal(
        [0, 10, 20, 40, 80, 160, 160], Enumerable.Range(1, 7).Select(attempts => Schedule.PauseAfter(attempts).Milliseconds));

    [Fact]
    public void Jitter_scales_the_pause() => Assert.Equal(TimeSpan.FromMilliseconds(30), Schedule.PauseAfter(3, factor: 1.5));

    [Theory]
    [InlineData(2, 1, true)]
    [InlineData(3, 1, false)]
    [InlineData(2, 0, false)]
    public void A_retry_needs_an_unused_attempt_and_remaining_time(int attempts, long ticks, bool isAllowed) =>
        Assert.Equal(isAllowed, Schedule.Allows(attempts, TimeSpan.FromTicks(ticks)));
}
