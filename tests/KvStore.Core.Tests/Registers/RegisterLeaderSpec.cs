using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Registers;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Registers;

/// <summary>Tests one leader with three acceptors, which reply immediately or as the test directs.</summary>
public sealed class RegisterLeaderSpec
{
    private readonly Dictionary<NodeId, AcceptorState<RegisterValue>> _acceptors = new[] { A, B, C }
        .ToDictionary(node => node, _ => AcceptorState<RegisterValue>.Empty);

    private readonly List<RegisterLeaderEffect> _asked = [];
    private readonly RegisterLeader _leader;
    private readonly HashSet<NodeId> _slow = [];
    private readonly HashSet<NodeId> _away = [];
    private TimeSpan _now;
    private long _wall = 1_000;
    private MajorityTime _majority;
    private ulong _requests;

    public RegisterLeaderSpec() =>
        _leader = new RegisterLeader(new BallotSource(A, start: 1), new RegisterOptions()) { IsSlow = _slow.Contains };

    [Fact]
    public void All_waiting_commands_run_in_one_round_and_each_gets_its_own_reply()
    {
        var effects = Begin(Add());
        for (var i = 0; i < 5; i++) Assert.Empty(Begin(Add()));
        Assert.Equal([1L, 2, 3, 4, 5, 6], Answers(effects));
        Assert.Equal(["Prepare", "Accept"], Asked());
    }

    [Fact]
    public void With_a_stable_leader_a_change_takes_one_round_trip()
    {
        Answers(Begin(Add()));
        _asked.Clear();
        Assert.Equal([2L], Answers(Begin(Add())));
        Assert.Equal([3L], Answers(Begin(Add())));
        Assert.Equal(["Accept", "Accept"], Asked());
        Assert.Equal(4,
            _asked.OfType<RegisterLeaderEffect.Accept>().SelectMany(accept => new[] { accept.Ballot, accept.Next })
                .Append(_acceptors[A].Accepted).Distinct().Count()
            + 1);
    }

    [Theory]
    [InlineData(8, true)]
    [InlineData(8 << 20, false)]
    public void A_round_that_takes_two_seconds_is_repeated_unless_its_value_is_large(int bytes, bool isRepeated)
    {
        var effects = new List<RegisterLeaderEffect>();
        Answers(Begin(Add()));
        _leader.Add(
            new RegisterRequest(new RequestId(9, 1), new RegisterCommand.Put(new byte[bytes]), TimeSpan.MaxValue), _leader.List,
            At(), effects);
        _now += TimeSpan.FromSeconds(2);
        _leader.OnTick(At(), effects);
        Assert.Equal(isRepeated ? 2 : 1, effects.OfType<RegisterLeaderEffect.Accept>().Count());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Replies_count_however_late_they_arrive(bool isRead, bool isOneDown)
    {
        if (isOneDown) _away.Add(C);
        var effects = Begin(isRead ? Get() : Add());
        for (var phase = 0; phase < (isRead ? 1 : 2); phase++)
        {
            var first = Assert.Single(effects);
            if (isOneDown) _leader.OnRefused(C, At(), effects);
            for (var i = 0; i < 4; i++) Tick();
            effects = Deliver(first);
        }

        Assert.Equal([isRead ? 0L : 1L], Answers(effects));
    }

    [Fact]
    public void A_lost_message_is_repeated_after_one_round_timeout()
    {
        Begin(Add());
        Assert.Equal([1L], Answers(Tick()));
    }

    [Fact]
    public void One_rejection_ends_an_overdue_round_and_the_silence_after_it_is_not_called_contention()
    {
        var ballot = Assert.IsType<RegisterLeaderEffect.Prepare>(Assert.Single(Begin(Add()))).Ballot;
        var rival = ballot with { Round = 9, Node = B };
        _leader.OnReply(A, new AcceptorReply<RegisterValue>.Rejected(ballot, rival), At(), []);
        Assert.True(Assert.IsType<RegisterLeaderEffect.Prepare>(Assert.Single(Tick())).Ballot > rival);

        Tick();
        _now += TimeSpan.FromSeconds(5);
        Assert.Equal(RegisterResult.NotDone(RegisterFailure.NoMajority), Ticked());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rejected_round_does_not_wait_for_a_slow_acceptor(bool isSlowBeforeRejection)
    {
        var ballot = Assert.IsType<RegisterLeaderEffect.Prepare>(Assert.Single(Begin(Add()))).Ballot;
        var rival = ballot with { Round = 9, Node = C };
        var effects = new List<RegisterLeaderEffect>();
        if (isSlowBeforeRejection) _slow.Add(C);

        _leader.OnReply(B, new AcceptorReply<RegisterValue>.Rejected(ballot, rival), At(), effects);
        if (!isSlowBeforeRejection)
        {
            Assert.Empty(effects);
            _slow.Add(C);
            _leader.OnTick(At(), effects);
        }

        Assert.True(Assert.IsType<RegisterLeaderEffect.Prepare>(Assert.Single(effects)).Ballot > rival);
    }

    [Fact]
    public void A_rejection_by_a_slow_acceptor_does_not_end_the_round()
    {
        var ballot = Assert.IsType<RegisterLeaderEffect.Prepare>(Assert.Single(Begin(Add()))).Ballot;
        var effects = new List<RegisterLeaderEffect>();
        _slow.Add(C);

        _leader.OnReply(C, new AcceptorReply<RegisterValue>.Rejected(ballot, ballot with { Round = 9, Node = C }), At(), effects);

        Assert.Empty(effects);
    }

    [Theory]
    [InlineData(false, RegisterFailure.NoMajority)]
    [InlineData(true, RegisterFailure.Contention)]
    internal void Only_a_higher_ballot_is_called_contention(bool isRejected, RegisterFailure expected)
    {
        var ballot = Assert.IsType<RegisterLeaderEffect.Prepare>(Assert.Single(Begin(Add()))).Ballot;
        var rejected = new AcceptorReply<RegisterValue>.Rejected(ballot, ballot with { Node = B });
        foreach (var node in new[] { A, B })
        {
            if (isRejected) _leader.OnReply(node, rejected, At(), []);
            else _leader.OnRefused(node, At(), []);
        }

        _now += TimeSpan.FromSeconds(6);
        Assert.Equal(RegisterResult.NotDone(expected), Ticked());
    }

    [Fact]
    public void In_another_epoch_or_after_another_leader_a_leader_prepares_again()
    {
        Answers(Begin(Add()));
        _asked.Clear();
        Assert.Equal([2L], Answers(Begin(Add(), epoch: 2)));
        Assert.Equal(["Prepare", "Accept"], Asked());

        foreach (var acceptor in _acceptors.Keys.ToList())
        {
            _acceptors[acceptor].OnPrepare(new Ballot(new RingEpoch(1, 2), 100, B, 1), out var next);
            _acceptors[acceptor] = next;
        }

        _asked.Clear();
        Assert.Equal([3L], Answers(Begin(Add(), epoch: 2)));
        Assert.Equal(["Accept", "Prepare", "Accept"], Asked());
    }

    [Fact]
    public void A_read_returns_the_value_that_a_majority_reports_and_writes_nothing()
    {
        Answers(Begin(Add()));
        var before = _acceptors.Values.ToList();
        _asked.Clear();
        Assert.Equal([1L, 1L], Answers([.. Begin(Get()), .. Begin(Get())]));
        Assert.All(_asked, effect => Assert.Equal(2, Assert.IsType<RegisterLeaderEffect.Read>(effect).To.Length));
        Assert.Equal(before, _acceptors.Values);
    }

    [Fact]
    public void Where_acceptors_disagree_a_read_has_one_value_chosen_first()
    {
        var lost = new RegisterValue(new byte[] { 0, 0, 0, 0, 0, 0, 0, 9 }, 1, []);
        _acceptors[C].OnAccept(new Ballot(new RingEpoch(1, 1), 7, B, 1), lost, out var next);
        _acceptors[C] = next;
        _away.Add(A);
        Assert.Equal([9L], Answers(Begin(Get())));
        Assert.Equal(["Read", "Read", "Prepare", "Accept"], Asked());
        Assert.Equal(9, _acceptors[B].Value!.Data!.Value.Span[^1]);
    }

    [Fact]
    public void No_read_reports_a_value_as_gone_before_its_delete_is_written()
    {
        Answers(Begin(new TestFunction(CallKindOf.Set, 5, Lives: 50)));
        Assert.Equal([5L], Answers(Begin(Get())));
        _wall += 50;
        _asked.Clear();
        Assert.Equal([0L], Answers(Begin(Get())));
        Assert.Contains("Accept", Asked());
        Assert.All(_acceptors.Values, acceptor => Assert.Equal((null, 2ul), (acceptor.Value!.Data, acceptor.Value.Version)));
    }

    [Fact]
    public void Without_a_reachable_majority_a_request_fails_at_once_and_sends_nothing()
    {
        var leader = new RegisterLeader(new BallotSource(A, start: 1), new RegisterOptions()) { IsReachable = node => node == A };
        var effects = new List<RegisterLeaderEffect>();
        leader.Add(Request(Add()), Settled(), At(), effects);
        var reply = Assert.IsType<RegisterLeaderEffect.Reply>(Assert.Single(effects));
        Assert.Equal(RegisterResult.NotDone(RegisterFailure.NoMajority), reply.Result);
    }

    [Fact]
    public void At_its_deadline_a_change_is_not_done_if_no_accept_was_sent_and_unknown_otherwise()
    {
        Begin(Add());
        _now += TimeSpan.FromSeconds(6);
        Assert.Equal(RegisterResult.NotDone(RegisterFailure.NoMajority), Ticked());

        var effects = Begin(Add());
        Deliver((RegisterLeaderEffect.Prepare)effects[^1]);
        _now += TimeSpan.FromSeconds(6);
        Assert.Equal(RequestResult.Unknown, Ticked().Status);

        // One acceptor may have the value. The next round finds it and increments from there.
        Assert.Equal([1L], Answers(Begin(Add())));
    }

    [Fact]
    public void When_a_bucket_is_emptied_proposed_changes_are_unknown_and_queued_ones_continue()
    {
        Deliver((RegisterLeaderEffect.Prepare)Begin(Add())[^1]);
        Begin(Get());
        var effects = new List<RegisterLeaderEffect>();
        _leader.OnPreferenceList(Settled(epoch: 2), isEmptied: true, At(), effects);
        Assert.Equal(
            RegisterResult.Unknown(RegisterFailure.TooManyChangesSince),
            Assert.Single(effects.OfType<RegisterLeaderEffect.Reply>()).Result);
        Assert.Equal([0L], Answers([.. effects.Where(effect => effect is not RegisterLeaderEffect.Reply)]));
    }

    [Fact]
    public void A_value_expires_only_when_a_majority_has_reached_its_time()
    {
        Answers(Begin(new TestFunction(CallKindOf.Set, 7, Lives: 100)));
        (_wall, _majority) = (5_000, new MajorityTime { Reached = 1_099 });
        Assert.Equal([7L], Answers(Begin(Get())));
        _majority = _majority.After(1);
        Assert.Equal([0L], Answers(Begin(Get())));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(2, false)]
    public void A_request_that_meets_an_expired_value_waits_for_the_other_clocks(ulong epoch, bool isRead)
    {
        Answers(Begin(new TestFunction(CallKindOf.Set, 7, Lives: 100)));
        (_wall, _majority) = (5_000, MajorityTime.Unknown);
        Assert.Empty(Answers(Begin(isRead ? Get() : Add(), epoch)));

        (_now, _majority) = (_now + TimeSpan.FromSeconds(1), new MajorityTime { Reached = 1_000 });
        var effects = new List<RegisterLeaderEffect>();
        _leader.OnTick(At(), effects);
        Assert.Equal([isRead ? 7L : 8L], Answers(effects));
    }

    private static TestFunction Add() => new(CallKindOf.Add, 1);

    private static TestFunction Get() => new(CallKindOf.Get);

    private LeaderTime At() => new(_now, _wall, Random: 1, _majority);

    private RegisterRequest Request(TestFunction function) =>
        new(new RequestId(1, ++_requests), function, _now + TimeSpan.FromSeconds(5)) { Settled = _requests - 1 };

    private List<RegisterLeaderEffect> Begin(TestFunction function, ulong epoch = 1)
    {
        var effects = new List<RegisterLeaderEffect>();
        _leader.Add(Request(function), Settled(epoch), At(), effects);
        return effects;
    }

    private IEnumerable<string> Asked() => _asked.Select(effect => effect.GetType().Name);

    /// <summary>One round timeout passes.</summary>
    private List<RegisterLeaderEffect> Tick()
    {
        var effects = new List<RegisterLeaderEffect>();
        _now += new RegisterOptions().RoundTimeout;
        _leader.OnTick(At(), effects);
        return effects;
    }

    private RegisterResult Ticked()
    {
        var effects = new List<RegisterLeaderEffect>();
        _leader.OnTick(At(), effects);
        return Assert.Single(effects.OfType<RegisterLeaderEffect.Reply>()).Result;
    }

    /// <summary>Delivers all effects and their consequences until no request is pending. Returns the replies in order.</summary>
    private List<long> Answers(IEnumerable<RegisterLeaderEffect> effects)
    {
        var (answers, open) = (new List<long>(), new Queue<RegisterLeaderEffect>(effects));
        while (open.TryDequeue(out var effect))
        {
            if (effect is RegisterLeaderEffect.Reply { Result.Answer: (long value, bool) })
                answers.Add(value);
            else foreach (var then in Deliver(effect)) open.Enqueue(then);
        }

        return answers;
    }

    private List<RegisterLeaderEffect> Deliver(RegisterLeaderEffect effect)
    {
        _asked.Add(effect);
        var then = new List<RegisterLeaderEffect>();
        foreach (var node in effect is RegisterLeaderEffect.Read asked ? [.. asked.To] : _acceptors.Keys.ToList())
        {
            if (_away.Contains(node))
            {
                _leader.OnRefused(node, At(), then);
                continue;
            }

            var next = _acceptors[node];
            var reply = effect switch
            {
                RegisterLeaderEffect.Prepare prepare => next.OnPrepare(prepare.Ballot, out next),
                RegisterLeaderEffect.Accept accept => next.OnAccept(accept.Ballot, accept.Value, out next, accept.Next),
                RegisterLeaderEffect.Read read => next.OnRead(read.Known),
                _ => throw new InvalidOperationException($"{effect} asks nobody"),
            };
            _acceptors[node] = next;
            _leader.OnReply(node, reply, At(), then);
        }

        return then;
    }
}
