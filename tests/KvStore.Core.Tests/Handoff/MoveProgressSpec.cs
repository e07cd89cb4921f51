using KvStore.Core.Handoff;

namespace KvStore.Core.Tests.Handoff;

public sealed class MoveProgressSpec
{
    private const int Partitions = 100;

    private readonly MoveProgress _progress = new();

    [Fact]
    public void There_is_no_estimate_before_anything_has_moved()
    {
        Assert.Equal(default, Sample(second: 100, filled: 0));
        Assert.Equal(default, Sample(second: 160, filled: 0, partly: 0.001));
    }

    [Fact]
    public void Partitions_without_images_give_a_time_and_no_bytes()
    {
        Sample(second: 100, filled: 0);
        Assert.Equal(new MoveEstimate(0, 0, 0, 0, RemainingSeconds: 30), Sample(second: 110, filled: 25));
        Assert.Equal(0, Sample(second: 150, filled: Partitions).RemainingSeconds);
    }

    [Fact]
    public void Running_images_give_a_time_before_the_first_partition_is_filled()
    {
        Sample(second: 0, filled: 0);
        Assert.Equal(490, Sample(second: 10, filled: 0, partly: 2).RemainingSeconds);
    }

    [Fact]
    public void An_image_still_counts_between_its_end_and_that_of_its_fill()
    {
        Sample(second: 0, filled: 0);
        Sample(second: 10, filled: 0, partly: 10);
        Assert.Equal(99, Sample(second: 11, filled: 0).RemainingSeconds);
    }

    [Fact]
    public void A_node_that_starts_during_a_change_counts_only_what_it_has_seen()
    {
        Sample(second: 0, filled: 50);
        Assert.Equal(40, Sample(second: 10, filled: 60).RemainingSeconds);
    }

    [Fact]
    public void The_rate_is_recent_and_the_bytes_are_those_of_the_whole_change()
    {
        Sample(second: 0, filled: 0, bytes: 5000);
        Assert.Equal(new MoveEstimate(1000, 2000, 100, 200, 90), Sample(second: 10, filled: 10, bytes: 6000));
        Assert.Equal(new MoveEstimate(1000, 2000, 0, 0, 360), Sample(second: 40, filled: 10, bytes: 6000));
    }

    [Fact]
    public void A_stalled_change_has_no_remaining_time_until_it_advances()
    {
        Sample(second: 0, filled: 0);
        Sample(second: 10, filled: 10);
        Assert.Null(Sample(second: 41, filled: 10).RemainingSeconds);
        Assert.Equal(200, Sample(second: 50, filled: 20).RemainingSeconds);
    }

    [Theory]
    [InlineData(true, 60)]
    [InlineData(false, 0)]
    public void The_next_change_or_a_reversal_begins_anew(bool rests, int filledAtFirst)
    {
        Sample(second: 0, filled: 0);
        Sample(second: 10, filled: 50, bytes: 9000);
        if (rests) _progress.OnRest();

        Assert.Equal(default, Sample(second: 20, filledAtFirst, bytes: 9000));
        Assert.Equal(
            new MoveEstimate(100, 200, 10, 20, 90 - filledAtFirst), Sample(second: 30, filledAtFirst + 10, bytes: 9100));
    }

    private MoveEstimate Sample(int second, int filled, double partly = 0, long bytes = 0) => _progress.OnSample(
        new MoveSample(TimeSpan.FromSeconds(second), filled, Partitions - filled)
        {
            PartlyFilled = partly,
            BytesReceived = bytes,
            BytesSent = 2 * bytes,
        });
}
