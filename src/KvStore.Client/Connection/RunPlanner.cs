using KvStore.Client.Requests;
using KvStore.Client.Routing;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;

namespace KvStore.Client.Connection;

/// <summary>Chooses the nodes and the limits for each run of a call. Owned by the client's actor; not thread-safe.</summary>
internal sealed class RunPlanner(
    KvClientOptions options, RingFollower follower, SlowNodes slow, LatencyWindow latencies, Random random)
{
    private readonly Func<NodeId, bool> _isSlow = slow.Contains;
    private readonly Func<NodeId, bool> _isOutOfReach = follower.IsOutOfReach;
    private readonly RetryBudget _budget = new(options.RetryShare);

    /// <param name="call">The call.</param>
    /// <param name="deadline">The end of its last run.</param>
    /// <param name="rotation">A number that differs between calls, and spreads them over the nodes.</param>
    public RequestRun NewRun(ClientCall call, TimeSpan deadline, ulong rotation)
    {
        var limits = new RunLimits(deadline, call.Timeout, MaxAttempts: 1, HedgeAfter: null)
        {
            IsRead = call is ReadCall or ListCall or WatchCall or CommandCall { IsRead: true }
                or StrongCall { Command: StrongOperation.Get },
            IsUnrepeatable = call is CommandCall { Invocation.Span: [InvocationFormat.Spanning, ..] },
            RepeatsAreLookups =
                call is CommandCall command && follower.Ring.Buckets.Find(command.Key.Bucket) is { IsStrong: false },
        };
        if (call is not KeyCall key)
        {
            // A bucket change is not safe to repeat and may take long, so it gets one attempt on one node. A listing may also
            // take long.
            var all = MembersInReach();
            var first = call is ListCall list ? list.Rotation % all.Length : Math.Max(0, Array.IndexOf(all, follower.Source));
            List<NodeId> members = call is WatchCall watch
                ? [watch.NodeAmong(all, follower.Sites.OwnOr(follower.Source, follower.Ring), _isSlow)]
                : [.. all[first..].Concat(all[..first]).OrderBy(_isSlow)];
            return new RequestRun(members, limits, _budget, _isSlow, random.NextDouble());
        }
        var isRead = call is ReadCall;
        var order = CoordinatorOrder.Of(follower.Ring, key.Key, isRead, rotation, _isSlow);
        var hedge = isRead && options.HedgeReads ? (TimeSpan?)latencies.Slow : null;
        if (follower.Ring.HasSites)
        {
            var needsOne = call is ReadCall read && (read.Options.Quorum ?? follower.QuorumOf(key.Key)).R == 1;
            follower.Sites.Sort(order, follower.Ring, key.Key, isRead, needsOtherSite: !needsOne);
            if (order.Count > 1) hedge += slow.Distances.AllowanceFor(order[1]);
        }
        limits = limits with { AttemptTimeout = options.AttemptTimeout, MaxAttempts = options.MaxAttempts, HedgeAfter = hedge };
        if (!follower.UsesContactPoints) return new RequestRun(order, limits, _budget, _isSlow, random.NextDouble());

        // The order lacks a node to which the partition is still moving, and that may be the only node in reach.
        List<NodeId> complete = [.. order.Union(follower.Ring.Members.Select(member => member.Id))];
        return new RequestRun(complete, limits, _budget, _isSlow, random.NextDouble()) { IsOutOfReach = _isOutOfReach };
    }

    /// <summary>Returns all members if none is in reach.</summary>
    private NodeId[] MembersInReach()
    {
        var all = follower.Ring.Members.Select(member => member.Id).ToArray();
        var inReach = Array.FindAll(all, node => !_isOutOfReach(node));
        return inReach.Length > 0 ? inReach : all;
    }
}
