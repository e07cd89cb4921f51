using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Gives a member that has lost its vote a new one, which covers all that the lost one may have decided. Owned by a
/// <see cref="PartitionLog"/>.
/// <para>Invariants: (1) it uses only standings from a later epoch than that of the loss, whose senders reject every ballot for
/// which the member may have voted; (2) unless an operator has decided, the senders vote and overlap every majority.
/// <c>VoteRecoverySpec</c> and <c>LogHistorySpec</c> check that no chosen batch is lost.</para>
/// </summary>
internal sealed class VoteRecovery(LogMember member, Standings standings, LogOutput output)
{
    private bool _acceptsRisk;

    /// <summary>Returns the store after which a member abstains. Its rows stay until a copy replaces them.</summary>
    /// <param name="readable">The member's state, if only its open batch is lost.</param>
    /// <param name="ring">The node's ring, which has logs.</param>
    public static LogEffect.Store Abstention(LogState? readable, Ring ring) => readable is null
        ? new(
            [LogChange.DeleteBatches.All], new LogState(ring.LogsSince) { CopyFrom = [], AbstainsSince = ring.Epoch },
            Synced: true)
        : new([], readable with { Accepted = Ballot.None, AbstainsSince = ring.Epoch }, Synced: true);

    /// <summary>An operator lets the member continue from the best copy, if too many members have lost their votes.</summary>
    public void AcceptRisk() => _acceptsRisk = true;

    public void Advance(in LogView view)
    {
        if (member.State.Abstains)
        {
            // B accepts A's batch and loses that vote. C reports an empty open slot, and only then receives the proposal. A now
            // has a majority for a batch that B's new vote lacks. In a later epoch, C rejects A's ballot instead.
            if (member.State.AbstainsSince < view.Epoch) Recover(view);
            return;
        }
        if (member.State.IsComplete) return;

        // Once the rewound log has a new batch, other members have rows again, and this copy can end in the ordinary way.
        if (!LogQuorums.IsRewinding(view, member.State)) return;

        // All other members were lost while this one was taking a copy. It would wait forever for the remaining pages.
        if (SurvivedAloneAt(view) is not null) member.Salvage();
    }

    /// <summary>The epoch of a rewind that only this member survived, or null. The other members began without rows.</summary>
    private RingEpoch? SurvivedAloneAt(in LogView view) =>
        view.Ring.Rewinds.Of(view.Partition) is { } rewound && rewound.OnlySurvivor == output.Self ? rewound.Epoch : null;

    /// <summary>Every chosen batch is on a majority of the primaries that serve reads.</summary>
    private void Recover(in LogView view)
    {
        var heard = CollectStandings(view, out var hasHeardAll);

        // A and B choose a batch without C, and both lose their votes. A's standing says nothing about that batch.
        var voters = heard.Keys.Where(node => !heard[node].State.Abstains).ToHashSet();
        var votersOverlapEveryMajority = Electorate.Of(view.List.Primaries).IsBlockedBy(voters);

        // A rewind accepts only the losses that precede it. A vote that its survivor loses later needs a new decision.
        var operatorAcceptsRisk = _acceptsRisk || member.State.AbstainsSince < SurvivedAloneAt(view);

        // A member that has not replied may have the best copy, which the log would give up without need.
        var isForced = operatorAcceptsRisk && hasHeardAll;
        if (!votersOverlapEveryMajority)
        {
            // The lost vote may have chosen a batch together with a member that has not replied. Voting now could choose
            // another batch for the same slot.
            if (!isForced) return;

            // Other partitions may have applied the outbox entries of the batches that are given up. Without a rewind in the
            // ring, new entries would reuse their numbers, and be dropped as duplicates.
            var isRewindRecorded = standings.RequireRewind(member.State.AbstainsSince, view);
            if (!isRewindRecorded) return;
        }

        // A and B choose slot 7 without C. A applies it, so its open slot is empty, and B loses its vote. If B voted at slot 6,
        // B and C could choose another batch for slot 7.
        if (heard.Values.Any(other => other.State.Applied.Slot > member.State.Applied.Slot)) return;

        // If no member has applied a batch, none can offer a copy, and this one would abstain forever. But after a rewind that
        // only this member survived, the others are empty because they are new, and clearing would delete the only rows.
        var logHasNoRows = votersOverlapEveryMajority && member.State.Applied.Slot == 0 && SurvivedAloneAt(view) is null;
        var mustSalvage = !logHasNoRows && !member.State.IsComplete && isForced && HasBestRows(heard);
        if (logHasNoRows) member.Clear();
        if (mustSalvage)
        {
            // A and B choose a batch, all three members become incomplete, and B loses its vote. Salvaging skips the slot that
            // is still open on A, so it gives up that batch although A and C vote.
            var isRewindRecorded = standings.RequireRewind(member.State.AbstainsSince, view);
            if (!isRewindRecorded) return;
            member.Salvage();
        }

        // The source of the copy may still fail. An operator can then salvage these rows only if the member still abstains.
        if (!member.State.IsComplete) return;

        Invariant.Check(member.State.AbstainsSince < view.Epoch, "a vote is recovered only in a later epoch");
        Invariant.Check(votersOverlapEveryMajority || isForced, "only an operator gives up chosen batches");
        AdoptVote(heard);
    }

    /// <summary>Returns the standings of this epoch from the other primaries that are not lost.</summary>
    private Dictionary<NodeId, LogMessage.Standing> CollectStandings(in LogView view, out bool hasHeardAll)
    {
        var heard = new Dictionary<NodeId, LogMessage.Standing>();
        hasHeardAll = true;
        foreach (var node in view.List.Primaries)
        {
            // A lost member may never reply, and a forced recovery would wait for it forever.
            if (node == output.Self || view.Ring.IsLost(node)) continue;

            // Only a reply to a member that abstains carries the open batch. From another standing, this member would adopt a
            // ballot without its batch, and could not report that batch to the next leader.
            if (standings.Of(node, view.Epoch) is { HasVote: true } standing) heard[node] = standing;
            else hasHeardAll = false;
        }
        return heard;
    }

    /// <summary>Whether no member can give this one a copy. Of several that abstain at one slot, the lowest id wins.</summary>
    private bool HasBestRows(Dictionary<NodeId, LogMessage.Standing> heard)
    {
        var own = member.State;
        foreach (var (node, standing) in heard)
        {
            var other = standing.State;

            // A complete member can fetch the batches that it lacks from this one, and then serve a copy. Salvaging would replace
            // its intact rows with damaged ones. At slot 0 it has no rows to offer.
            if (other.IsComplete && other.Applied.Slot >= Math.Max(1, own.Trimmed.Slot)) return false;

            // If two members salvaged their rows, each would make its own batch for the same slot, and the log would fork.
            var isTied = other.Abstains && other.Applied.Slot == own.Applied.Slot;
            if (isTied && node.CompareTo(output.Self) < 0) return false;
        }
        return true;
    }

    private void AdoptVote(Dictionary<NodeId, LogMessage.Standing> heard)
    {
        // A and B choose a batch, which is still in A's open slot when B loses its vote. Unless B adopts it, A can fail, and B
        // and C can choose another one. The open batch of a member that is behind belongs to an earlier slot.
        var open = heard.Values.Where(other => other.State.Applied.Slot == member.State.Applied.Slot)
            .MaxBy(other => other.State.Accepted);
        var promised = heard.Values.Select(other => other.State.Promised).Append(member.State.Promised).Max();
        member.Adopt(promised, open?.State.Accepted ?? Ballot.None, open?.Open);
    }
}
