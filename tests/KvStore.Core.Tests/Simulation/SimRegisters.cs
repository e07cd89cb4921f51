using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Registers;
using Reply = KvStore.Core.Registers.AcceptorReply<KvStore.Core.Registers.RegisterValue>;
using State = KvStore.Core.Registers.AcceptorState<KvStore.Core.Registers.RegisterValue>;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// A node's part in the strong key: its acceptor, which stores its state before it replies, its leader, which runs the clients'
/// commands, and the rewrite during a move.
/// </summary>
internal sealed class SimRegisters
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TickEvery = TimeSpan.FromMilliseconds(50);

    private readonly SimNode _node;
    private readonly RegisterReplica _acceptor;
    private readonly BallotSource _ballots;
    private readonly RegisterLeader _leader;
    private long _latestMessage;
    private bool _isTicking;
    private bool _isReaffirming;

    public SimRegisters(SimNode node, RingEpoch fence)
    {
        (_node, _acceptor, _ballots) = (node, new RegisterReplica(fence), new BallotSource(node.Id, node.Disk.Starts));
        _leader = new RegisterLeader(_ballots, new RegisterOptions());
    }

    private delegate (Reply? Reply, State Next) AcceptorCall(RegisterReplica acceptor, State stored);

    public void OnFence(RingEpoch epoch) => _acceptor.OnFence(epoch);

    /// <summary>Runs a command with this node as the leader.</summary>
    public void Propose(RegisterCommand command, RequestId id, Action<RegisterOutcome> reply, bool isRepeat)
    {
        var request = new RegisterRequest(id, command, _node.World.Now + Budget) { IsRepeat = isRepeat, Tag = reply };
        Lead(effects => _leader.Add(request, _node.List, Time(), effects));
    }

    /// <summary>Writes the local state, if any, back to a majority of the old primaries and of the new ones.</summary>
    public void Reaffirm(Action done)
    {
        if (_node.Disk.Register == State.Empty)
        {
            done();
            return;
        }

        if (_isReaffirming)
            return;
        _isReaffirming = true;
        var rewrite = new RegisterRewrite(_node.List, _node.World.Now + Budget, _ballots, new RegisterOptions());
        Rewrite(rewrite, effects => rewrite.Start(_node.World.Now, effects), done);
    }

    private static AcceptorCall Prepare(Ballot ballot) =>
        (acceptor, stored) => (acceptor.OnPrepare(ballot.Epoch, ballot, stored, out var next), next);

    private static AcceptorCall Accept(Ballot ballot, RegisterValue value, Ballot following = default) =>
        (acceptor, stored) => (acceptor.OnAccept(ballot.Epoch, ballot, value, stored, out var next, following), next);

    private ulong NextRandom() => (ulong)_node.World.Random.NextInt64();

    private LeaderTime Time() => new(_node.World.Now, (long)_node.World.Now.TotalMilliseconds, NextRandom());

    /// <summary>Handles a proposer's message. Replies with null if its epoch is stale.</summary>
    private void OnMessage(RingEpoch epoch, AcceptorCall call, Action<Reply?> answer)
    {
        _node.CatchUp(epoch);
        var (reply, next) = call(_acceptor, _node.Disk.Register);
        _node.World.Trace(_node.Id, () => $"register in {epoch}: {reply}");
        _node.Disk.SaveRegister(next);
        _node.Later(_node.World.Milliseconds(1, 10), () =>
        {
            _node.SyncNow();
            answer(reply);
        });
    }

    private void Ask(NodeId to, RingEpoch epoch, AcceptorCall call, Action<Reply?> onReply) =>
        _node.Ask(to, (there, answer) => there.Registers.OnMessage(epoch, call, answer), onReply);

    private void Lead(Action<List<RegisterLeaderEffect>> step)
    {
        var effects = new List<RegisterLeaderEffect>();
        step(effects);
        effects.ForEach(Perform);
        if (_leader.IsIdle || _isTicking)
            return;
        _isTicking = true;
        _node.Later(TickEvery, () =>
        {
            _isTicking = false;
            Lead(then => _leader.OnTick(Time(), then));
        });
    }

    private void Perform(RegisterLeaderEffect effect)
    {
        switch (effect)
        {
            case RegisterLeaderEffect.Prepare prepare:
                AskAll(prepare.To, Prepare(prepare.Ballot), prepare.IsRepeat);
                break;
            case RegisterLeaderEffect.Accept accept:
                AskAll(accept.To, Accept(accept.Ballot, accept.Value, accept.Next), accept.IsRepeat);
                break;
            case RegisterLeaderEffect.Read read:
                var epoch = _leader.List.Epoch;
                AskAll(read.To, (acceptor, stored) => (acceptor.OnRead(epoch, read.Known, stored), stored), read.IsContinuation);
                break;
            case RegisterLeaderEffect.RefreshRing:
                _node.Later(TimeSpan.FromMilliseconds(1), () =>
                {
                    _node.LearnRing();
                    Lead(then => _leader.OnPreferenceList(_node.List, isEmptied: false, Time(), then));
                });
                break;
            case RegisterLeaderEffect.Reply reply:
                ((Action<RegisterOutcome>)reply.Request.Tag!)(reply.Result.ToOutcome());
                break;
        }
    }

    /// <summary>Sends the leader's message. Only replies to its latest message are delivered.</summary>
    private void AskAll(IEnumerable<NodeId> voters, AcceptorCall call, bool isRepeat)
    {
        var message = isRepeat ? _latestMessage : ++_latestMessage;
        foreach (var voter in voters)
        {
            Ask(voter, _leader.List.Epoch, call, reply =>
            {
                if (message != _latestMessage)
                    return;
                if (reply is null)
                    Lead(then => _leader.OnStaleRing(voter, _node.World.Ring.Current.Epoch, then));
                else
                    Lead(then => _leader.OnReply(voter, reply, Time(), then));
            });
        }
    }

    private void Rewrite(RegisterRewrite rewrite, Action<List<RegisterRewriteEffect>> step, Action done)
    {
        var effects = new List<RegisterRewriteEffect>();
        step(effects);
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case RegisterRewriteEffect.SendPrepare prepare:
                    Ask(prepare.To, prepare.Ballot.Epoch, Prepare(prepare.Ballot), reply => OnReply(prepare.To, reply));
                    break;
                case RegisterRewriteEffect.SendAccept accept:
                    Ask(accept.To, accept.Ballot.Epoch, Accept(accept.Ballot, accept.Value), reply => OnReply(accept.To, reply));
                    break;
                case RegisterRewriteEffect.StartTimer timer:
                    _node.Later(timer.Delay, () => Rewrite(rewrite, then => rewrite.OnTimer(timer.Number, then), done));
                    break;
                case RegisterRewriteEffect.RefreshRing:
                    _node.LearnRing();
                    Rewrite(rewrite, then => rewrite.OnPreferenceList(_node.List, then), done);
                    break;
                case RegisterRewriteEffect.Reply ended:
                    _isReaffirming = false;
                    if (ended.Result == RequestResult.Done)
                        done();
                    break;
            }
        }

        void OnReply(NodeId from, Reply? reply)
        {
            if (reply is null)
                Rewrite(rewrite, then => rewrite.OnStaleRing(from, _node.World.Ring.Current.Epoch, then), done);
            else
                Rewrite(rewrite, then => rewrite.OnReply(from, reply, NextRandom(), then), done);
        }
    }
}
