using KvStore.Core.Announcements;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Announcements;

public sealed class WaitLinesSpec
{
    private static readonly WaitTarget Jobs = new(new BucketKey(BucketName.Default, Key.Of("jobs")), "list", WaitKind.Pop);
    private static readonly NodeId Other = new(1, 2);

    private readonly WaitQueues _queues = new();
    private readonly WaitLines _lines;

    public WaitLinesSpec() => _lines = new WaitLines(_queues);

    [Fact]
    public void A_command_is_woken_when_the_earlier_ones_have_left_although_its_clock_is_behind()
    {
        var first = Remote(5000);
        var second = Remote(6000);
        var waiter = Denied();
        _lines.OnPlace(first with { IsAdded = false });
        Assert.Empty(_queues.Woken);
        _lines.OnPlace(second with { IsAdded = false });
        Assert.Same(waiter, Assert.Single(_queues.Woken));
        Assert.True(_lines.RequestTurn(waiter, 0));
    }

    [Fact]
    public void A_node_that_leaves_an_element_is_passed_over_with_all_its_commands()
    {
        _ = Remote(1);
        _ = Remote(2);
        var waiter = Denied();
        for (var tick = 0; tick <= WaitLines.PatienceTicks; tick++)
        {
            WaitQueues.OnNothingFound(waiter);
            _lines.OnTick();
            Assert.True(WaitQueues.BeginLook(waiter));
            Assert.False(_lines.RequestTurn(waiter, 0));
            Assert.Equal(tick < WaitLines.PatienceTicks ? WaitTurn.Later : WaitTurn.Now, _lines.OnLength(waiter, 0, 1));
        }
    }

    [Fact]
    public void A_backlog_admits_only_the_commands_for_which_it_has_elements()
    {
        Remote(1, demand: WaitLines.Backlog - 1);
        Waiter[] waiters = [Denied(), Denied()];
        Array.ForEach(waiters, _lines.Join);
        Assert.Equal(WaitTurn.Later, _lines.OnLength(Denied(), 0, WaitLines.Backlog));
        Assert.Same(waiters[0], Assert.Single(_queues.Woken));

        Assert.Equal(WaitTurn.Now, _lines.OnLength(Denied(), 0, WaitLines.Backlog + 2));
        Assert.Equal(WaitTurn.Soon, _lines.OnLength(Denied(), 0, WaitLines.Backlog + 2));
    }

    [Fact]
    public void Elements_that_were_taken_during_a_read_are_not_counted()
    {
        var first = Remote(1, demand: 50);
        _ = Remote(2, demand: 50);
        var waiter = Denied();
        _lines.OnPlace(first with { IsAdded = false });
        Assert.Equal(WaitTurn.Soon, _lines.OnLength(waiter, 0, 100));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_places_of_a_silent_or_unreachable_node_end(bool isReachable)
    {
        var announcer = new Announcer(new NodeId(1, 1), new InterestFilter());
        var added = Remote(7, demand: 3);
        announcer.OnRegistration(new Registration(Other, 1, 1, [new InterestChange(added.Place.ToInterest(), true)], default));
        announcer.OnView(new AnnouncerView([Other], _ => isReachable, _ => false));
        for (var tick = 0; isReachable && tick < Announcer.SessionTicksWithPlaces; tick++) announcer.OnTick();
        Assert.Equal([added, added with { IsAdded = false }], announcer.PlaceChanges);
    }

    private PlaceChange Remote(long ticket, int demand = 1)
    {
        var change = new PlaceChange(Other, new WaitPlace(WaitPlace.LineOf(Jobs), ticket, demand), IsAdded: true);
        _lines.OnPlace(change);
        return change;
    }

    private Waiter Denied()
    {
        var waiter = new Waiter([Jobs]);
        _lines.OnArrival(waiter, now: 0);
        Assert.True(_queues.TryAdd(waiter));
        Assert.False(_lines.RequestTurn(waiter, 0));
        return waiter;
    }
}
