using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Decisions;

/// <summary>Tests which decisions the replies of the members allow a log to forget.</summary>
public sealed class DecisionReviewSpec
{
    private static readonly Ring Three = Rings.Of(3).Next(level: ClusterVersion.V6);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly Dictionary<PartitionId, LedgerSweep> _firstInAbsence = [];

    [Fact]
    public void A_review_needs_every_reachable_member_of_a_settled_ring()
    {
        var ring = Rings.Of(2);
        var sweeps = new Dictionary<PartitionId, LedgerSweep> { [new(1)] = new(50, 99, Minute), [new(2)] = new(90, 99, Minute) };
        Assert.Null(RingPlanner.Plan(ring, [new RingChange.Remove(Rings.Node(2))], null, out var plan));
        Assert.Null(DecisionReview.Begin(plan!.Next, _ => true, sweeps, _firstInAbsence));

        var review = DecisionReview.Begin(ring, _ => true, sweeps, _firstInAbsence)!;
        Assert.Empty(review.OnReply(Rings.Node(1), 70, Minute));
        Assert.Empty(review.OnReply(Rings.Node(1), 70, Minute));
        Assert.Equal(
            [new ForgetDecisions(50), new ForgetDecisions(70)],
            review.OnReply(Rings.Node(2), long.MaxValue, Minute).Select(forget => forget.Request));
    }

    [Fact]
    public void There_is_no_review_without_a_majority_of_each_partition()
    {
        Assert.Null(DecisionReview.Begin(Three, node => node == Rings.Node(1), [], _firstInAbsence));
        Assert.Null(DecisionReview.Begin(Rings.Of(2).Next(level: ClusterVersion.V6), IsPresent, [], _firstInAbsence));
    }

    [Fact]
    public void The_decisions_that_were_stored_soon_after_the_last_contact_with_an_absent_member_are_kept()
    {
        Assert.Empty(Review(minute: 101, lastContact: 100));
        Assert.Empty(Review(minute: 102, lastContact: 100));
        Assert.Empty(Review(minute: 110, lastContact: 100));
        Assert.Equal([new ForgetDecisions(180, From: 112)], Review(minute: 200, lastContact: 100));
        Assert.Equal([new ForgetDecisions(280, From: 112)], Review(minute: 300, lastContact: 100));

        Assert.Empty(Review(minute: 400, lastContact: 350));
        Assert.Equal([new ForgetDecisions(480, From: 410)], Review(minute: 500, lastContact: 350));
    }

    [Fact]
    public void A_silence_begins_again_if_the_link_was_open_between_two_observations()
    {
        var silences = new LinkSilences();
        Assert.Equal(TimeSpan.Zero, silences.Observe(Rings.Node(2), isOpen: false, changes: 2, 10 * Minute));
        Assert.Equal(5 * Minute, silences.Observe(Rings.Node(2), isOpen: false, changes: 2, 15 * Minute));
        Assert.Equal(TimeSpan.Zero, silences.Observe(Rings.Node(2), isOpen: false, changes: 4, 20 * Minute));
        Assert.Equal(TimeSpan.Zero, silences.Observe(Rings.Node(2), isOpen: true, changes: 5, 25 * Minute));
        Assert.Equal(TimeSpan.Zero, silences.Observe(Rings.Node(2), isOpen: true, changes: 5, 30 * Minute));
    }

    private static bool IsPresent(NodeId node) => node != Rings.Node(2);

    /// <summary>Reviews a sweep whose times count minutes. Only one of the two members has had the last contact.</summary>
    private IEnumerable<ForgetDecisions> Review(int minute, int lastContact)
    {
        var sweep = new LedgerSweep(ClosedBefore: minute - 20, StoredBefore: minute + 10, minute * Minute);
        var review = DecisionReview.Begin(Three, IsPresent, [new(default, sweep)], _firstInAbsence)!;
        Assert.Empty(review.OnReply(Rings.Node(1), long.MaxValue, lastContact * Minute));
        return review.OnReply(Rings.Node(3), long.MaxValue, TimeSpan.Zero).Select(forget => forget.Request);
    }
}
