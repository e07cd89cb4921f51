using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Gives a member that has lost its vote a new one, which covers all that the lost one may have decided. Owned by a
/// <see cref="PartitionLog"/>.
/// <para>Invariants: (1) it uses only standings from a later epoch than that of the loss, whose senders reject every ballot for
/// which the member may have voted; (2) unless an operator has decided, the senders vote and overlap every majority.</para>
/// </summary>
internal sealed class VoteRecovery(LogMember member, Standings standings, LogOutput output)
{
    private bool _acceptsRisk;

    /// <summary>Returns the store after which a member abstains. Its rows stay until a copy replaces them.</summary>
    /// <param name="readable">The member's state, if only its open batch is lost.</param>
    /// <param name="ring">The node's ring, which has logs.</param>
    public static LogEffect.Store Abstention(LogState? readable, Ring ring) => readable is null
        ? new(
            [LogChange.DeleteBatches.All], new LogState(ring.LogsSince!.Value) { CopyFrom = [], AbstainsSince = ring.Epoch },
            Synced: true)
        : new([], readable with { Accepted = Ballot.None, AbstainsSince = ring.Epoch }, Synced: true);

    /// <summary>An operator lets the member continue from the best copy, if too many members have lost their votes.</summary>
    public void AcceptRisk() => _acceptsRisk = true;

    public void Advance(in LogView view)
    {
        if (member.State.Abstains && member.State.AbstainsSince < view.Epoch) Recover(view);
        else if (member.State is { Abstains: false, IsComplete: false } && LogQuorums.IsRewinding(view, member.State)
            && SurvivedAloneAt(view) is not null)
            member.Salvage();
    }

    /// <summary>The epoch of a rewind that only this member survived, or null. The other members began without rows.</summary>
    private RingEpoch? SurvivedAloneAt(in LogView view) =>
        view.Ring.Rewinds.Of(view.Partition) is { } rewound && rewound.OnlySurvivor == output.Self ? rewound.Epoch : null;

    /// <summary>Every chosen batch is on a majority of the primaries that serve reads.</summary>
    private void Recover(in LogView view)
    {
        var (heard, hasHeardAll) = (new Dictionary<NodeId, LogMessage.Standing>(), true);
        foreach (var node in view.List.Primaries)
        {
            if (node == output.Self || view.Ring.IsLost(node)) continue;
            if (standings.Of(node, view.Epoch) is { HasVote: true } standing) heard[node] = standing;
            else hasHeardAll = false;
        }
        var voters = heard.Keys.Where(node => !heard[node].State.Abstains).ToHashSet();
        var isSafe = Electorate.Of(view.List.Primaries).IsBlockedBy(voters);
        var isForced = (_acceptsRisk || member.State.AbstainsSince < SurvivedAloneAt(view)) && hasHeardAll;
        if (!isSafe && !(isForced && standings.RequireRewind(member.State.AbstainsSince, view))) return;
        if (heard.Values.Any(other => other.State.Applied.Slot > member.State.Applied.Slot)) return;
        if (isSafe && member.State.Applied.Slot == 0 && SurvivedAloneAt(view) is null) member.Clear();
        else if (!member.State.IsComplete && isForced && HasBestRows(heard)) member.Salvage();
        if (!member.State.IsComplete) return;
        var open = heard.Values.Where(other => other.State.Applied.Slot == member.State.Applied.Slot)
            .MaxBy(other => other.State.Accepted);
        member.Adopt(
            heard.Values.Select(other => other.State.Promised).Append(member.State.Promised).Max(),
            open?.State.Accepted ?? Ballot.None, open?.Open);
    }

    /// <summary>Whether no member can give this one a copy. Of several that abstain at one slot, the lowest id wins.</summary>
    private bool HasBestRows(Dictionary<NodeId, LogMessage.Standing> heard)
    {
        var own = member.State;
        foreach (var (node, (_, other, _, _, _)) in heard)
        {
            if (other.IsComplete && other.Applied.Slot >= Math.Max(1, own.Trimmed.Slot)) return false;
            if (other.Abstains && other.Applied.Slot == own.Applied.Slot && node.CompareTo(output.Self) < 0) return false;
        }
        return true;
    }
}
