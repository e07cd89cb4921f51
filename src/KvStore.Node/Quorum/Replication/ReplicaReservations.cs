using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Core.Transactions;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// Reports a replica's overdue reservations, ends those whose decision it learns, and delays listings until then. Owned by one
/// replica; not thread-safe.
/// </summary>
internal sealed class ReplicaReservations(IUpkeepRequests host, ReplicaContext context, IActorRef self)
{
    private readonly WaitingListings<(ReplicaProtocol.IReplicaRequest Request, IActorRef Requester)> _listings = new();

    private HeldParts Parts => host.Replica.Reserved;

    public bool HasAnyInPausedBucket => Parts.All.Any(part => context.Ring.Pauses(part.Bucket));

    public Key[] KeysIn(BucketName bucket) =>
        [.. Parts.All.Where(part => part.Bucket == bucket).SelectMany(part => part.Keys).Select(name => name.Key)];

    /// <summary>
    /// Returns true if a listing or a count must wait. It then arrives again as <see cref="ReplicaMessages.ResumeListing"/>.
    /// </summary>
    public bool TryDelay(ReplicaProtocol.IReplicaRequest request, BucketName bucket, IActorRef requester) =>
        !Parts.IsEmpty && context.Ring.Buckets.Find(bucket) is { } found && _listings.TryAdd((request, requester), found, Parts);

    /// <summary>Call it after each event that may have ended a part.</summary>
    public void ResumeListings()
    {
        if (_listings.IsEmpty) return;
        foreach (var (request, requester) in _listings.TakeReleased(Parts))
            self.Tell(new ReplicaMessages.ResumeListing(request), requester);
    }

    /// <summary>Call it about once a second.</summary>
    public void Check()
    {
        if (host.Replica.Role != ReplicaRole.Primary) return;
        foreach (var (part, mayNeedLonger) in Parts.CheckOverdue().Where(held => IsValid(held.Part)))
            host.Publish(new OverduePart(part.Name, part.Keys[0]) { Holder = self, MayNeedLonger = mayNeedLonger });
        foreach (var part in Parts.All.Where(held => !IsValid(held)).ToList()) End(part, TransactionDecision.Abort);
    }

    public void OnDecided(PartDecided decided)
    {
        var held = Parts.Of(decided.Part.Transaction.Id).Where(IsValid).ToList();
        if (host.Replica.Role != ReplicaRole.Primary || held.Count == 0) return;
        End(held.Find(part => decided.Decision.Commits(part.Stamp)) ?? held[0], decided.Decision);
    }

    public void OnCommitted(RequestId transaction, ulong stamp)
    {
        var mayEnd = host.Replica.Role == ReplicaRole.Primary;
        if (mayEnd && Parts.Find(transaction, stamp) is { } part && IsValid(part)) End(part, TransactionDecision.Commit([stamp]));
    }

    private bool IsValid(PreparedPart part) => part.IsValidIn(context.Ring.Buckets.Find(part.Bucket));

    private void End(PreparedPart part, TransactionDecision decision) => host.Replica.OnMergeMultiKey(
        CallId.None, host.Replica.Fence, PartRecords.EndOf(part, decision), fallbackFor: null,
        new Replicated(Term.None, []) { UsesReserve = true }, host.Now, host.Effects);
}
