using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Decisions;

/// <summary>
/// One round in which every member reports its oldest reservation, on behalf of some logs. A part of a committed transaction was
/// reserved on a majority, and a reservation ends only in the write that stores its result. If no member has it any longer, that
/// majority has the result. Owned by an actor; not thread-safe.
/// <para>Invariants: (1) the periods were closed before any member was asked; (2) all replies are for one settled ring, so no
/// reservation has moved to a member that had already replied.</para>
/// </summary>
internal sealed class DecisionReview
{
    private readonly KeyValuePair<PartitionId, long>[] _closedBefore;
    private readonly HashSet<NodeId> _awaited;
    private long _oldest = long.MaxValue;

    private DecisionReview(Ring ring, IEnumerable<KeyValuePair<PartitionId, long>> closedBefore)
    {
        _closedBefore = [.. closedBefore];
        _awaited = [.. ring.Members.Select(member => member.Id)];
    }

    /// <summary>Returns null if the round could not succeed now.</summary>
    public static DecisionReview? Begin(
        Ring ring, Func<NodeId, bool> isReachable, IEnumerable<KeyValuePair<PartitionId, long>> closedBefore) =>
        ring.IsChanging || !ring.Members.All(member => isReachable(member.Id)) ? null : new DecisionReview(ring, closedBefore);

    /// <summary>Returns the requests to send, which are none before the last reply.</summary>
    public List<(PartitionId Decider, ForgetDecisions Request)> OnReply(NodeId member, long oldestStartedAt)
    {
        if (!_awaited.Remove(member)) return [];
        _oldest = Math.Min(_oldest, oldestStartedAt);
        if (_awaited.Count > 0 || _oldest == 0) return [];
        return [.. _closedBefore.Select(log => (log.Key, new ForgetDecisions(Math.Min(log.Value, _oldest))))];
    }
}
