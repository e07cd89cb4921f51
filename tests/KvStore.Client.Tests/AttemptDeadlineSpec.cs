using KvStore.Client.Requests;
using KvStore.Client.Routing;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Node.Clients;
using KvStore.Wire;

namespace KvStore.Client.Tests;

/// <summary>Steps a request through slow nodes, in a cluster that enforces the deadlines of attempts.</summary>
public sealed class AttemptDeadlineSpec
{
    private static readonly NodeId One = Rings.Node(1), Two = Rings.Node(2), Three = Rings.Node(3);
    private static readonly RequestId Id = new(7, 1);
    private static readonly ReplyVerdict Done = Written(RequestResult.Done);
    private static readonly ReplyVerdict Expired = ReplyVerdict.Of(new ClientConnectionProtocol.Expired(Id, default))!;
    private static readonly ReplyVerdict Forgotten =
        ReplyVerdict.Of(new ClientProtocol.CommandDone(Id, RequestResult.Unknown, CommandFailure.Forgotten, default))!;

    private readonly List<RunEffect> _effects = [];
    private readonly HashSet<NodeId> _slow = [];

    private IEnumerable<NodeId> Asked => _effects.OfType<RunEffect.Send>().Select(send => send.Node);

    [Fact]
    public void An_attempt_of_a_write_is_valid_until_the_next_is_sent_and_the_last_until_the_deadline()
    {
        var run = Started();

        for (var now = 100; now <= 300; now += 100) run.OnDue(At(now), _effects);

        Assert.Equal([At(100), At(200), At(300), At(1000)], _effects.Cast<RunEffect.Send>().Select(send => send.StartBy));
    }

    [Fact]
    public void A_write_that_was_sent_to_a_slow_node_waits_for_the_end_of_its_attempt()
    {
        var run = Started();
        run.SetWithdraw(static () => false);

        OnSlow(run, One, 30);
        Assert.Equal([One], Asked);
        run.OnDue(At(100), _effects);

        Assert.Equal([One, Two], Asked);
    }

    [Fact]
    public void A_write_that_has_not_left_the_client_goes_to_the_next_node_at_once()
    {
        var run = Started();
        run.SetWithdraw(static () => true);

        OnSlow(run, One, 30);

        Assert.Equal([One, Two], Asked);
        Assert.False(run.MayBeApplied);
    }

    [Fact]
    public void A_read_at_a_slow_node_is_sent_to_the_next_at_once_and_stays_valid_at_both()
    {
        var run = Started(isRead: true);

        OnSlow(run, One, 30);

        Assert.Equal([One, Two], Asked);
        Assert.All(_effects.Cast<RunEffect.Send>(), send => Assert.Equal(At(1000), send.StartBy));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_late_success_is_reported_only_when_the_next_attempt_can_no_longer_start(bool isNextAnswered)
    {
        var run = Started();
        run.OnDue(At(100), _effects);

        run.OnReply(Done, One, At(110), _effects);
        Assert.False(run.IsFinished);
        if (isNextAnswered) run.OnReply(Expired, Two, At(120), _effects);
        else run.OnDue(At(200), _effects);

        Assert.Equal(new RunEffect.Finish(Done), _effects[^1]);
        Assert.Equal([One, Two], Asked);
    }

    [Fact]
    public void A_write_that_a_node_may_have_forwarded_is_repeated_only_after_its_deadline()
    {
        var run = Started();

        run.OnReply(Written(RequestResult.Unknown), One, At(5), _effects);

        Assert.Equal(At(100), run.DueAt);
        run.OnDue(At(100), _effects);
        Assert.Equal([One, Two], Asked);
    }

    [Fact]
    public void An_expired_attempt_was_not_applied_and_is_retried()
    {
        var run = Started();

        run.OnReply(Expired, One, At(5), _effects);
        run.OnDue(run.DueAt, _effects);

        Assert.Equal([One, Two], Asked);
        Assert.False(run.MayBeApplied);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_late_refusal_settles_a_command_only_if_its_repeat_cannot_have_run(bool isLookup, bool mayBeApplied)
    {
        var run = Started(repeatsAreLookups: isLookup);
        run.OnDue(At(100), _effects);

        run.OnReply(Forgotten, Two, At(101), _effects);
        Assert.True(run.MayBeApplied);
        run.OnReply(Expired, One, At(102), _effects);

        Assert.Equal(mayBeApplied, run.MayBeApplied);
    }

    [Fact]
    public void A_command_stays_unknown_if_the_node_that_could_run_it_has_no_record_of_it()
    {
        var run = Started(repeatsAreLookups: true);
        run.OnDue(At(100), _effects);

        run.OnReply(Forgotten, One, At(101), _effects);
        run.OnReply(Expired, Two, At(102), _effects);

        Assert.True(run.MayBeApplied);
    }

    [Fact]
    public void A_command_stays_unknown_if_a_repeat_was_interrupted()
    {
        var run = Started(repeatsAreLookups: true);
        var interrupted = new ClientProtocol.CommandDone(Id, RequestResult.Unknown, CommandFailure.TooFewPrimaries, default);
        run.OnDue(At(100), _effects);

        run.OnReply(ReplyVerdict.Of(interrupted)!, Two, At(101), _effects);
        run.OnReply(Expired, One, At(102), _effects);

        Assert.True(run.MayBeApplied);
    }

    [Fact]
    public void A_slow_node_is_not_tried_a_second_time()
    {
        var run = Started();
        OnSlow(run, One, 30);

        for (var now = 100; now <= 300; now += 100) run.OnDue(At(now), _effects);

        Assert.Equal([One, Two, Three, Two], Asked);
    }

    [Fact]
    public void Whatever_happens_nothing_follows_an_attempt_that_can_still_start()
    {
        for (var seed = 1; seed <= 2000; seed++)
        {
            var random = new Random(seed);
            var run = Started();
            var now = TimeSpan.Zero;
            var unanswered = new List<RunEffect.Send>();
            while (true)
            {
                foreach (var effect in _effects)
                {
                    Assert.True(unanswered.TrueForAll(earlier => earlier.StartBy <= now), $"seed {seed}");
                    if (effect is RunEffect.Send send) unanswered.Add(send);
                }
                _effects.Clear();
                if (run.IsFinished) break;
                now += At(random.Next(60));
                if (now >= run.DueAt) run.OnDue(now, _effects);
                else if (unanswered.Count > 0 && random.Next(4) == 0)
                {
                    var answered = unanswered[random.Next(unanswered.Count)];
                    unanswered.Remove(answered);
                    run.OnReply(random.Next(2) == 0 ? Done : Expired, answered.Node, now, _effects);
                }
            }
        }
    }

    [Fact]
    public void The_node_passes_the_remaining_time_on_with_every_kind_of_request()
    {
        var key = Rings.SomeKey;
        var budget = At(900);
        IWireMessage[] reads =
            [new ClientProtocol.Get(Id, key, budget), new ClientProtocol.ListKeys(Id, key.Bucket, default, 1, budget)];
        ClientProtocol.ILeaderRequest[] changes =
        [
            new ClientProtocol.Put(Id, key, null, budget), new ClientProtocol.RunCommand(Id, key, default, budget),
            new ClientProtocol.StrongKeyRequest(Id, key, new StrongOperation.Get(), budget),
        ];

        Assert.All(reads, request => Assert.Equal(At(70), Applied(request, startBy: 100).Budget));
        Assert.All(reads, request => Assert.Equal(budget, Applied(request, startBy: 5000).Budget));
        Assert.All(changes, request => Assert.Equal(budget, Applied(request, startBy: 100).Budget));
        Assert.All(changes, request => Assert.Equal(At(100), request.StartBy));

        static ClientProtocol.IClientRequest Applied(IWireMessage request, int startBy) =>
            (ClientProtocol.IClientRequest)ClientDeadline.Apply(request, At(startBy), now: At(30));
    }

    private static ReplyVerdict Written(RequestResult result) =>
        ReplyVerdict.Of(new ClientProtocol.PutDone(Id, result, PutReason.None, Refusal.None, default, null))!;

    private static TimeSpan At(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private void OnSlow(RequestRun run, NodeId node, int now)
    {
        _slow.Add(node);
        run.OnSlow(node, At(now), _effects);
    }

    private RequestRun Started(bool isRead = false, bool repeatsAreLookups = false)
    {
        var limits = new RunLimits(At(1000), At(100), MaxAttempts: 4, HedgeAfter: null)
        {
            IsRead = isRead, RepeatsAreLookups = repeatsAreLookups,
        };
        var run = new RequestRun([One, Two, Three], limits, new RetryBudget(0.2), _slow.Contains, jitter: 0.5);
        run.Start(TimeSpan.Zero, _effects);
        return run;
    }
}
