using Akka.Event;
using KvStore.Core.Clocks;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Node.Links;
using KvStore.Node.Membership;

namespace KvStore.Node.Clocks;

/// <summary>
/// Keeps the <see cref="NodeClock"/> up to date from the stamps on gossip messages, and logs changes of state. Owned by
/// the gossip actor.
/// </summary>
internal sealed class ClockExchange(NodeClock clock, CurrentRing ring, Peers peers, ILoggingAdapter log)
{
    /// <summary>
    /// Connected members that send stamps and whose clocks are not known yet. They are asked without waiting for gossip
    /// to choose them.
    /// </summary>
    public IEnumerable<NodeId> Unread =>
        ring.Value!.Members.Select(member => member.Id)
            .Where(peer => peers.IsLinked(peer) && !clock.Cluster.Knows(peer));

    /// <param name="answered">The stamp of the message that is being answered, if any.</param>
    public ClockStamp Stamp(ClockStamp? answered) =>
        new(Math.Clamp(clock.Wall, 0, ClockStamp.Max), clock.Monotonic, answered?.SentAt);

    public void OnMessage(NodeId from, ClockStamp? stamp, Reachability reachability)
    {
        var next = clock.Cluster.With(from, stamp, clock.Monotonic);
        if (!ReferenceEquals(next, clock.Cluster)) Publish(next, reachability);
    }

    public void Compare(Reachability reachability) => Publish(clock.Cluster, reachability);

    private void Publish(ClusterTime time, Reachability reachability)
    {
        var before = time.State;
        clock.Cluster = time = time.Compare(ring.Value!.Contains, reachability.IsReachable, clock.Wall, clock.Monotonic);
        if (time.State == before) return;
        var distance = Math.Abs(time.Offset);
        var direction = time.Offset > 0 ? "ahead of" : "behind";
        if (time.State == ClockState.Corrected)
        {
            log.Warning(
                "This node's clock is {Distance} ms {Direction} the cluster's median. The node uses the median for expiry and "
                + "timestamps until its clock is right. Check time synchronization (NTP) on this machine.",
                distance, direction);
        }
        else if (time.State == ClockState.Disputed)
        {
            log.Warning(
                "This node's clock is {Distance} ms {Direction} that of the only other node that it can compare with. "
                + "Neither is corrected, so keys may expire early or late. Check time synchronization (NTP) on both machines.",
                distance, direction);
        }
        else log.Info("This node's clock no longer differs from those that it can compare with. The node uses its own clock");
    }
}
