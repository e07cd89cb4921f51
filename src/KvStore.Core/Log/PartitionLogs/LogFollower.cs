using KvStore.Core.Identity;
using KvStore.Core.Paxos;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Handles the proposals that reach a member. Those that it cannot accept yet wait while it catches up, so that it can close the
/// gap to a leader that keeps proposing. Owned by a <see cref="PartitionLog"/>.
/// </summary>
internal sealed class LogFollower(
    LogMember member, CatchUp catchUp, PeerProgress peers, Standings standings, LogOptions options, LogOutput output)
{
    private const int MaxDeferred = 64;

    private readonly Queue<(NodeId Leader, LogMessage.Accept Accept)> _deferred = new();
    private long _deferredBytes;
    private (Ballot Ballot, ulong Slot) _lastWhileFull;

    public bool HasDeferred => _deferred.Count > 0;

    public void OnAccept(NodeId leader, LogMessage.Accept accept, in LogView view)
    {
        if (member.Rejects(leader, accept.Ballot, view)) return;
        // The page of a copy is usable only at the slot at which it was read.
        var awaitsPage = leader != output.Self && (!member.State.IsComplete || (catchUp.IsDamaged && catchUp.IsFetching));
        if (!awaitsPage) member.Learn(accept.Slot - 1, accept.PreviousChosenAt, view.Now);
        catchUp.OnAhead(leader, accept.Slot - 1);
        if (accept.Slot <= member.State.Applied.Slot)
            output.Send(leader, new LogMessage.Progress(member.State.Applied, member.State.IsComplete));
        else if (awaitsPage || !member.CanAccept(accept.Slot) || (leader != output.Self && AwaitsDisk(accept.Batch, view)))
        {
            if (view.IsDiskFull && IsRepeated(accept)) catchUp.OnNeeded(accept.Slot - 1);
            Defer(leader, accept);
        }
        else if (!accept.Batch.Follows(member.State)) standings.OnDifference(leader, accept.Slot - 1, view);
        else if (leader == output.Self || !view.IsDiskFull || IsRepeated(accept))
            member.Accept(leader, accept, peers.KeepAfter(accept.KeepAfter, view.Now));
    }

    /// <summary>
    /// Handles the deferred proposals again. Called when the member has caught up or its disk has made progress.
    /// </summary>
    public void Resume(in LogView view)
    {
        for (var count = _deferred.Count; count > 0; count--)
        {
            var (leader, accept) = Dequeue();
            if (accept.Slot > member.State.Applied.Slot && !standings.IsForeign(leader)) OnAccept(leader, accept, view);
        }
    }

    /// <summary>
    /// A member with a full disk uses its reserved space only if the leader repeats a proposal, and so needs this vote. Otherwise
    /// the open slot would block the deletes that free space.
    /// </summary>
    private bool IsRepeated(LogMessage.Accept accept)
    {
        var isRepeated = _lastWhileFull == (accept.Ballot, accept.Slot);
        _lastWhileFull = (accept.Ballot, accept.Slot);
        return isRepeated;
    }

    /// <summary>A large batch is too large to defer, and sending it again costs more than holding it through a stall.</summary>
    private bool AwaitsDisk(LogBatch batch, in LogView view) =>
        member.IsDiskBehind(view) && !(batch.IsLarge && batch.Encoded.Length <= view.SpareBytes);

    private void Defer(NodeId leader, LogMessage.Accept accept)
    {
        _deferred.Enqueue((leader, accept));
        _deferredBytes += accept.Batch.Encoded.Length;
        // A dropped proposal is fetched, or sent again if the leader needs this vote.
        while (_deferred.Count > MaxDeferred || _deferredBytes > options.BatchBytes / 4) Dequeue();
    }

    private (NodeId, LogMessage.Accept) Dequeue()
    {
        var first = _deferred.Dequeue();
        _deferredBytes -= first.Accept.Batch.Encoded.Length;
        return first;
    }
}
