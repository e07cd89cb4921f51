using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Requests the ring from nodes to which there is no link: a joining node contacts its seeds, and a member contacts the members
/// that it cannot reach. Owned by the ring owner, and used only on its thread.
/// <para>Invariant: it contacts at most two nodes in each tick.</para>
/// </summary>
internal sealed class RingDiscovery(RingOwnerContext context, RingLog rings, Func<ulong> nextRandom, ILoggingAdapter log)
{
    /// <summary>
    /// The number of ticks for which a member must be unreachable before it is queried directly, bypassing the links.
    /// </summary>
    private const int TicksBeforeQuery = 5;

    /// <summary>The number of unanswered join attempts before the first warning.</summary>
    private const int AttemptsBeforeWarning = 10;

    private const int AttemptsBetweenWarnings = 60;

    private int _unreachableTicks;
    private int _unanswered;
    private string? _loggedAdvice;
    private (IActorRef Member, ClusterId Cluster)? _automatic;

    /// <summary>Asks a seed to stage this node's join and to send its current ring.</summary>
    public void ContactSeed()
    {
        if (context.Seeds() is not { Count: > 0 } seeds) return;
        LogIfUnanswered();
        var seed = context.Routes.RingAt(seeds[(int)(nextRandom() % (ulong)seeds.Count)]);
        var joining = context.Self with { Status = RingMemberStatus.Joining };
        var join = new RingChange.Join(joining) { Level = context.Highest };
        seed.Tell(new NodeProtocol.StageChange(context.Cluster, join) { Disk = context.Descriptions.OwnDisk });
        // An application expires, so it goes to the seed that answered last rather than to one that may be down.
        if (_automatic is var (member, cluster))
            member.Tell(new NodeProtocol.Apply(cluster, join, context.Replaces, IsRelayed: false)
            {
                Disk = context.Descriptions.OwnDisk,
            });
        RequestRing(seed, RingEpoch.None);
    }

    /// <summary>
    /// Queries unreachable members at their ring addresses, round robin. A node that was removed while it was down has no working
    /// links, and would otherwise never learn of its removal.
    /// </summary>
    public void QueryUnreachable(Ring ring)
    {
        var unreachable =
            ring.Members.Where(member => member.Id != context.Self.Id && !context.Reachability.IsUnsuspected(member.Id)).ToList();
        _unreachableTicks = unreachable.Count == 0 ? 0 : _unreachableTicks + 1;
        if (_unreachableTicks <= TicksBeforeQuery) return;
        RequestRing(context.Routes.RingAt(unreachable[_unreachableTicks % unreachable.Count].Address), ring.Epoch);
        // All members may have moved or been replaced since.
        if (ring.IsAutomatic && unreachable.Count == ring.Members.Length - 1 && context.Seeds() is { Count: > 0 } seeds)
            RequestRing(context.Routes.RingAt(seeds[_unreachableTicks % seeds.Count]), ring.Epoch);
    }

    public void OnReceived(NodeProtocol.RingLogEnvelope envelope, IActorRef sender)
    {
        _unanswered = 0;
        // Only a ring tells how this node joins. Other messages may come from a node that is itself waiting.
        if (rings.Current is not null || envelope.Message is not RingLogMessage.Learned { Ring: var ring }) return;
        _automatic = ring.IsAutomatic ? (sender, ring.Cluster) : null;
        var advice = HowToJoin(ring);
        if (advice == _loggedAdvice) return;
        _loggedAdvice = advice;
        log.Info("Node {From} answers. {Advice}", envelope.From, advice);
    }

    public void OnSeedReply(NodeProtocol.ChangeAnswered reply)
    {
        if (rings.Current is not null || reply.Refusal is null or RingRefusal.AlreadyMember or RingRefusal.ChangeInProgress)
            return;
        log.Warning("Node {Node} does not let this node join: {Why}", reply.From, RingRefusalMessages.Of(reply.Refusal.Value));
    }

    /// <summary>A new cluster has no mode at first. The members' settings decide it, and this node's may differ.</summary>
    private string HowToJoin(Ring ring) => ring.Membership switch
    {
        MembershipMode.Automatic => "This node joins automatically; kv status there explains any wait",
        MembershipMode.Unset when context.WantsAutomaticMembership =>
            "This node joins once the members have turned on automatic membership. If they do not, run kv plan and kv commit",
        _ => "This node joins when kv plan and kv commit are run there",
    };

    private void RequestRing(IActorRef peer, RingEpoch known) =>
        peer.Tell(new NodeProtocol.RingLogEnvelope(context.Self.Id, new RingLogMessage.Behind(rings.Cluster, known)));

    private void LogIfUnanswered()
    {
        if (_unanswered++ < AttemptsBeforeWarning || (_unanswered - AttemptsBeforeWarning) % AttemptsBetweenWarnings != 1) return;
        log.Warning(
            "This node waits to join, and none of kv-store.cluster.seeds answers: {Seeds}. "
            + "Each must be the HOST:PORT of a member's remoting. It keeps retrying.",
            string.Join(", ", context.Seeds()));
    }
}
