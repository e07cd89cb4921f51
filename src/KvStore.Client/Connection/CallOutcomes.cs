using Akka.Actor;
using KvStore.Client.Requests;
using KvStore.Client.Routing;
using KvStore.Client.Sessions;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// Turns the last reply of a run into its call's result, and enforces the guarantees of sessions. Owned by the client's actor;
/// not thread-safe.
/// <para>Invariant: a session's read returns no state that is older than the session, unless all primaries agree on it.</para>
/// </summary>
internal sealed class CallOutcomes(RingFollower follower, LatencyWindow latencies, ClusterClock time, IScheduler clock)
{
    public Outcome Of(PendingCall pending, ReplyVerdict? last) =>
        pending.Call is ReadCall read ? OfRead(pending, read, last) : new Outcome(ResultOf(pending, last));

    private static object ResultOf(PendingCall pending, ReplyVerdict? last) => pending.Call switch
    {
        WriteCall write => WriteResultOf(pending, write, last),
        StrongCall strong =>
            StrongResults.Of(last, strong.Command is StrongOperation.Get, pending.Run.MayBeApplied, pending.Attempts),
        CommandCall command =>
            CommandOutcome.Of(last, pending.Run.MayBeApplied && !command.IsRead, pending.Attempts, command.IsRaw),
        ListCall => ListResult.Of(last),
        WatchCall => WatchResult.Of(last),
        _ => BucketResults.Of(last),
    };

    private static WriteResult WriteResultOf(PendingCall pending, WriteCall call, ReplyVerdict? last)
    {
        if (last?.Answer is ClientProtocol.PutDone { Dot: { } dot, Result: RequestResult.Done })
            call.Session?.Memory.OnWritten(call.Key, dot);
        return WriteResults.Of(last, pending.Run.MayBeApplied, call.IsRepeatable, pending.Attempts);
    }

    /// <summary>Repeats a read that is behind its session with its first quorum, a limited number of times.</summary>
    private static Outcome BeginAgain(PendingCall pending, ReadResult stale)
    {
        var behind = ReadResults.BehindSession(stale);
        if (pending.Rounds >= SessionReadEscalation.MaxRounds) return new Outcome(behind);
        var pause = SessionReadEscalation.Pause(pending.Rounds);
        pending.Rounds++;
        return new Outcome(behind, pending.FirstCall, pause);
    }

    private Outcome OfRead(PendingCall pending, ReadCall call, ReplyVerdict? last)
    {
        var nodeTime = (last?.Answer as ClientProtocol.GetDone)?.Time ?? 0;
        time.OnReply(nodeTime);
        var policy = follower.Ring.Buckets.Find(call.Key.Bucket)?.Conflicts ?? ConflictPolicy.Siblings;
        var result = ReadResults.Of(last, pending.Attempts, policy, nodeTime > 0 ? nodeTime : time.Now);
        if (last?.Answer is not ClientProtocol.GetDone { Result: GetResult.Done } done)
            return pending.IsBehind ? BeginAgain(pending, result) : new Outcome(result);
        latencies.Add(clock.MonotonicClock - pending.Began);
        if (call.WantsState) result = result with { State = done.State };
        if (call.Session is not { } session) return new Outcome(result);
        if (!session.Memory.IsMetBy(call.Key, done.State.Context))
        {
            pending.IsBehind = true;
            var quorum = follower.QuorumOf(call.Key);
            var copies = follower.Ring.PreferenceList(call.Key, quorum.N).Primaries.Length;
            if (SessionReadEscalation.Next(call.Options.Quorum ?? quorum, copies) is { } more)
            {
                var wider = call with { Options = call.Options with { Quorum = more } };
                return new Outcome(ReadResults.BehindSession(result), wider);
            }

            // A primary that has not replied may have what the session has seen.
            if (done.Tally.Primaries < copies) return BeginAgain(pending, result);
            session.Memory.Forget(call.Key);
        }
        session.Memory.OnRead(call.Key, done.State.Context);
        return new Outcome(result);
    }

    /// <param name="Result">The call's result, unless it runs again.</param>
    /// <param name="Next">The call to run next, if there is time for it.</param>
    /// <param name="Pause">The wait before that run.</param>
    public readonly record struct Outcome(object Result, ClientCall? Next = null, TimeSpan Pause = default);
}
