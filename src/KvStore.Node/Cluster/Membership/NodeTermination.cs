using Akka.Actor;
using KvStore.Core.Termination;
using KvStore.Node.Health;
using KvStore.Node.RingOwner;

namespace KvStore.Node.Membership;

/// <summary>Collects the facts for the <see cref="TerminationPolicy"/>, and starts the node's departure. Thread-safe.</summary>
internal sealed class NodeTermination(ClusterContext node, NodeReadiness readiness, IActorRef ringOwner)
{
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(30);

    public TerminationPolicy PolicyFor(string statefulSet, int ordinal) =>
        new(node.Ring.Value!, node.Self.Id, statefulSet, ordinal, member => NodeSafety.DescriptionOf(node, member))
        {
            IsOutOfService = readiness.IsIsolated || (readiness.WhyUnavailable() ?? readiness.DescribeFault()) is not null,
        };

    public bool MissesMember => node.Ring.Value!.Members.Any(member => !node.IsReachable(member.Id));

    /// <summary>Updates the advice for unreachable members.</summary>
    /// <param name="statefulSet">The name of the StatefulSet.</param>
    /// <param name="set">Its state, or null if that is not known.</param>
    public void OnStatefulSet(string statefulSet, StatefulSetState? set) =>
        node.ScaledAwayMembers = set is null ? null : ScaledAwayMembers.Find(node.Ring.Value!, statefulSet, set);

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
}
