using KvStore.Core.Causality;
using KvStore.Core.Deletes;
using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// Makes a fallback hand over the dots that it minted before it drops any copy. One round runs at a time, and drops wait until
/// nothing is left to hand over.
/// </summary>
internal sealed class SimRetirement(SimNode node)
{
    private readonly List<Action> _waiting = [];
    private bool _isInFlight;

    /// <summary>Whether a drop is waiting for a primary to adopt the dots minted here.</summary>
    public bool IsWaiting => _waiting.Count > 0;

    /// <summary>Runs an action that drops a copy, after a round if there is anything to hand over.</summary>
    public void Before(Action drop)
    {
        _waiting.Add(drop);
        Try();
    }

    /// <summary>Starts a round if drops are waiting. A failed round is retried on the next call.</summary>
    public void Try()
    {
        if (_isInFlight || _waiting.Count == 0)
            return;
        if (node.Replica!.IsRetired || node.Replica.Role == ReplicaRole.Primary)
        {
            Finish();
            return;
        }

        if (node.Replica.ToRetire.IsEmpty)
            return; // it is being written to disk

        var primaries = node.List.Primaries.Where(primary => node.World.CanReach(node.Id, primary)).ToArray();
        if (primaries.Length == 0)
            return;
        _isInFlight = true;
        var round = new RetireRound(node.List.Epoch, primaries[node.World.Random.Next(primaries.Length)], node.Replica.ToRetire);
        Run(round, round.Start);
        node.Later(TimeSpan.FromSeconds(5), () => Run(round, round.OnFailed));
    }

    private void Run(RetireRound round, Action<List<RetireEffect>> told)
    {
        var effects = new List<RetireEffect>();
        told(effects);
        foreach (var effect in effects)
            Perform(round, effect);
    }

    private void Perform(RetireRound round, RetireEffect effect)
    {
        node.World.Trace(node.Id, () => $"retire: {effect}");
        switch (effect)
        {
            case RetireEffect.RequestSeen ask:
                node.Ask<(Incarnation PrimaryIncarnation, VersionVector Seen)>(
                    ask.Primary,
                    (there, answer) => there.AskSeen(ask.Epoch, answer),
                    there => Run(round, then => round.OnSeen(there.PrimaryIncarnation, there.Seen, then)));
                break;
            case RetireEffect.ListKeys:
                var keys = node.Disk.States.Where(entry => round.Needs(entry.Value)).Select(entry => entry.Key).ToArray();
                Run(round, then => round.OnListed(keys, node.Replica!.Origins, then));
                break;
            case RetireEffect.Push push:
                var state = node.Disk.States.GetValueOrDefault(push.Key);
                if (state is null)
                    break;
                node.Ask<bool>(
                    push.Primary,
                    (there, answer) => there.Merge(push.Epoch, push.Key, state, null, (_, held) => answer(held is not null)),
                    stored => Run(round, then => Answered(round, push.Key, stored, then)));
                break;
            case RetireEffect.Adopt adopt:
                node.Ask<bool>(
                    adopt.Primary,
                    (there, answer) => answer(there.TryAdopt(adopt)),
                    adopted => Run(round, adopted ? round.OnAdopted : round.OnFailed));
                break;
            case RetireEffect.Retired retired:
                node.Replica!.OnRetired(retired.Origins);
                break;
            case RetireEffect.End end:
                _isInFlight = false;
                if (end.IsRetired)
                    Try(); // something may have been minted meanwhile
                break;
        }
    }

    private static void Answered(RetireRound round, BucketKey key, bool stored, List<RetireEffect> then)
    {
        if (stored)
            round.OnStored(key, then);
        else
            round.OnFailed(then);
    }

    private void Finish()
    {
        var drops = _waiting.ToArray();
        _waiting.Clear();
        foreach (var drop in drops)
            drop();
    }
}
