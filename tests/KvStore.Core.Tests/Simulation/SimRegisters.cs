using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Registers;
using KvStore.Core.StrongCalls;
using Reply = KvStore.Core.Paxos.AcceptorReply<KvStore.Core.StrongCalls.RegisterValue>;
using State = KvStore.Core.Paxos.AcceptorState<KvStore.Core.StrongCalls.RegisterValue>;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// A node's part in the register that an earlier release left: its acceptor, which stores its state before it replies, and the
/// rewrite during a move.
/// </summary>
internal sealed class SimRegisters
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);
    private static readonly RegisterValue Outdated = new(new byte[1], 1, []), Chosen = new(new byte[2], 2, []);

    private readonly SimNode _node;
    private readonly RegisterReplica _acceptor;
    private readonly BallotSource _ballots;
    private bool _isMovingRegisters;

    public SimRegisters(SimNode node, RingEpoch fence)
    {
        (_node, _acceptor, _ballots) = (node, new RegisterReplica(fence), new BallotSource(node.Id, node.Disk.Starts));
    }

    private delegate (Reply? Reply, State Next) AcceptorCall(RegisterReplica acceptor, State stored);

    /// <summary>Stores the chosen value on a bare majority of the primaries, and an outdated one on the rest.</summary>
    public static void Store(SimWorld world)
    {
        var primaries = world.Ring.List.Primaries;
        foreach (var (place, primary) in primaries.Index())
        {
            var value = place <= primaries.Length / 2 ? Chosen : Outdated;
            var (ballot, node) = (new Ballot(RingEpoch.First, value.Version, primaries[0], 0), world.Node(primary));
            node.Disk.SaveRegister(new State(ballot, ballot, value));
            node.SyncNow();
        }
    }

    /// <summary>The migration reads any majority of the primaries, so each majority must have the chosen value.</summary>
    public static void Check(SimWorld world)
    {
        var list = world.Ring.List;
        if (list.Primaries.Count(primary => world.Node(primary).Disk.Register.Value != Chosen) > list.Primaries.Length / 2)
            world.History.Violations.Add($"A majority of the primaries of {list.Epoch} lacks the register's value");
    }

    public void OnFence(RingEpoch epoch) => _acceptor.OnFence(epoch);

    /// <summary>Writes the local state, if any, back to a majority of the old primaries and of the new ones.</summary>
    public void MoveRegisters(Action done)
    {
        if (_node.Disk.Register == State.Empty)
        {
            done();
            return;
        }

        if (_isMovingRegisters)
            return;
        _isMovingRegisters = true;
        var rewrite = new RegisterRewrite(_node.List, _node.World.Now + Budget, _ballots, new RegisterOptions());
        Rewrite(rewrite, effects => rewrite.Start(_node.World.Now, effects), done);
    }

    private static AcceptorCall Prepare(Ballot ballot) =>
        (acceptor, stored) => (acceptor.OnPrepare(ballot.Epoch, ballot, stored, out var next), next);

    private static AcceptorCall Accept(Ballot ballot, RegisterValue value) =>
        (acceptor, stored) => (acceptor.OnAccept(ballot.Epoch, ballot, value, stored, out var next), next);

    private ulong NextRandom() => (ulong)_node.World.Random.NextInt64();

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
                    _isMovingRegisters = false;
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
