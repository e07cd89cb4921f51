using KvStore.Client.Connection;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Client.Requests;

/// <summary>A call in progress. Owned by the <see cref="CallRunner"/>.</summary>
internal sealed class PendingCall(
    ClientCall call, RequestId id, IQuestion requester, TimeSpan began, TimeSpan deadline, RequestRun run)
{
    public ClientCall Call { get; set; } = call;

    public RequestId Id { get; } = id;

    public IQuestion Requester { get; } = requester;

    public TimeSpan Began { get; } = began;

    public TimeSpan Deadline { get; } = deadline;

    public RequestRun Run { get; set; } = run;

    /// <summary>The number of attempts in earlier runs.</summary>
    public int AttemptsBefore { get; set; }

    /// <summary>The original call, before its quorum was raised.</summary>
    public ClientCall FirstCall { get; } = call;

    /// <summary>Whether a reply was older than the session.</summary>
    public bool IsBehind { get; set; }

    /// <summary>The number of times that the read has started over with its original quorum.</summary>
    public int Rounds { get; set; }

    /// <summary>The route on which the request of a watch waits; null for other calls.</summary>
    public NodeRoute? WatchRoute { get; set; }

    public int Attempts => AttemptsBefore + Run.Attempts;

    /// <summary>
    /// Returns whether a node refused the call for lack of a bucket that the client's ring lists. Either the bucket is new and
    /// the node's ring is older, or it has been dropped and the client's ring is older. A ring from before the client's own
    /// change in <paramref name="changedIn"/> may lack a bucket that exists.
    /// </summary>
    public bool DisagreesOnBucket(ReplyVerdict? verdict, Ring ring, RingEpoch changedIn)
    {
        if (verdict?.Answer is not ClientProtocol.BadRequest { Kind: BadRequestKind.NoBucket }) return false;
        var named = (Call as KeyCall)?.Key.Bucket ?? (Call as ListCall)?.Bucket ?? (Call as WatchCall)?.Interest.Bucket;
        return named is { } bucket && (ring.Buckets.Find(bucket) is not null || changedIn > ring.Epoch);
    }

    /// <summary>Returns the result for a client that stops before any reply.</summary>
    public object ResultIfLost() => Call switch
    {
        ReadCall => ReadResults.Of(last: null, Attempts, ConflictPolicy.Siblings, wallMilliseconds: 0),
        WriteCall write => WriteResults.Of(last: null, mayBeApplied: true, write.IsRepeatable, Attempts),
        StrongCall strong =>
            StrongResults.Of(last: null, strong.Command is StrongOperation.Get, mayBeApplied: true, Attempts),
        CommandCall command => CommandOutcome.Of(last: null, mayBeApplied: !command.IsRead, Attempts),
        ListCall => ListResult.Of(last: null),
        WatchCall => new WatchResult(),
        _ => BucketResults.Of(last: null),
    };
}
