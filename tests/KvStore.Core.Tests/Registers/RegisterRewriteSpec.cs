using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Registers;
using KvStore.Core.StrongCalls;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Registers;

/// <summary>Tests the rewrite of a value that at first only acceptor A holds.</summary>
public sealed class RegisterRewriteSpec
{
    private static readonly RegisterValue Value = new(new byte[] { 7 }, 3, []) { ExpiresAt = 1 };

    private readonly Dictionary<NodeId, AcceptorState<RegisterValue>> _acceptors = new[] { A, B, C }
        .ToDictionary(node => node, _ => AcceptorState<RegisterValue>.Empty);

    /// <summary>A shared source, so that a later round has a higher ballot.</summary>
    private readonly BallotSource _ballots = new(A, start: 1);

    public RegisterRewriteSpec()
    {
        var ballot = _ballots.Next(Settled().Epoch, Ballot.None);
        _acceptors[A] = new AcceptorState<RegisterValue>(ballot, ballot, Value);
    }

    [Fact]
    public void The_value_is_written_back_unchanged_unless_a_majority_already_holds_it()
    {
        var rewrite = Rewrite();
        Assert.Equal(RequestResult.Done, Finish(rewrite, Started(rewrite)));
        Assert.All(_acceptors.Values, acceptor => Assert.Same(Value, acceptor.Value));

        rewrite = Rewrite();
        Assert.Equal(new RegisterRewriteEffect.Reply(RequestResult.Done), Assert.Single(Prepared(rewrite, Started(rewrite))));
    }

    [Fact]
    public void With_no_majority_in_reach_it_is_answered_at_once_and_nobody_is_asked()
    {
        var effects = Started(Rewrite(reachable: node => node == A));
        Assert.Equal(RequestResult.NotDone, ResultOf(effects));
        Assert.Empty(effects.OfType<RegisterRewriteEffect.SendPrepare>());
        Assert.Empty(Started(Rewrite(reachable: node => node != C)).OfType<RegisterRewriteEffect.Reply>());
    }

    [Fact]
    public void At_its_deadline_it_is_not_done()
    {
        var rewrite = Rewrite();
        var effects = Prepared(rewrite, Started(rewrite));
        rewrite.OnTimer(0, effects);
        Assert.Equal(RequestResult.NotDone, ResultOf(effects));
    }

    [Fact]
    public void What_a_ballot_of_a_newer_ring_rejects_goes_on_with_that_ring()
    {
        var newer = Settled(epoch: 2);
        _acceptors[A] = _acceptors[A] with { Promised = _ballots.Next(newer.Epoch, Ballot.None) };
        var rewrite = Rewrite();
        Assert.Equal(
            new RegisterRewriteEffect.RefreshRing(A, newer.Epoch), Assert.Single(Prepared(rewrite, Started(rewrite), A)));

        var effects = new List<RegisterRewriteEffect>();
        rewrite.OnPreferenceList(newer, effects);
        Assert.Equal(RequestResult.Done, Finish(rewrite, effects));
    }

    [Fact]
    public void Busy_acceptors_are_asked_again_after_a_short_pause_in_a_new_round()
    {
        var rewrite = Rewrite();
        Started(rewrite);
        var effects = new List<RegisterRewriteEffect>();
        rewrite.OnBusy(A, random: 0, effects);
        Assert.Empty(effects);
        rewrite.OnBusy(B, random: 0, effects);
        var pause = Assert.IsType<RegisterRewriteEffect.StartTimer>(Assert.Single(effects));
        Assert.True(pause.Delay < new RegisterOptions().RoundTimeout);
        rewrite.OnBusy(C, random: 0, effects);
        Assert.Single(effects);

        effects.Clear();
        rewrite.OnTimer(pause.Number, effects);
        Assert.Equal(RequestResult.Done, Finish(rewrite, effects));
    }

    [Fact]
    public void Replies_count_however_late_they_arrive()
    {
        var rewrite = Rewrite();
        var prepares = Started(rewrite);
        var repeated = new List<RegisterRewriteEffect>();
        rewrite.OnTimer(1, repeated);
        var accepts = Prepared(rewrite, prepares);
        Assert.Equal(3, accepts.OfType<RegisterRewriteEffect.SendAccept>().Count());
        // The acceptors reject the second copy of the prepare, which does not end the round.
        Assert.Empty(Prepared(rewrite, repeated));
        rewrite.OnTimer(1, []);

        var effects = new List<RegisterRewriteEffect>();
        foreach (var accept in accepts.OfType<RegisterRewriteEffect.SendAccept>())
            rewrite.OnReply(accept.To, Accept(accept), random: 0, effects);
        Assert.Equal(RequestResult.Done, ResultOf(effects));
    }

    [Fact]
    public void The_pause_after_slow_rounds_lost_to_a_rival_grows_beyond_the_usual_maximum()
    {
        var rewrite = Rewrite();
        var (effects, pauses) = (Started(rewrite), new List<TimeSpan>());
        for (var round = 1; round <= 3; round++)
        {
            var ballot = effects.OfType<RegisterRewriteEffect.SendPrepare>().Last().Ballot;
            var rejected = new AcceptorReply<RegisterValue>.Rejected(ballot, ballot with { Node = B });
            rewrite.OnReply(A, rejected, (ulong)TimeSpan.FromMilliseconds(1900).Ticks, effects);
            rewrite.OnTimer(round, effects);
            pauses.Add(Assert.IsType<RegisterRewriteEffect.StartTimer>(effects[^1]).Delay);
            rewrite.OnTimer(round, effects);
        }

        Assert.InRange(pauses[0], TimeSpan.Zero, new RegisterOptions().BackoffMin);
        Assert.True(pauses[2] > new RegisterOptions().BackoffMax);
    }

    private RegisterRewrite Rewrite(Func<NodeId, bool>? reachable = null) =>
        new(Settled(), TimeSpan.FromSeconds(5), _ballots, new RegisterOptions()) { IsUnsuspected = reachable ?? (_ => true) };

    private static RequestResult ResultOf(List<RegisterRewriteEffect> effects) =>
        Assert.Single(effects.OfType<RegisterRewriteEffect.Reply>()).Result;

    private static List<RegisterRewriteEffect> Started(RegisterRewrite rewrite)
    {
        var effects = new List<RegisterRewriteEffect>();
        rewrite.Start(TimeSpan.Zero, effects);
        return effects;
    }

    /// <summary>
    /// Delivers the first phase to the given acceptors, or to all. Returns the requests of the second phase, or the reply.
    /// </summary>
    private List<RegisterRewriteEffect> Prepared(
        RegisterRewrite rewrite, List<RegisterRewriteEffect> effects, params NodeId[] only)
    {
        var then = new List<RegisterRewriteEffect>();
        foreach (var prepare in effects.OfType<RegisterRewriteEffect.SendPrepare>()
            .Where(prepare => only is [] || only.Contains(prepare.To)))
        {
            var reply = _acceptors[prepare.To].OnPrepare(prepare.Ballot, out var next);
            _acceptors[prepare.To] = next;
            rewrite.OnReply(prepare.To, reply, random: 0, then);
        }
        return then;
    }

    /// <summary>Runs both phases with all acceptors.</summary>
    private RequestResult Finish(RegisterRewrite rewrite, List<RegisterRewriteEffect> effects)
    {
        var then = Prepared(rewrite, effects);
        foreach (var accept in then.OfType<RegisterRewriteEffect.SendAccept>().ToList())
            rewrite.OnReply(accept.To, Accept(accept), random: 0, then);
        return ResultOf(then);
    }

    private AcceptorReply<RegisterValue> Accept(RegisterRewriteEffect effect)
    {
        var accept = (RegisterRewriteEffect.SendAccept)effect;
        var reply = _acceptors[accept.To].OnAccept(accept.Ballot, accept.Value, out var next);
        _acceptors[accept.To] = next;
        return reply;
    }
}
