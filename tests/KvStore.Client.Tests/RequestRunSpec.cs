using KvStore.Client.Requests;
using KvStore.Client.Routing;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Client.Tests;

/// <summary>Steps one request through timeouts, refusals and delays.</summary>
public sealed class RequestRunSpec
{
    private static readonly NodeId One = Rings.Node(1), Two = Rings.Node(2), Three = Rings.Node(3);
    private static readonly RequestId Id = new(7, 1);

    private readonly List<RunEffect> _effects = [];

    [Fact]
    public void A_final_reply_ends_the_request()
    {
        var run = Started();

        run.OnReply(Done, One, At(5), _effects);

        Assert.Equal(Done, Finished());
        Assert.Equal(1, run.Attempts);
    }

    [Fact]
    public void Attempts_and_hedges_skip_the_nodes_that_are_out_of_reach_at_that_time()
    {
        var inReach = Three;
        var limits = new RunLimits(At(1000), At(100), MaxAttempts: 4, HedgeAfter: At(10));
        var run = new RequestRun([One, Two, Three], limits, new RetryBudget(0.2), static _ => false, jitter: 0.5)
        {
            IsOutOfReach = node => node != inReach,
        };

        run.Start(TimeSpan.Zero, _effects);
        run.OnDue(At(10), _effects);
        Assert.Equal([Three], Asked());

        inReach = Two;
        run.OnDue(At(100), _effects);
        Assert.Equal([Two], Asked());
    }

    /// <summary>A new client's connections can all be slow to open. The last one must not decide the request.</summary>
    [Fact]
    public void Attempts_that_never_left_for_a_slow_node_do_not_use_up_the_limit()
    {
        var run = Started();
        foreach (var slow in new[] { One, Two, Three })
        {
            run.SetWithdraw(static () => true);
            run.OnSlow(slow, At(10), _effects);
        }
        run.SetWithdraw(static () => true);
        Assert.Equal([Two, Three, One], Asked());

        run.OnDue(At(110), _effects);

        Assert.Equal([Two], Asked());
    }

    [Fact]
    public void After_an_attempt_times_out_the_next_node_is_tried()
    {
        var run = Started();
        Assert.Equal(At(100), run.DueAt);

        run.OnDue(At(100), _effects);

        Assert.Equal([Two], Asked());
        run.OnReply(Done, Two, At(120), _effects);
        Assert.Equal(Done, Finished());
    }

    [Fact]
    public void An_unrepeatable_request_is_sent_again_only_after_a_refusal()
    {
        var limits = new RunLimits(At(1000), At(100), MaxAttempts: 4, null) { IsUnrepeatable = true };
        var run = new RequestRun([One, Two, Three], limits, new RetryBudget(0.2), static _ => false, jitter: 0.5);
        run.Start(TimeSpan.Zero, _effects);
        run.OnDue(At(100), _effects);
        Assert.Equal([One], Asked());

        run.OnReply(BusyAnswer, One, At(200), _effects);
        while (!run.IsFinished) run.OnDue(run.DueAt, _effects);

        Assert.Equal([Two], Asked());
        Assert.True(run.MayBeApplied);
    }

    [Fact]
    public void A_node_gets_most_of_the_request_timeout_and_not_only_the_attempt_timeout()
    {
        var run = Started();

        run.OnDue(At(100), _effects);

        Assert.InRange(Assert.IsType<RunEffect.Send>(Assert.Single(_effects)).Budget, At(800), At(899));
    }

    [Fact]
    public void When_no_attempt_is_left_a_late_reply_still_ends_a_read()
    {
        var run = Started(isRead: true);
        for (var now = 100; now <= 400; now += 100) run.OnDue(At(now), _effects);
        Assert.Equal((false, At(1000)), (run.IsFinished, run.DueAt));

        run.OnReply(GotNothing, One, At(800), _effects);

        Assert.Equal(GotNothing, Finished());
    }

    [Fact]
    public void A_late_refusal_does_not_end_the_attempt_at_another_node()
    {
        var run = Started();
        run.OnDue(At(100), _effects);

        run.OnReply(BusyAnswer, One, At(110), _effects);

        Assert.Equal(At(200), run.DueAt);
    }

    [Fact]
    public void A_refused_request_is_retried_after_a_pause()
    {
        var run = Started();

        run.OnReply(BusyAnswer, One, At(5), _effects);

        Assert.Empty(Asked());
        run.OnDue(run.DueAt, _effects);
        Assert.Equal([Two], Asked());
    }

    [Fact]
    public void A_busy_node_is_asked_again_after_the_others()
    {
        var run = Started();

        foreach (var (busy, next) in new[] { (One, Two), (Two, Three), (Three, One) })
        {
            run.OnReply(BusyAnswer, busy, run.DueAt - At(99), _effects);
            run.OnDue(run.DueAt, _effects);
            Assert.Equal([next], Asked());
        }
    }

    [Fact]
    public void A_request_ends_by_its_deadline_whatever_is_in_flight()
    {
        var run = Started(deadline: 250);
        for (var i = 0; i < 10 && !run.IsFinished; i++) run.OnDue(run.DueAt, _effects);

        Assert.True(run.IsFinished);
        Assert.Single(_effects.OfType<RunEffect.Finish>());
    }

    [Fact]
    public void A_write_that_timed_out_may_be_applied_whatever_comes_after()
    {
        var run = Started();
        run.OnDue(At(100), _effects);

        run.OnReply(RefusedFinally, Two, At(110), _effects);

        Assert.True(run.MayBeApplied);
        Assert.Equal(WriteStatus.Unknown, WriteResults.Of(Finished(), run.MayBeApplied, isRepeatable: true, run.Attempts).Status);
    }

    [Fact]
    public void A_write_that_was_only_refused_is_not_done()
    {
        var run = Started();

        run.OnReply(RefusedFinally, One, At(5), _effects);

        var result = WriteResults.Of(Finished(), run.MayBeApplied, isRepeatable: true, run.Attempts);
        Assert.Equal(WriteStatus.NotDone, result.Status);
        Assert.EndsWith("Nothing was written.", result.Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "The write may have been applied. Writing it again is safe.")]
    [InlineData(false, "The write may have been applied. Read the key to find out.")]
    public void Only_an_idempotent_write_is_reported_as_safe_to_retry(bool isRepeatable, string words) =>
        Assert.EndsWith(
            words, WriteResults.Of(null, mayBeApplied: true, isRepeatable, attempts: 1).Problem, StringComparison.Ordinal);

    [Fact]
    public void A_refusal_after_an_unanswered_attempt_does_not_say_that_nothing_has_changed()
    {
        var refusal = new ReplyVerdict(ClientProtocol.BadRequest.Temporary(Id, "Cut off. Nothing was changed."), false, false);
        Assert.Equal(
            "Cut off. The write may have been applied. Read the key to find out.",
            WriteResults.Of(refusal, mayBeApplied: true, isRepeatable: false, attempts: 2).Problem);
        Assert.Equal(
            "Cut off. The change may have been applied. Read the key to find out.",
            StrongResults.Of(refusal, isRead: false, mayBeApplied: true, attempts: 2).Problem);
    }

    [Fact]
    public void A_write_is_safe_to_retry_unless_it_is_a_put_without_a_context()
    {
        WriteCall Call(byte[]? value, WriteMode mode, CausalToken context) =>
            new(Rings.SomeKey, value is null ? default(ReadOnlyMemory<byte>?) : value, PutOptions.Default, At(1))
            {
                Mode = mode,
                Context = context,
            };
        var context = CausalToken.FromBytes(new byte[] { 1 });
        Assert.False(Call([1], WriteMode.WithContext, CausalToken.None).IsRepeatable);
        Assert.True(Call([1], WriteMode.WithContext, context).IsRepeatable);
        Assert.True(Call([1], WriteMode.Overwrite, CausalToken.None).IsRepeatable);
        Assert.True(Call(null, WriteMode.WithContext, CausalToken.None).IsRepeatable);
    }

    [Fact]
    public void A_compare_and_set_that_timed_out_and_then_found_another_version_may_be_applied()
    {
        var run = Started();
        run.OnDue(At(100), _effects);

        run.OnReply(OtherVersion, Two, At(110), _effects);

        var result = StrongResults.Of(Finished(), isRead: false, run.MayBeApplied, run.Attempts);
        Assert.Equal(StrongStatus.Unknown, result.Status);
        Assert.Equal("The key has version 9, and an earlier attempt got no reply. "
            + "The change may have been applied. Read the key to find out.", result.Problem);
    }

    [Fact]
    public void A_compare_and_set_that_met_another_version_at_once_changed_nothing()
    {
        var run = Started();

        run.OnReply(OtherVersion, One, At(5), _effects);

        var result = StrongResults.Of(Finished(), isRead: false, run.MayBeApplied, run.Attempts);
        Assert.Equal(StrongStatus.Mismatch, result.Status);
        Assert.Equal("The key has version 9. Nothing was changed; decide again.", result.Problem);
    }

    [Fact]
    public void A_slow_read_is_hedged_once_and_the_first_reply_counts()
    {
        var run = Started(hedgeAfter: 20);
        Assert.Equal(At(20), run.DueAt);
        run.OnDue(At(20), _effects);
        Assert.Equal([Two], Asked());
        run.OnDue(At(40), _effects);
        Assert.Empty(Asked());

        run.OnReply(GotNothing, Two, At(45), _effects);

        Assert.Equal(GotNothing, Finished());
        run.OnReply(GotNothing, One, At(50), _effects);
        Assert.Empty(_effects);
    }

    [Fact]
    public void While_another_attempt_is_open_a_refusal_is_waited_out()
    {
        var run = Started(hedgeAfter: 20);
        run.OnDue(At(20), _effects);
        _effects.Clear();

        run.OnReply(BusyAnswer, One, At(25), _effects);

        Assert.Empty(_effects);
        run.OnReply(GotNothing, Two, At(30), _effects);
        Assert.Equal(GotNothing, Finished());
    }

    [Fact]
    public void Without_a_retry_budget_the_first_failure_is_final()
    {
        var budget = new RetryBudget(share: 0);
        while (budget.TrySpend(TimeSpan.Zero))
        {
        }
        var run = Started(budget: budget);

        run.OnReply(BusyAnswer, One, TimeSpan.Zero, _effects);

        Assert.Equal(BusyAnswer, Finished());
    }

    [Fact]
    public void A_reply_from_another_node_counts_for_the_node_that_was_contacted()
    {
        var run = Started();

        run.OnReply(BusyAnswer, Three, At(5), _effects);

        Assert.InRange(run.DueAt, At(6), At(50));
        run.OnDue(run.DueAt, _effects);
        Assert.Equal([Two], Asked());
    }

    [Fact]
    public void Whatever_happens_a_request_finishes_once_and_never_exceeds_its_attempts()
    {
        for (var seed = 1; seed <= 2000; seed++)
        {
            var random = new Random(seed);
            var effects = new List<RunEffect>();
            var limits = new RunLimits(At(500), At(100), MaxAttempts: 4, random.Next(2) == 0 ? At(20) : null);
            var run = new RequestRun([One, Two, Three], limits, new RetryBudget(1), static _ => false, random.NextDouble());
            run.Start(TimeSpan.Zero, effects);
            var now = TimeSpan.Zero;
            for (var step = 0; step < 100; step++)
            {
                now += TimeSpan.FromMilliseconds(random.Next(30));
                if (random.Next(4) == 0)
                    run.OnReply(random.Next(3) == 0 ? Done : BusyAnswer, Rings.Node(1 + random.Next(3)), now, effects);
                if (now >= run.DueAt) run.OnDue(now, effects);
            }

            Assert.True(run.IsFinished, $"seed {seed}");
            Assert.True(effects.OfType<RunEffect.Finish>().Count() == 1, $"seed {seed} finished more than once");
            Assert.True(effects.OfType<RunEffect.Send>().Count() <= 4, $"seed {seed} asked too often");
            Assert.IsType<RunEffect.Finish>(effects[^1]);
        }
    }

    [Fact]
    public void An_outcome_that_no_node_can_determine_is_final()
    {
        var unknown = Of(new ClientProtocol.StrongKeyDone(Id, new StrongOutcome.Unknown(StrongFailure.TooManyChangesSince)));
        Assert.True(unknown is { IsFinal: true, MayBeApplied: true }, "another node would make the change once more");
        Assert.False(Of(new ClientProtocol.StrongKeyDone(Id, new StrongOutcome.Unknown(StrongFailure.NoMajority))).IsFinal);
    }

    private static ReplyVerdict Done { get; } = Of(
        new ClientProtocol.PutDone(Id, RequestResult.Done, PutReason.None, Refusal.None, default, null));

    private static ReplyVerdict RefusedFinally { get; } =
        Of(new ClientProtocol.PutDone(Id, RequestResult.NotDone, PutReason.Refused, Refusal.TooLarge, default, null));

    private static ReplyVerdict BusyAnswer { get; } = Of(new ClientProtocol.Busy(Id));

    private static ReplyVerdict OtherVersion { get; } =
        Of(new ClientProtocol.StrongKeyDone(Id, new StrongOutcome.Mismatch(new VersionedData(null, 9))));

    private static ReplyVerdict GotNothing { get; } = Of(
        new ClientProtocol.GetDone(Id, GetResult.Done, SiblingSet.Empty, default));

    private static ReplyVerdict Of(IWireMessage message) => ReplyVerdict.Of(message)!;

    private static TimeSpan At(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private RequestRun Started(int deadline = 1000, int? hedgeAfter = null, RetryBudget? budget = null, bool isRead = false)
    {
        var limits = new RunLimits(At(deadline), At(100), MaxAttempts: 4, hedgeAfter is { } after ? At(after) : null)
        {
            IsRead = isRead || hedgeAfter is not null,
        };
        var run = new RequestRun([One, Two, Three], limits, budget ?? new RetryBudget(0.2), static _ => false, jitter: 0.5);
        run.Start(TimeSpan.Zero, _effects);
        Assert.Equal([One], Asked());
        return run;
    }

    private List<NodeId> Asked()
    {
        var asked = _effects.OfType<RunEffect.Send>().Select(send => send.Node).ToList();
        _effects.Clear();
        return asked;
    }

    private ReplyVerdict? Finished()
    {
        var last = Assert.Single(_effects.OfType<RunEffect.Finish>()).Last;
        _effects.Clear();
        return last;
    }
}
