using Akka.Dispatch;
using KvStore.Server.Timing;

namespace KvStore.Listeners.Tests.Timing;

public sealed class ScheduledItemSpec
{
    [Theory]
    [InlineData(200, new[] { 400, 600, 800 })]
    [InlineData(1_000, new[] { 1_200, 2_200, 3_200 })]
    [InlineData(150, new[] { 200, 350, 500 })]
    [InlineData(7, new[] { 37, 44, 51 })]
    public void A_repeating_item_aligns_with_the_others_and_never_fires_early(int interval, int[] expected)
    {
        var nothing = new ActionRunnable(() => { });
        var next = new ScheduledItem(nothing, TimeSpan.FromMilliseconds(interval), Cancelable: null)
        {
            Due = TimeSpan.FromMilliseconds(30),
        };
        foreach (var due in expected)
        {
            next = next.After(next.Due)!;
            Assert.Equal(TimeSpan.FromMilliseconds(due), next.Due);
        }
    }

    [Fact]
    public void A_one_time_item_does_not_fire_again() =>
        Assert.Null(new ScheduledItem(new ActionRunnable(() => { }), Interval: null, Cancelable: null) { Due = TimeSpan.Zero }
            .After(TimeSpan.Zero));
}
