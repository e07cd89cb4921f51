using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Transactions;

/// <summary>
/// Published on the event stream, about once a second, by a replica or a log member that has held a prepared part for longer than
/// its coordinator should need. The node then gets the decision, and sends it to the part's leader.
/// </summary>
/// <param name="Transaction">The part's transaction.</param>
/// <param name="Key">The key by which the part was routed.</param>
internal sealed record OverduePart(TransactionName Transaction, BucketKey Key) : ILocalMessage
{
    /// <summary>If set, it receives a <see cref="PartDecided"/> after the leader has replied or failed to.</summary>
    public IActorRef? Holder { get; init; }

    /// <summary>Whether it has so many keys that it is overdue only if its coordinator's node is down or has restarted.</summary>
    public bool MayNeedLonger { get; init; }
}

/// <summary>The chosen decision of an overdue part.</summary>
internal sealed record PartDecided(OverduePart Part, TransactionDecision Decision) : ILocalMessage;
