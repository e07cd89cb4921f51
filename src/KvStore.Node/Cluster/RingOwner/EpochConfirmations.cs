using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Delays the reply to a change of buckets or accounts until the live members have applied its ring. They then refuse
/// requests from earlier epochs, so any write acknowledged afterwards belongs to the changed bucket. Owned by the ring owner, and
/// used only on its thread.
/// <para>Invariant: each change gets one reply, at the latest after <see cref="Timeout"/>.</para>
/// </summary>
internal sealed class EpochConfirmations(MemberView members, IRingRoutes routes, ITimerScheduler timers)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly Dictionary<RingEpoch, (List<IActorRef> Requesters, HashSet<NodeId> Missing, NodeId[] Down)> _pending = [];

    public void Begin(IActorRef requester, Ring ring)
    {
        // A command that changes nothing has the ring of an earlier one.
        if (_pending.TryGetValue(ring.Epoch, out var earlier))
        {
            earlier.Requesters.Add(requester);
            return;
        }
        var others = ring.Members.Select(member => member.Id)
            .Where(node => node != members.Self && members.IsLive(node)).ToHashSet();
        _pending[ring.Epoch] = ([requester], others, [.. ring.Voters().Where(node => !members.IsLive(node))]);
        foreach (var node in others) routes.RingOf(node).Tell(new NodeProtocol.AskEpoch(members.Self, ring.Epoch));
        timers.StartSingleTimer(ring.Epoch, new TimedOut(ring.Epoch), Timeout);
        OnReached(members.Self, ring.Epoch);
    }

    public void OnReached(NodeId node, RingEpoch reached)
    {
        foreach (var (epoch, (_, missing, _)) in _pending.Where(change => change.Key <= reached).ToList())
        {
            missing.Remove(node);
            if (missing.Count == 0) End(epoch);
        }
    }

    public void End(RingEpoch epoch)
    {
        if (!_pending.Remove(epoch, out var change)) return;
        timers.Cancel(epoch);
        var answer = new RingCommands.Answered(RingCommands.Outcome.Done, change.Missing.Count == 0 ? "" :
            $"It is done. These nodes have not confirmed it yet: {string.Join(", ", change.Missing.Order())}.", epoch)
        {
            Unconfirmed = [.. change.Missing.Concat(change.Down).Order()],
            HasLateMembers = change.Missing.Count > 0,
        };
        foreach (var requester in change.Requesters) requester.Tell(answer);
    }

    public sealed record TimedOut(RingEpoch Epoch) : ILocalMessage;
}
