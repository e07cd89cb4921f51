namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Deletes the old batches of an idle log. Otherwise only a later write would, and until then they would keep the values of
/// deleted rows on disk and in backups. Owned by a <see cref="PartitionLog"/>.
/// <para>Invariant: it deletes no batch that another member has yet to apply.</para>
/// </summary>
internal sealed class IdleTrim(LogMember member, PeerProgress peers, LogOptions options, LogOutput output)
{
    private ulong _slot;
    private TimeSpan _idleAt;

    public TimeSpan? NextTick { get; private set; }

    private bool HasOldBatches => member.State.Trimmed.Slot < member.State.Previous.Slot;

    /// <param name="isIntact">Whether the member's copy needs no repair, which would replace the batches anyway.</param>
    /// <param name="view">The current view.</param>
    public void Advance(bool isIntact, in LogView view)
    {
        NextTick = null;
        if (!isIntact || !HasOldBatches) return;
        if (_slot != member.State.Applied.Slot)
        {
            _slot = member.State.Applied.Slot;
            _idleAt = view.Now + options.TrimAfter;
        }
        if (view.Now < _idleAt)
        {
            NextTick = _idleAt;
            return;
        }

        // A follower learns the progress of the others only from their replies to an announcement.
        if (!HaveAllCaughtUp(view))
        {
            if (peers.NextTick is null) peers.AnnounceAt(view.Now);
            return;
        }
        member.TrimTo(peers.KeepAfter(member.State.Previous, view.Now));

        // The batches of a recent fetch are kept for a while.
        if (HasOldBatches) NextTick = view.Now + options.TrimAfter;
    }

    private bool HaveAllCaughtUp(in LogView view)
    {
        foreach (var peer in view.List.AllPrimaries)
        {
            if (peer != output.Self && !peers.HasApplied(peer, member.State.Previous.Slot)) return false;
        }
        return true;
    }
}
