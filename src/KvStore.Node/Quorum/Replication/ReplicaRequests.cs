using Akka.Actor;
using KvStore.Core;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.Actors;
using KvStore.Node.Counting;
using KvStore.Node.Listing;
using KvStore.Wire;
using static KvStore.Node.Replication.ReplicaMessages;

namespace KvStore.Node.Replication;

/// <summary>
/// Passes the reads, writes and votes of coordinators to a <see cref="Core.Replication.Replica"/>. Reads that need no disk access
/// run inline. Owned by a <see cref="ReplicaServer"/>; not thread-safe.
/// </summary>
internal sealed class ReplicaRequests(ReplicaContext context, ReplicaComponents parts, ReplicaSession session, ReplicaGate gate)
{
    private Replica Replica => parts.Driver.Replica;

    private List<ReplicaEffect> Effects => parts.Driver.Effects;

    private ReplicaTime Now => parts.Driver.Now;

    /// <summary>
    /// Replies to an entry of <see cref="BatchProtocol.ReadKeys"/>, whose epoch this node has, with stored bytes. Returns false
    /// if the entry needs <see cref="OnRead"/>.
    /// </summary>
    public bool TryReplyWithBytes(RingEpoch epoch, BucketKey key, Requester from)
    {
        context.Sizes.RecentIn(key.Bucket)?.Touch(key.Key);
        if (!parts.Lifecycle.IsOpen) return false;
        var ring = context.Ring;
        var isFenceBehind = ring.EpochOf(parts.Partition) > Replica.Fence;
        if (isFenceBehind) return false;

        var renewed = ring.AtFence(parts.Partition, epoch, Replica.Fence);
        if (!Replica.CanReplyWithBytes(renewed, key))
        {
            if (!Replica.TryReadChanging(renewed, key, out var before)) return false;
            parts.Slot.Pass.ReplyWithState(from, before, isChanging: true);
            return true;
        }
        if (!parts.Disk.TryReadBytes(key, from.AcceptsHeader, out var stored)) return false;
        parts.Slot.Pass.Reply(from, stored, isChanging: false);
        return true;
    }

    public void OnRead(ReplicaProtocol.ReadReplica m, Requester from)
    {
        var isAdmitted = gate.Admit(m, from);
        if (!isAdmitted) return;
        var isTermUnconfirmed = !m.Term.IsNone && !Replica.IsConfirmed(m.Term);
        if (isTermUnconfirmed)
        {
            ConfirmTerm(m, from);
            return;
        }
        if (parts.Repair.IsLost(m.Key))
        {
            gate.Refuse(from, Refusal.Unreadable);
            return;
        }
        if (m.Term.IsNone && !m.IsInspection) context.Sizes.RecentIn(m.Key.Bucket)?.Touch(m.Key.Key);
        if (m.IsPlain && Replica.CanReadDirectly(Renewed(m.Epoch), m.Key) && parts.Disk.TryRead(m.Key) is { } held)
        {
            parts.Slot.Pass.Reply(from, new ReplicaProtocol.ReplicaRead(context.Self, Replica.ReadReplyOf(m.Key, held)));
            return;
        }
        var call = parts.Calls.Add(from);
        if (!m.IsPlain) parts.Calls.AddRead(call, m);
        Replica.OnRead(call, Renewed(m.Epoch), m.Key, Now, Effects);
        session.Perform();
    }

    public void OnMint(MintReplica m, Requester from)
    {
        var isAdmitted = gate.AdmitWrite(m, from);
        if (!isAdmitted) return;
        if (parts.Repair.IsLost(m.Key))
        {
            gate.Refuse(from, Refusal.NotReady);
            return;
        }
        Replica.OnCoordinate(parts.Calls.Add(from), Renewed(m.Epoch), m.Key, m.Write, m.FallbackFor, Now, Effects);
        session.Perform();
    }

    public void OnBatch(RunBatch m, Requester from)
    {
        var isAdmitted = gate.AdmitWrite(m, from);
        if (!isAdmitted) return;
        if (parts.Repair.IsLost(m.Peek()))
        {
            gate.Refuse(from, Refusal.NotReady);
            return;
        }
        var batch = m.Take();
        Replica.OnBatch(parts.Calls.Add(from, m, batch), Renewed(m.Epoch), batch, Now, Effects);
        session.Perform();
    }

    public void OnStore(ReplicaProtocol.StoreReplica m, Requester from)
    {
        var isAdmitted = gate.AdmitWrite(m, from);
        if (!isAdmitted) return;
        var call = parts.Calls.Add(from);
        var origin = new Replicated(m.Term, m.Answers)
        {
            ReadClocks = m.ReadClocks,
            LacksValue = m.LacksValue,
            UsesReserve = m.OnlyRemoves,
        };
        if (m.Others.IsEmpty) Replica.OnMerge(call, Renewed(m.Epoch), m.Key, m.Set, m.FallbackFor, Now, Effects, origin);
        else
            Replica.OnMergeMultiKey(
                call, Renewed(m.Epoch), [new KeyState(m.Key, m.Set), .. m.Others], m.FallbackFor, origin, Now, Effects);
        session.Perform();
    }

    /// <summary>A replica that is not open keeps the part, and later asks for its decision.</summary>
    public void OnPartCommitted(BatchProtocol.PartCommit m)
    {
        if (!parts.Lifecycle.IsOpen) return;
        parts.Reservations.OnCommitted(m.Transaction, m.Stamp);
        session.Perform();
    }

    /// <summary>Also runs while the replica closes or deletes buckets, because both wait for the proposals to end.</summary>
    public void OnVerdict(Verdict m)
    {
        if (parts.Lifecycle.IsOpening) return;
        Replica.OnVerdict(m.Proposal, m.Value, Now, Effects);
        session.Perform();
    }

    public void OnPreVote(LeaderProtocol.RequestPreVote m, Requester from)
    {
        var isAdmitted = gate.Admit(m, from);
        if (isAdmitted) parts.Slot.Pass.Reply(from, parts.Voting.PreVoteOn(m));
    }

    public void OnPromise(LeaderProtocol.PromiseTerm m, Requester from)
    {
        var isAdmitted = gate.Admit(m, from);
        if (!isAdmitted) return;
        Replica.OnPromise(parts.Calls.Add(from), m.Term, Effects);
        session.Perform();
    }

    /// <summary>Lists keys if this replica is a complete primary. A reader does the scan and replies.</summary>
    public void OnList(ReplicaProtocol.ListReplica m, Requester from, bool hasWaited = false)
    {
        var isAdmitted = gate.Admit(m, from);
        if (!isAdmitted) return;
        var refusal = Replica.RefusesListing(Renewed(m.Epoch));
        if (refusal != Refusal.None) gate.Refuse(from, refusal);
        else if (context.Ring.Buckets.Find(m.Bucket) is not { } bucket) gate.Refuse(from, Refusal.StaleEpoch);
        else if (bucket.IsStrong) gate.Refuse(from, Refusal.NotReady);
        else if (m.Stored is not null)
        {
            var reserved = parts.Reservations.KeysIn(m.Bucket);
            parts.Disk.Send(new StoredListing(parts.Disk.Owner, context.Self, m, reserved, from.ReplyTo));
        }
        else
        {
            // A client may have seen another part of a transaction, and would miss the keys that it creates here.
            var isDelayed = !hasWaited && parts.Reservations.TryDelay(m, m.Bucket, from.ReplyTo);
            if (!isDelayed) parts.Indexes.List(m, bucket, parts.Driver.Size, Now.WallMilliseconds, from.ReplyTo);
        }
    }

    /// <summary>Counts keys if this replica is a complete primary.</summary>
    public void OnCount(ReplicaProtocol.CountReplica m, Requester from, bool hasWaited = false)
    {
        var isAdmitted = gate.Admit(m, from);
        if (!isAdmitted) return;
        var refusal = Replica.RefusesListing(Renewed(m.Epoch));
        if (refusal != Refusal.None) gate.Refuse(from, refusal);
        else if (context.Ring.Buckets.Find(m.Bucket) is { IsStrong: true }) gate.Refuse(from, Refusal.NotReady);
        // A node that does not know of the pause can still acknowledge a write that this replica is storing.
        else if (!session.Applied.Paused.IsEmpty && Replica.ConfirmedFence < Replica.Fence) RepeatAfterFence(m, from.ReplyTo);
        // The transaction may have been acknowledged, and its keys would be missed.
        else if (parts.Reservations.HasAnyInPausedBucket) gate.Refuse(from, Refusal.Reserved);
        else
        {
            var isDelayed = !hasWaited && !m.IsEstimate && parts.Reservations.TryDelay(m, m.Bucket, from.ReplyTo);
            if (!isDelayed) parts.Counts.Handle(new CountMessage.Asked(m, from.ReplyTo));
        }
    }

    /// <summary>
    /// Refuses a leader's read of a superseded term. Otherwise the replica first promises the term durably and finishes the calls
    /// of lower terms, and then handles the read again.
    /// </summary>
    private void ConfirmTerm(ReplicaProtocol.ReadReplica read, Requester from)
    {
        if (read.Term < Replica.Promised)
        {
            gate.Refuse(from, Refusal.StaleTerm);
            return;
        }
        Invariant.Check(!from.IsEntry, "a read in a term comes alone, so its reply needs no index");
        parts.Voting.ReadAfterPromise(read, from.ReplyTo);
        session.Perform();
    }

    /// <summary>Handles a request again once all calls of earlier epochs have ended.</summary>
    private void RepeatAfterFence(object request, IActorRef requester)
    {
        var call = parts.Calls.Add(_ => parts.Slot.Address.Tell(request, requester));
        Replica.OnFence(call, Replica.Fence, Replica.Role, Effects);
        session.Perform();
    }

    private RingEpoch Renewed(RingEpoch epoch) => session.Applied.AtFence(parts.Partition, epoch, Replica.Fence);
}
