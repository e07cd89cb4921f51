using KvStore.Core.Deletes;
using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Simulation;

/// <summary>Closes ended incarnations as a node's replica does, and answers the questions of the other nodes.</summary>
internal sealed class SimClosing(SimNode node)
{
    private readonly IncarnationClosing _closing = new(node.Id, new PartitionId(0), longestRead: TimeSpan.FromSeconds(5));

    public void OnPass()
    {
        var pass = new ReapPass(node.Time.WallMilliseconds);
        foreach (var state in node.World.Keys.Select(node.Disk.Durable).Where(state => state.IsDeadAt(pass.DueBy)))
            pass.NoteUncovered(state, node.Replica!.Seen);
        Run(effects => _closing.OnPass(node.Ring, pass.Uncovered, node.World.Now, effects));
    }

    private static void Answer(SimNode member, CloseQuestion question, Action<Incarnation?> reply)
    {
        member.CatchUp(question.Epoch);
        member.WhenFenced(() => member.Post(() =>
        {
            if (member.Replica!.Role == ReplicaRole.Fallback && member.Disk.States.Values.Any(question.Concerns))
                return;
            member.Tell((replica, effects) =>
            {
                if (question.IsConfirmedBy(replica, effects))
                    reply(replica.CurrentIncarnation);
            });
        }));
    }

    private void Run(Action<List<CloseEffect>> told)
    {
        var effects = new List<CloseEffect>();
        told(effects);
        foreach (var effect in effects)
            Perform(effect);
    }

    private void Perform(CloseEffect effect)
    {
        node.World.Trace(node.Id, () => $"close: {effect}");
        switch (effect)
        {
            case CloseEffect.Ask ask:
                node.Ask<Incarnation?>(
                    ask.Node,
                    (member, reply) => Answer(member, ask.Question, reply),
                    current => Run(then => _closing.OnConfirmed(ask.Turn, ask.Node, current, node.World.Now, then)));
                break;
            case CloseEffect.EndEpoch end:
                node.World.Ring.EndEpoch(end.Epoch);
                break;
            case CloseEffect.Compare compare:
                var turn = _closing.Turn;
                node.ExchangeWith(
                    compare.Peer, () => Run(then => _closing.OnExchanged(turn, compare.Peer, node.World.Now, then)));
                break;
            case CloseEffect.Adopt adopt:
                node.Tell((replica, effects) =>
                {
                    if (replica.TryAdopt(adopt.Epoch, adopt.PrimaryIncarnation, adopt.Origins, effects))
                        node.World.Closings.OnClosed(adopt.Origins);
                });
                break;
        }
    }
}
