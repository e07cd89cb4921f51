using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Transactions;

namespace KvStore.Core.Replication;

/// <summary>
/// Computes the state of a key after a call: a read, merge, client write, batch of commands, drop or reap. Owned by one
/// <see cref="Replica"/>; not thread-safe.
/// <para>Invariant: a method that returns false has ended the call, with a read reply or a refusal. Otherwise the call stays in
/// flight until the new state is stored.</para>
/// </summary>
internal sealed class CallEvaluator(ReplicaState state, KeyQueues queues, ClientWrites writes, RetiredEvents retired)
{
    private PartEvaluator Parts => field ??= new PartEvaluator(state, writes);

    /// <summary>
    /// The writes seen here, used to recognize late copies of purged keys. Empty on a fallback, which also deletes live keys
    /// after it has handed them off.
    /// </summary>
    private SeenEvents SeenAsPrimary => state.Role == ReplicaRole.Primary ? state.Seen : SeenEvents.None;

    /// <summary>Returns a merge for this key that must first fetch a large object's members from a peer, or null.</summary>
    public LargeMerge? MergeNeedingFetch(ReplicaCall call, int keyIndex, BucketKey key, SiblingSet held)
    {
        if (call.IsConditionalMerge || (call.Set is { Cells.IsLarge: false } && !held.Cells.IsLarge))
            return null;
        for (var i = 0; call.StateAt(keyIndex, i) is { } incoming; i++)
        {
            if (!held.Cells.IsLarge && !incoming.Cells.IsLarge)
                continue;
            if (MergeOf(call, key, held, incoming) is not { NeedsFetch: true } merge || call.HasFetched(incoming))
                continue;

            // A fetch is stored alone, so it starts from the stored cells even if the call renames them.
            return state.Reserved.RenamingFrom(key, held) is null ? merge with { Held = held } : null;
        }

        return null;
    }

    /// <summary>Applies a single-key call to <paramref name="next"/>.</summary>
    public bool TryApply(PendingKey pending, ReplicaCall call, ref SiblingSet next, ReplicaTime time, List<ReplicaEffect> effects)
    {
        try
        {
            return Apply(pending, call, ref next, time, effects);
        }
        catch (CellsException failure)
        {
            return RefuseUnreadable(call, failure, effects);
        }
    }

    /// <summary>Applies a multi-key call to the states of its keys.</summary>
    public bool TryApplyMultiKey(ReplicaCall call, SiblingSet[] next, ReplicaTime time, List<ReplicaEffect> effects)
    {
        for (var i = 0; call.IsConditionalMerge && i < next.Length; i++)
        {
            if (!MeetsCondition(call, i, call.Keys![i].Key, next[i]))
                return Refuse(call, Refusal.ConditionFailed, effects);
        }

        if (call.States is [var first, ..] && PartKeys.IsRecord(first.Key)
            && PartRecords.LacksResults(state.Reserved, next[0], call.States))
            return Refuse(call, Refusal.Busy, effects);

        if (!state.Reserved.IsEmpty && ChangesAnySource(call, next))
            return Refuse(call, Refusal.Busy, effects);

        if (call.Kind == CallKind.Discard && next[0].Cells.IsLarge)
        {
            state.OnDamageFound(call.Keys![0].Key, effects);
            next[0] = SiblingSet.Empty;
        }

        try
        {
            // A part's record comes first. It must not count as ended if the merge of a result throws.
            for (var i = call.States.Length - 1; i >= 0; i--)
            {
                if (i == 0 && PartRecords.LacksSource(state.Reserved, call.States, next))
                    return Refuse(call, Refusal.Busy, effects);
                next[i] = Merge(call, call.Keys![i].Key, next[i], call.States[i].Set, time);
            }

            return call.Batch is null || RunBatch(call, next, time, effects);
        }
        catch (CellsException failure)
        {
            return RefuseUnreadable(call, failure, effects);
        }
    }

    /// <summary>Records the requests, timestamps and conflicts of a merge that a fetch has computed.</summary>
    public void ObserveFetched(PendingKey pending, SiblingSet incoming, SiblingSet merged, ReplicaTime time)
    {
        if (IsConflict(pending.StoredState!, incoming, merged))
            state.Replies.RecentConflicts.Add(pending.Key, time.Now);
        writes.Observe(pending.StoredState!, merged, time);
    }

    /// <summary>Undoes what computing a proposal has recorded.</summary>
    public void OnDiscarded(Proposal proposal, ReplicaTime time, List<ReplicaEffect> effects)
    {
        writes.OnDiscarded(proposal);
        if (proposal.MayHaveSpread)
            state.OnProposalLost(proposal, time.Now, effects);
    }

    private bool Apply(PendingKey pending, ReplicaCall call, ref SiblingSet next, ReplicaTime time, List<ReplicaEffect> effects)
    {
        switch (call.Kind)
        {
            case CallKind.Read:
                queues.End(call, new ReplicaEffect.Answered(call.Id, state.ReplyTo(pending.Key, pending.StoredState!)), effects);
                return false;
            case CallKind.Merge:
                if (call.IsConditionalMerge && !MeetsCondition(call, 0, pending.Key, next))
                    return Refuse(call, Refusal.ConditionFailed, effects);
                if (!state.Reserved.IsEmpty && Bypasses(call, pending.Key, next))
                    return Refuse(call, Refusal.Reserved, effects);
                if (!state.Reserved.IsEmpty && ChangesSource(call, 0, pending.Key, next))
                    return Refuse(call, Refusal.Busy, effects);
                var incoming = call.LacksValue ? KeptValue.Restore(call.Set!, next) : call.Set;
                if (incoming is null)
                    return Refuse(call, Refusal.ConditionFailed, effects);
                next = Merge(call, pending.Key, next, incoming, time);
                return true;
            case CallKind.Coordinate:
                if (call.Write is not null && !state.ReservationsOf(pending.Key).IsEmpty)
                    return Refuse(call, Refusal.Reserved, effects);
                if (call.Batch is not null && !state.Reserved.IsEmpty && ChangesSource(call, 0, pending.Key, next))
                    return Refuse(call, Refusal.Busy, effects);
                if (call.IsConditionalWrite && !CanVouch(pending.Key, next, call.Term))
                    return Refuse(call, Refusal.ConditionFailed, effects);
                return call.Write is { } write
                    ? Write(call, write, ref next, time, effects)
                    : RunBatch(call, new Span<SiblingSet>(ref next), time, effects);
            case CallKind.Drop:
                if (state.Role == ReplicaRole.Primary || !pending.MayDrop(next, call) || (call.IfRetired && !retired.CoversAll))
                    return true;
                next = SiblingSet.Empty;
                state.OnDropped(effects);
                return true;
            case CallKind.Reap or CallKind.Forget:
                if (IsReserved(pending.Key))
                    return true;
                if (next.Hash == call.Hash && (call.Kind == CallKind.Forget || state.CanReap(next, time)))
                    next = next.IsPlain || call.Kind == CallKind.Forget ? SiblingSet.Empty : EndObject(next, effects);
                return true;
            default:
                throw new InvariantViolationException($"No such call: {call.Kind}.");
        }
    }

    /// <summary>Whether it is a reserved key, or the record of a prepared part, which only a decision removes.</summary>
    private bool IsReserved(BucketKey key) => PartKeys.IsRecord(key) || !state.ReservationsOf(key).IsEmpty;

    /// <summary>
    /// Whether a merge comes from a leader that has missed a prepared part. Its commands, which have replies, find the part when
    /// they read. Its plain writes read nothing.
    /// </summary>
    private bool Bypasses(ReplicaCall merge, BucketKey key, SiblingSet held) => PartKeys.IsRecord(key)
        ? PartRecords.LacksResults(state.Reserved, held, [new(key, merge.Set!)])
        : !merge.Term.IsNone && merge.Replies.IsEmpty && !held.Context.Covers(merge.Set!.Context)
            && state.Reserved.IsBypassedBy(key, merge.Set.Context);

    private bool ChangesAnySource(ReplicaCall call, SiblingSet[] held)
    {
        for (var i = 0; i < held.Length; i++)
        {
            if (ChangesSource(call, i, call.Keys![i].Key, held[i]))
                return true;
        }

        return false;
    }

    /// <summary>
    /// Whether a call would change the cells that a prepared part renames, without ending that part. They are the only copy of
    /// the part's result: if a repair changed them at each primary, none could commit it.
    /// </summary>
    private bool ChangesSource(ReplicaCall call, int keyIndex, BucketKey key, SiblingSet held)
    {
        if (state.Reserved.RenamingFrom(key, held) is not { } part)
            return false;
        for (var i = 0; call.StateAt(keyIndex, i) is { } incoming; i++)
        {
            var mayRemoveReaped = call.SeenBySender != SeenEvents.None && incoming.Cells.Sum != held.Cells.Sum;
            if (held.Context.Covers(incoming.Context) && !mayRemoveReaped)
                continue;

            // No fetch has preceded this merge, which therefore must not need one.
            if (!call.Ends(part) || (call.Batch is null && MergeOf(call, key, held, incoming).NeedsFetch))
                return true;
        }

        return false;
    }

    /// <summary>Whether a quorum read of this replica would have told the leader nothing new about a key.</summary>
    private bool MeetsCondition(ReplicaCall merge, int keyIndex, BucketKey key, SiblingSet held) =>
        CanVouch(key, held, merge.Term) && !merge.StateAt(keyIndex, 0)!.Cells.IsLarge
        && keyIndex < merge.ReadClocks.Length && merge.ReadClocks[keyIndex].Covers(held.Context);

    /// <summary>Whether this copy of a key can take the place of a reply to a leader's quorum read.</summary>
    private bool CanVouch(BucketKey key, SiblingSet held, Term term) =>
        state.Meta.IsCompletePrimary && state.Terms.IsConfirmed(term) && !held.Cells.IsLarge
        && state.ReservationsOf(key).IsEmpty && !state.IsDamaged(key);

    private SiblingSet Merge(ReplicaCall call, BucketKey key, SiblingSet held, SiblingSet incoming, ReplicaTime time)
    {
        if (PartKeys.IsRecord(key))
            return PartRecords.Merge(state.Reserved, key, held, incoming, seen: SeenAsPrimary);
        writes.Observe(held, incoming, time);
        var merged = MergeOf(call, key, held, incoming).Result();
        if (IsConflict(held, incoming, merged))
            state.Replies.RecentConflicts.Add(key, time.Now);
        return merged;
    }

    /// <summary>
    /// Whether a merge shows concurrent writes, after which cached replies are unreliable. Increments and touches leave no second
    /// head, but two leaders may have replied with the same number, or one may have renewed a lock that the other has granted.
    /// </summary>
    private static bool IsConflict(SiblingSet held, SiblingSet incoming, SiblingSet merged) =>
        merged.HeadCount > 1
        || (!incoming.Context.Covers(held.Context) && !held.Context.Covers(incoming.Context)
            && (MayHideConflict(held) || MayHideConflict(incoming)));

    private static bool MayHideConflict(SiblingSet input) => !input.IsPlain || Touches.HasAny(input);

    private LargeMerge MergeOf(ReplicaCall call, BucketKey key, SiblingSet held, SiblingSet incoming)
    {
        var merge = new LargeMerge(held, incoming, SeenAsPrimary, call.SeenBySender);
        return call.Renames is { } renames ? renames.Adjust(key, merge, call.StoredCellsOf) : merge;
    }

    private bool Write(ReplicaCall call, WriteRequest write, ref SiblingSet next, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (state.Terms.Refuses(call.Term))
            return Refuse(call, Refusal.StaleTerm, effects);
        // This node has just started. If its clock is ahead, the write could win against those of the next leader.
        if (time.Majority.IsUnknown && !call.Term.IsNone)
            return Refuse(call, Refusal.NotReady, effects);
        var refusal = writes.Apply(write, next, state.Incarnation, SeenAsPrimary, time, out var dot, out var after);
        // No other primary checks a refusal, and the collection may be a stale copy of a key that is now a string.
        if (refusal == Refusal.WrongType && write.IsConditional)
            return Refuse(call, Refusal.ConditionFailed, effects);
        if (refusal != Refusal.None)
            return Refuse(call, refusal, effects);
        next = after;
        call.Result = dot;
        return true;
    }

    private bool RunBatch(ReplicaCall call, Span<SiblingSet> next, ReplicaTime time, List<ReplicaEffect> effects)
    {
        var batch = call.Batch!;
        if (state.Terms.Refuses(call.Term)) return Refuse(call, Refusal.StaleTerm, effects);
        // After the deadline the coordinator has stopped, so the proposal would get no verdict and would block its keys.
        if (call.IsProposal && time.Now > batch.Deadline) return Refuse(call, Refusal.Expired, effects);
        // A batch that skipped the quorum read relies on the local copy. If that was lost, the refusal makes the leader read the
        // key from the other primaries.
        var reliesOnLostCopy = false;
        foreach (var key in batch.Keys) reliesOnLostCopy |= state.ClearLossSinceBatch(key.Name) && !key.NeedsQuorumRead;
        if (reliesOnLostCopy) return Refuse(call, Refusal.NotReady, effects);
        for (var i = 0; i < next.Length; i++)
        {
            if (batch.IsConditional && !CanVouch(batch.Keys[i].Name, next[i], call.Term))
                return Refuse(call, Refusal.ConditionFailed, effects);
            foreach (var peerState in batch.Keys[i].PeerStates)
                next[i] = Merge(call, batch.Keys[i].Name, next[i], peerState, time);
            if (time.IsExpiryUncertain(next[i]) && batch.Part is not { Finishes: true })
                return Refuse(call, Refusal.NotReady, effects);
        }

        // An earlier leader's last write may appear later, and must not win against this batch.
        if (batch.Mandate is { } mandate) writes.Follow(mandate.Latest, time);
        if (batch.Part is { } step)
        {
            var refusal = Parts.Run(batch, step, next, time);
            call.Replies = batch.Answers;
            return refusal == Refusal.None || Refuse(call, refusal, effects);
        }

        batch.Run(next, state.Replies, time, state.Reserved);
        // Without a change, no other primary would check what was read, so the replies must be neither sent nor cached.
        if (batch.IsConditional && !batch.HasChanges) return Refuse(call, Refusal.ConditionFailed, effects);
        for (var i = 0; i < next.Length; i++)
        {
            if (batch.Keys[i].Write(batch.Keys[i].PolicyIn(batch.Bucket), batch.LeavesExpiriesToMajority) is { } write
                && !Write(call, write, ref next[i], time, effects))
                return false;
        }

        batch.OnMinted(next);

        // The batch returns to its sender before the change is stored and these replies are cached.
        call.Replies = batch.Answers;
        return true;
    }

    /// <summary>
    /// Replaces a deleted or expired object with a tombstone. If no dot is available, the next purge (reap round) retries.
    /// </summary>
    private SiblingSet EndObject(SiblingSet dead, List<ReplicaEffect> effects)
    {
        if (state.Incarnation.Current is null)
            state.Incarnation.RequestNew(effects);
        return state.Incarnation.TryMint(out var dot) ? ObjectWrites.End(dead, dot) : dead;
    }

    private bool RefuseUnreadable(ReplicaCall call, CellsException failure, List<ReplicaEffect> effects)
    {
        if (failure.Problem == CellsProblem.Damaged)
            effects.Add(new ReplicaEffect.PageLost(failure.Key));
        return Refuse(call, Refusal.Unreadable, effects);
    }

    private bool Refuse(ReplicaCall call, Refusal refusal, List<ReplicaEffect> effects)
    {
        queues.Refuse(call, refusal, effects);
        return false;
    }
}
