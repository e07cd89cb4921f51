using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Transactions;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Transactions;

namespace KvStore.Node.Replication;

/// <summary>
/// Reports a replica's overdue reservations, and ends those whose decision it learns. Owned by one replica; not thread-safe.
/// </summary>
internal sealed class ReplicaReservations(IReplicaHost host, ReplicaContext context, IActorRef self)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(50);

    private HeldParts Parts => host.Replica.Reserved.Parts;

    /// <summary>Call it about once a second.</summary>
    public void Check()
    {
        var buckets = context.Ring.Buckets;
        foreach (var overdue in host.Replica.Reserved.CheckOverdue(held => held.IsValidIn(buckets.Find(held.Bucket))))
            host.Publish(new TransactionsActor.Overdue(overdue));
        if (host.Replica.Role != ReplicaRole.Primary) return;
        foreach (var part in Parts.CheckOverdue().Where(IsValid))
            host.Publish(new OverduePart(part.Name, part.Keys[0]) { Holder = self });
        foreach (var part in Parts.All.Where(held => !IsValid(held)).ToList()) End(part, TransactionDecision.Abort);
    }

    public void OnDecided(PartDecided decided)
    {
        var held = Parts.Of(decided.Part.Transaction.Id).Where(IsValid).ToList();
        if (host.Replica.Role != ReplicaRole.Primary || held.Count == 0) return;
        var committed = held.Find(part => decided.Decision.Commits(part.Stamp));
        // A stream may have passed the keys already, and only a leader sends the results to the new primaries.
        if (committed is null || !MayBeStreaming(context.Ring)) End(committed ?? held[0], decided.Decision);
    }

    /// <summary>
    /// Offers the replica as the source of a handoff, once the parts that it holds now have ended or are stuck. A stream that
    /// resumes on a later snapshot could otherwise carry neither a part nor its results.
    /// </summary>
    public void PrepareSource(HandoffMessages.PrepareSource request, IActorRef requester, List<PreparedPart>? awaited = null)
    {
        var replica = host.Replica;
        if (replica.ConfirmedFence < request.Epoch || !replica.Meta.IsWhole) return;
        var left = (awaited ?? Parts.All).Where(Parts.MayEndSoon).ToList();
        if (left.Count > 0) host.StartTimer(left, PollEvery, () => PrepareSource(request, requester, left));
        else
            requester.Tell(
                new HandoffMessages.SourceReady(request.Generation, replica.Seen.Watermarks.Join(replica.Origins)),
                ActorRefs.NoSender);
    }

    private bool MayBeStreaming(Ring ring) => ring.PhaseOf(host.Partition) == MovePhase.WriteBothReadOld
        && ring.PreferenceList(host.Partition, ring.Replicas).OldPrimaries.Contains(host.Self);

    private bool IsValid(PreparedPart part) => part.IsValidIn(context.Ring.Buckets.Find(part.Bucket));

    private void End(PreparedPart part, TransactionDecision decision) => host.Replica.OnMergeMultiKey(
        CallId.None, host.Replica.Fence, PartRecords.EndOf(part, decision), fallbackFor: null, new Replicated(Term.None, []),
        host.Now, host.Effects);
}
