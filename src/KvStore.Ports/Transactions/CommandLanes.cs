using KvStore.Core.Identity;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;

namespace KvStore.Ports.Transactions;

/// <summary>
/// Queues this node's commands across partitions. Those that declare a common key share a <em>lane</em>, which runs all that are
/// waiting as one transaction, instead of letting them conflict. Isolation does not depend on lanes. Thread-safe.
/// <para>Invariant: the commands of one <see cref="CommandOrigin.Sequence"/> take effect in their order of arrival.</para>
/// </summary>
internal sealed class CommandLanes(KeyValueGateway gateway, ILaneRunner runner)
{
    /// <summary>The maximum number of commands in one transaction.</summary>
    private const int MaxGroup = 64;

    /// <summary>The number of a command's keys by which it finds its lane.</summary>
    private const int MaxClaims = 32;

    private static readonly Problem TooLate = new(
        "TRYAGAIN", "the command timed out behind earlier commands; nothing was changed, try again");

    private readonly Lock _lock = new();
    private readonly Dictionary<object, (Lane Lane, int Calls)> _claims = [];

    public Task<Outcome<Reply>> Run(LaneCall call)
    {
        var names = call.LikelyKeys.Take(MaxClaims)
            .Select(key => (object)new BucketKey(call.Bucket.Name, Key.Create(key))).ToList();
        if (call.Origin?.Sequence is { } sequence) names.Insert(0, sequence);
        Lane? started = null;
        lock (_lock)
        {
            var lane = names.Find(_claims.ContainsKey) is { } known ? _claims[known].Lane : started = new Lane(this);
            lane.Calls.Enqueue(call);
            foreach (var name in names)
            {
                if (_claims.TryGetValue(name, out var claim) && claim.Lane != lane) continue;
                _claims[name] = (lane, claim.Calls + 1);
                call.Claims.Add(name);
            }
        }
        call.Origin?.Queued?.SetResult();
        // The commands that were read together with this one join it meanwhile.
        if (started is not null) gateway.Queue.Defer(started);
        return call.Task;
    }

    private async Task Drain(Lane lane)
    {
        for (var hasMore = true; hasMore;)
        {
            List<LaneCall> group = [];
            Extend(group, lane);
            List<Outcome<Reply>> outcomes;
            try
            {
                outcomes = IsAbandoned(group[0], lane) ? [TooLate] : await runner.Run(group, () => Extend(group, lane));
            }
            catch (Exception failure)
            {
                hasMore = Remove(lane, group.Count);
                foreach (var call in group) call.SetException(failure);
                continue;
            }
            if (group[0].RunsLong) lane.ResumedAt = gateway.Time.GetTimestamp();
            hasMore = Remove(lane, outcomes.Count);
            foreach (var (call, outcome) in group.Zip(outcomes))
            {
                if (outcome.Problem is null) call.Origin?.Sequence?.AdvancedAt = gateway.Time.GetTimestamp();
                call.SetResult(outcome);
            }
        }
    }

    private bool IsAbandoned(LaneCall call, Lane lane)
    {
        var waitsSince = Math.Max(Math.Max(call.ArrivedAt, lane.ResumedAt), call.Origin?.Sequence?.AdvancedAt ?? 0);
        return call.IsCancelled || gateway.Time.GetElapsedTime(waitsSince) >= gateway.MaxBudget;
    }

    private void Extend(List<LaneCall> group, Lane lane)
    {
        lock (_lock)
        {
            var first = lane.Calls.Peek();
            if (group.Count == 0) group.Add(first);
            var others = lane.Calls.Take(first.RunsAlone ? 1 : MaxGroup).Skip(group.Count);
            group.AddRange(others.TakeWhile(call => !call.RunsAlone && !call.IsCancelled && call.Bucket == first.Bucket));
        }
    }

    /// <summary>Returns whether calls are left. An empty lane has no claims, so no call can join it.</summary>
    private bool Remove(Lane lane, int count)
    {
        lock (_lock)
        {
            for (; count > 0; count--)
            {
                foreach (var name in lane.Calls.Dequeue().Claims)
                {
                    if (_claims.Remove(name, out var claim) && claim.Calls > 1) _claims[name] = (lane, claim.Calls - 1);
                }
            }
            return lane.Calls.Count > 0;
        }
    }

    private sealed class Lane(CommandLanes lanes) : IThreadPoolWorkItem
    {
        /// <summary>The running calls, followed by the waiting ones.</summary>
        public Queue<LaneCall> Calls { get; } = new();

        /// <summary>When a call that <see cref="LaneCall.RunsLong"/> last ended. The wait for it is not timed.</summary>
        public long ResumedAt { get; set; }

        public void Execute() => _ = lanes.Drain(this);
    }
}
