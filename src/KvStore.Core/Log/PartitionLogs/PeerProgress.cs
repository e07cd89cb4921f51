using System.Collections.Immutable;
using System.Runtime.InteropServices;
using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// What a member knows of the other members' progress. It decides which batches are kept for them, and announces the applied slot
/// until they have it, so that a stale copy is repaired even if the partition is idle. Owned by a <see cref="PartitionLog"/>.
/// </summary>
internal sealed class PeerProgress(LogMember member, LogOptions options, LogOutput output)
{
    private readonly Dictionary<NodeId, (LogPosition Applied, bool IsComplete)> _known = [];
    private readonly Dictionary<NodeId, (LogPosition After, TimeSpan Until)> _fetching = [];
    private readonly Dictionary<NodeId, LogPosition> _promisedAt = [];
    private ImmutableArray<NodeId> _members = [];
    private TimeSpan _pause;

    /// <summary>The time of the next announcement; null if all members are up to date.</summary>
    public TimeSpan? NextTick { get; private set; }

    public void Record(NodeId peer, LogPosition applied, bool isComplete)
    {
        ref var known = ref CollectionsMarshal.GetValueRefOrAddDefault(_known, peer, out _);
        if (known.Applied.Slot <= applied.Slot) known = (applied, isComplete);
    }

    /// <summary>Discards what is known, because members may have deleted their copies since.</summary>
    public void Forget() => _known.Clear();

    public void Forget(NodeId peer) => _known.Remove(peer);

    public void OnPromise(NodeId peer, LogPosition applied) => _promisedAt[peer] = applied;

    /// <summary>Whether the peer lacks so few batches that the reserve of a full disk can take them.</summary>
    public bool IsClose(NodeId peer)
    {
        var reported = _known.GetValueOrDefault(peer).Applied;
        var promised = _promisedAt.GetValueOrDefault(peer);
        var applied = reported.Slot > promised.Slot ? reported : promised;
        return applied.Slot >= member.State.Previous.Slot || IsWithin(applied, options.BatchBytes);
    }

    /// <summary>Keeps the batches that the peer's next fetch will ask for.</summary>
    public void OnFetch(NodeId peer, LogMessage.Fetch fetch, TimeSpan now)
    {
        var state = member.State;
        _fetching[peer] = (fetch.After.Slot < state.Trimmed.Slot ? state.Previous : fetch.After, now + 2 * options.LongestPause);
    }

    /// <summary>Keeps the batches that a peer will ask for after its image, as far as this member still has them.</summary>
    public void OnRetain(NodeId peer, LogPosition after, TimeSpan now)
    {
        var trimmed = member.State.Trimmed;
        _fetching[peer] = (after.Slot < trimmed.Slot ? trimmed : after, now + 2 * options.LongestPause);
    }

    public bool HasApplied(NodeId peer, ulong slot) =>
        _known.TryGetValue(peer, out var known) && known.IsComplete && known.Applied.Slot >= slot;

    /// <summary>Whether the peer lacks more than the last batch. Only the leader of that batch can tell.</summary>
    public bool IsBehind(NodeId peer)
    {
        var slot = member.State.Applied.Slot;
        return member.ChosenAt.Node == output.Self && slot > 1 && !HasApplied(peer, slot - 1);
    }

    /// <summary>Returns the position after which some member that is not too far behind needs the batches.</summary>
    public LogPosition NeededByMembers(in LogView view)
    {
        var state = member.State;
        var needed = state.Previous;
        // Full disks need the space more than a lagging member needs the batches.
        var retained = view.LacksSpace() ? options.MaxRetainedBytes : options.RetentionFor(view.RowBytes);
        foreach (var peer in view.List.AllPrimaries)
        {
            var applied = _known.TryGetValue(peer, out var known) ? known.Applied : state.Trimmed;
            if (peer != output.Self && IsWithin(applied, retained)) needed = LogPosition.Min(needed, applied);
        }
        return needed;
    }

    /// <summary>Returns the position, or an earlier one after which a fetching peer needs the batches.</summary>
    public LogPosition KeepAfter(LogPosition position, TimeSpan now)
    {
        foreach (var (peer, (after, until)) in _fetching)
        {
            if (now >= until || !IsWithin(after, options.MaxRetainedForFetch)) _fetching.Remove(peer);
            else position = LogPosition.Min(position, after);
        }
        return position;
    }

    public void AnnounceAt(TimeSpan time)
    {
        NextTick = time;
        _pause = options.ResendAfter;
    }

    /// <summary>Brings a pending announcement forward for a new leader, which then need not fetch the last batch.</summary>
    public void AnnounceTo(NodeId peer)
    {
        var slot = member.State.Applied.Slot;
        if (NextTick is not null && !member.ChosenAt.IsNone && peer != output.Self && !HasApplied(peer, slot))
            output.Send(peer, new LogMessage.Commit(slot, member.ChosenAt));
    }

    /// <summary>Takes over from an unreachable member that may have been announcing. The delay spares the failover.</summary>
    public bool TryTakeOver(in LogView view)
    {
        if (NextTick is not null || member.State.IsEmpty || view.List.AllPrimaries.All(view.IsUnsuspected)) return false;
        AnnounceAt(view.Now + options.LongestPause / 2);
        return true;
    }

    public void Advance(in LogView view)
    {
        if (_members != view.List.AllPrimaries) OnMembers(view.List.AllPrimaries, view.Now);
        if (!(view.Now >= NextTick)) return;
        var slot = member.State.Applied.Slot;
        NextTick = null;
        foreach (var peer in view.List.AllPrimaries)
        {
            if (peer == output.Self || HasApplied(peer, slot)) continue;
            if (view.IsUnsuspected(peer)) output.Send(peer, new LogMessage.Commit(slot, member.ChosenAt));
            NextTick = view.Now + _pause;
        }
        _pause = options.Doubled(_pause);
    }

    /// <summary>A member that has left may have been the only one that was announcing, so the others take over.</summary>
    private void OnMembers(ImmutableArray<NodeId> members, TimeSpan now)
    {
        foreach (var former in _members)
        {
            if (!members.Contains(former) && member.State.Applied.Slot > 0) AnnounceAt(now);
        }
        _members = members;
    }

    private bool IsWithin(LogPosition position, long bytes) =>
        position.Slot >= member.State.Trimmed.Slot && (long)member.State.Applied.Offset - (long)position.Offset <= bytes;
}
