using KvStore.Core.Identity;
using KvStore.Core.Registers;

namespace KvStore.Core.Tests.Registers;

/// <summary>
/// A node of a <see cref="RegisterWorld"/> that can be the key's leader. Its clock is off by <paramref name="skew"/>. A crash
/// loses its pending requests and the ballots that it was promised.
/// </summary>
internal sealed class LeaderNode(RegisterWorld world, NodeId self, long skew)
{
    private RegisterLeader? _leader;
    private BallotSource _ballots = new(self, 100);
    private TimeSpan _now;
    private uint _starts = 100;
    private long _asked;
    private bool _isTicking;

    public NodeId Self => self;

    public void Die()
    {
        _leader = null;
        _asked++;
        _ballots = new BallotSource(self, ++_starts);
    }

    /// <summary>Runs a client's function. The client receives the result unless this node crashes first.</summary>
    public void Run(RequestId id, IRegisterFunction function, bool isRepeat, ulong? settled, Action<RegisterResult> onResult)
    {
        _leader ??= new RegisterLeader(_ballots, new RegisterOptions());
        var request = new RegisterRequest(id, function, _now + TimeSpan.FromSeconds(5))
        {
            IsRepeat = isRepeat,
            Settled = settled,
            Tag = onResult,
        };
        Do((leader, effects) => leader.Add(request, world.ListAt(self), Moment(), effects));
    }

    private LeaderTime Moment() => new(_now, world.Time + skew, (ulong)world.Random.NextInt64());

    private void Do(Action<RegisterLeader, List<RegisterLeaderEffect>> step)
    {
        var (leader, effects) = (_leader!, new List<RegisterLeaderEffect>());
        step(leader, effects);
        foreach (var effect in effects)
            Carry(effect);
        if (leader.IsIdle || _isTicking)
            return;
        _isTicking = true;
        world.MuchLater(OnTick);
    }

    private void OnTick()
    {
        _isTicking = false;
        _now += TimeSpan.FromMilliseconds(world.Random.Next(1_000));
        if (_leader is not null)
            Do((leader, effects) => leader.OnTick(Moment(), effects));
    }

    private void Carry(RegisterLeaderEffect effect)
    {
        switch (effect)
        {
            case RegisterLeaderEffect.Prepare prepare:
                Ask(prepare.To,
                    (acceptor, stored) => (acceptor.OnPrepare(prepare.Ballot.Epoch, prepare.Ballot, stored, out var next), next),
                    prepare.IsRepeat);
                break;
            case RegisterLeaderEffect.Accept accept:
                // An acceptor of an earlier release ignores the ballot that it is asked to promise.
                Ask(accept.To,
                    (acceptor, stored) => (
                        acceptor.OnAccept(
                            accept.Ballot.Epoch, accept.Ballot, accept.Value, stored, out var next,
                            world.Random.Next(8) == 0 ? Ballot.None : accept.Next),
                        next),
                    accept.IsRepeat);
                break;
            case RegisterLeaderEffect.Read read:
                var epoch = world.ListAt(self).Epoch;
                Ask(read.To, (acceptor, stored) => (acceptor.OnRead(epoch, read.Known, stored), stored), read.IsContinuation);
                break;
            case RegisterLeaderEffect.RefreshRing:
                world.Later(() =>
                {
                    world.Learn(self);
                    if (_leader is not null)
                        Do((leader, effects) => leader.OnPreferenceList(world.ListAt(self), isEmptied: false, Moment(), effects));
                });
                break;
            case RegisterLeaderEffect.Reply reply:
                var tell = (Action<RegisterResult>)reply.Request.Tag!;
                world.Later(() => tell(reply.Result));
                break;
        }
    }

    private void Ask(
        IEnumerable<NodeId> voters,
        Func<
            RegisterReplica, AcceptorState<RegisterValue>,
            (AcceptorReply<RegisterValue>? Reply, AcceptorState<RegisterValue> Next)> question,
        bool isContinuation = false)
    {
        var asked = isContinuation ? _asked : ++_asked;
        foreach (var voter in voters)
        {
            world.Ask(voter, question, answer =>
            {
                if (asked != _asked || _leader is null)
                    return;
                Do((leader, effects) =>
                {
                    if (answer.Reply is { } reply)
                        leader.OnReply(voter, reply, Moment(), effects);
                    else if (answer.IsBusy)
                        leader.OnRefused(voter, Moment(), effects);
                    else
                        leader.OnStaleRing(voter, world.FenceAt(voter), effects);
                });
            });
        }
    }
}
