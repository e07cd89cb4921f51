using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Termination;
using KvStore.Node.Health;
using KvStore.Node.RingOwner;

namespace KvStore.Node.Membership;

/// <summary>Collects the facts for the <see cref="TerminationPolicy"/>, and starts the node's departure. Thread-safe.</summary>
internal sealed class NodeTermination(ClusterContext node, NodeReadiness readiness, IActorRef ringOwner)
{
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(30);

    public TerminationPolicy PolicyFor(string statefulSet, int ordinal) =>
        new(node.Ring.Value!, node.Self.Id, statefulSet, ordinal, DescriptionOf)
        {
            IsOutOfService = readiness.IsIsolated || (readiness.WhyUnavailable() ?? readiness.DescribeFault()) is not null,
        };

    /// <summary>Starts handing over the data. Returns null on success, or why the node does not leave now.</summary>
    public async Task<string?> Leave()
    {
        node.IsScaledAway = true;
        try
        {
            var reply = await ringOwner.Ask<RingCommands.Answered>(new RingCommands.LeaveNow(), ReplyTimeout);
            return reply.Outcome == RingCommands.Outcome.Done ? null : reply.Message;
        }
        catch (AskTimeoutException)
        {
            return "The ring owner has not answered, so the departure may or may not have begun.";
        }
    }

    /// <summary>A member counts as unreachable until its first heartbeat, because nothing is known about its copies.</summary>
    private NodeDescription? DescriptionOf(NodeId member) =>
        member == node.Self.Id ? node.Descriptions.Own with { HintsFor = [.. node.Descriptions.OwnHintsFor] }
        : node.IsReachable(member) ? node.Descriptions.Of(member)
        : null;
}
