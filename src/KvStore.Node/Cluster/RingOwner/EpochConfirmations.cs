using Akka.Actor;
using KvStore.Core.Buckets;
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

    private readonly Dictionary<RingEpoch, Pending> _pending = [];

    public void Begin(IActorRef requester, object command, Ring before, Ring ring)
    {
        var request = new Request(requester, before, command is RingCommands.ChangeBucket { Change: BucketChange.Create });

        // A command that changes nothing has the ring of an earlier one.
        if (_pending.TryGetValue(ring.Epoch, out var earlier))
        {
            earlier.Requests.Add(request);
            return;
        }
        var others = ring.Members.Select(member => member.Id)
            .Where(node => node != members.Self && members.IsLive(node)).ToHashSet();
        NodeId[] down = [.. ring.Voters().Where(node => !members.IsLive(node))];

        // The outcome of a flush or a drop depends on them, and they may be back before the failure detector notices.
        if (MissingQuorum.OfDeletion(before, ring, down) is not null)
        {
            others.UnionWith(down);
            down = [];
        }
        _pending[ring.Epoch] = new Pending([request], ring, others, down);
        foreach (var node in others) routes.RingOf(node).Tell(new NodeProtocol.AskEpoch(members.Self, ring.Epoch));
        timers.StartSingleTimer(ring.Epoch, new TimedOut(ring.Epoch), Timeout);
        OnReached(members.Self, ring.Epoch);
    }

    public void OnReached(NodeId node, RingEpoch reached)
    {
        foreach (var (epoch, change) in _pending.Where(pending => pending.Key <= reached).ToList())
        {
            change.Missing.Remove(node);
            if (change.Missing.Count == 0) End(epoch);
        }
    }

    public void End(RingEpoch epoch)
    {
        if (!_pending.Remove(epoch, out var change)) return;
        timers.Cancel(epoch);
        foreach (var request in change.Requests) request.Requester.Tell(AnswerOf(change, request));
    }

    private static RingCommands.Answered AnswerOf(Pending change, Request request)
    {
        var epoch = change.Decided.Epoch;
        NodeId[] unconfirmed = [.. change.Missing.Concat(change.Down).Order()];

        // They were cut off just before a flush or a drop. It has yet to take effect on their side.
        if (MissingQuorum.OfDeletion(request.Before, change.Decided, unconfirmed) is { } quorum)
            return new(RingCommands.Outcome.Unknown, RingRefusalMessages.DeletionUnconfirmed(quorum), epoch);

        // A node that seems down may be cut off, and serving by the former settings. It only refuses a bucket that it lacks.
        NodeId[] named = request.CreatesBucket ? [.. change.Missing.Order()] : unconfirmed;
        var message = named.Length == 0
            ? ""
            : $"It is done. These nodes have not confirmed it yet: {string.Join(", ", named)}. Until they learn of it, those "
                + "that run serve as before. Reconnect or stop them.";
        return new(RingCommands.Outcome.Done, message, epoch) { Unconfirmed = unconfirmed };
    }

    public sealed record TimedOut(RingEpoch Epoch) : ILocalMessage;

    /// <summary>A command that awaits its reply, and the ring to which it was applied.</summary>
    private sealed record Request(IActorRef Requester, Ring Before, bool CreatesBucket);

    /// <summary>A decided ring. <c>Missing</c> are the members whose confirmation is awaited.</summary>
    private sealed record Pending(List<Request> Requests, Ring Decided, HashSet<NodeId> Missing, NodeId[] Down);
}
