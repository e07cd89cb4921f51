using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Strong;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Starts the work that no client asks for: finishing an open slot, sweeping, verifying, delivering the outbox and sealing. The
/// leader does it at once. If there is none, or it falls silent, the reachable members take over one after another, in the order
/// of the preference list. Owned by a <see cref="PartitionLog"/>.
/// </summary>
internal sealed class LogDuties(LogMember member, LogLeader leader, PeerProgress peers, LogOptions options, LogOutput output)
{
    private static readonly TimeSpan LongestSleep = TimeSpan.FromHours(1);

    private LogCall? _call;
    private TimeSpan? _waitingSince;
    private TimeSpan _pause;
    private (RingEpoch Epoch, ulong Slot)? _sealRequest;
    private (Ring? Ring, RingEpoch SweptAt, bool Result) _hasGoneBuckets;

    public TimeSpan? NextTick { get; private set; }

    /// <summary>Records a sign of life from a leader.</summary>
    public void OnLeaderHeard() => _waitingSince = null;

    /// <summary>Records a leader's proposal, which is a sign of life unless it lacks the seal that is due.</summary>
    public void OnProposal(LogBatch batch, in LogView view)
    {
        // The move coordinator asks no leader that is declared lost, or that it cannot reach. If such a leader's writes kept
        // postponing the takeover, the log would never be sealed, and the ring change would never end.
        var lacksSeal = leader.ShouldSeal && batch.Agenda.Seal != LogQuorums.SealOf(view.List);
        if (!lacksSeal) OnLeaderHeard();
    }

    /// <summary>Begins to seal the log for the move whose first phase began in this epoch or earlier.</summary>
    public void RequestSeal(RingEpoch epoch, TimeSpan now)
    {
        if (_sealRequest?.Epoch != epoch)
        {
            _sealRequest = (epoch, member.State.Applied.Slot);
            peers.Forget();
        }
        peers.AnnounceAt(now);
    }

    /// <summary>Whether this member knows that the new primaries have every batch, and will get every later one.</summary>
    public bool IsSealed(RingEpoch epoch, in LogView view) =>
        (member.State.IsEmpty && !LogQuorums.IsRewinding(view, member.State))
        || (member.State.Agenda.Epoch >= epoch && member.State.Agenda.Seal == LogQuorums.SealOf(view.List));

    public void OnReply(LogCall call, LogResult result)
    {
        if (call != _call) return;
        _call = null;
        _waitingSince = null;
        if (result.Answer is DecisionLedger.Closed closed)
            output.Effects.Add(new LogEffect.ReviewDecisions(closed.Before, closed.StoredBefore));
        // Repeated takeovers pause too: an outbox whose destination is down keeps its leader silent.
        _pause = result.Status == Calls.RequestResult.Done
            && (!member.State.Agenda.HasOutbox || call.Function is StrongSweep)
            ? TimeSpan.Zero
            : options.Doubled(Times.Longest(_pause, options.TakeOverAfter / 2));
    }

    public void Advance(in LogView view)
    {
        NextTick = null;
        leader.ShouldSeal = ShouldSeal(view);
        var state = member.State;
        var mustResume = LogResumption.IsDue(view.Ring, state.Agenda);
        if (_call is not null || (state.IsEmpty && !mustResume) || !state.IsComplete) return;
        var dueIn = mustResume ? TimeSpan.Zero : TimeToSweep(view);
        var isSweepDue = dueIn <= TimeSpan.Zero;
        if (!isSweepDue && !leader.ShouldSeal && (leader.IsActive || (state.Accepted.IsNone && !state.Agenda.HasOutbox)))
        {
            _waitingSince = null;
            NextTick = view.Now + dueIn;
            return;
        }
        var startAt = (_waitingSince ??= view.Now) + _pause + (leader.IsActive ? TimeSpan.Zero : Patience(view));
        if (view.Now < startAt) NextTick = startAt;
        else
            leader.Calls.Add(
                _call = new LogCall(isSweepDue ? StrongSweep.Instance : NoChange.Instance, view.Now + options.LongestPause));
    }

    /// <summary>Without an open slot, there may be no leader to wait for.</summary>
    private TimeSpan Patience(in LogView view)
    {
        var rank = 0;
        var self = output.Self;
        foreach (var node in view.List.AllPrimaries)
        {
            if (node == self) break;
            if (view.IsUnsuspected(node)) rank++;
        }
        var hasLeader = !member.State.Accepted.IsNone || member.State.Agenda.HasOutbox;
        var forLeadersDisk = NeedsLeadersVote(view) ? options.LongestPause : TimeSpan.Zero;

        // A large batch takes its leader longer, and a takeover sends it several more times.
        var steps = rank + (hasLeader ? 1 : 0) + ((member.Open?.Encoded.Length ?? 0) >> 20);
        return (options.TakeOverAfter * steps) + forLeadersDisk;
    }

    /// <summary>
    /// Whether the open slot's leader is reachable, and the other reachable members are no majority. It is then probably waiting
    /// for its own disk. A takeover would wait for that disk too, and more often, so that the calls would time out.
    /// </summary>
    private bool NeedsLeadersVote(in LogView view)
    {
        var proposer = member.State.Accepted.Node;
        var isOtherLeader = !member.State.Accepted.IsNone && proposer != output.Self;
        if (!isOtherLeader || leader.ShouldSeal || !view.IsUnsuspected(proposer)) return false;
        var others = 0;
        foreach (var node in view.List.AllPrimaries)
        {
            if (node != proposer && view.IsUnsuspected(node)) others++;
        }
        return 2 * others <= view.List.AllPrimaries.Length;
    }

    /// <summary>The new primaries get their copies first, because writes would wait for them after the seal.</summary>
    private bool ShouldSeal(in LogView view)
    {
        if (_sealRequest is not var (epoch, slot)) return false;
        if (view.Ring.PhaseOf(view.Partition) != MovePhase.WriteBothReadOld || IsSealed(epoch, view))
        {
            _sealRequest = null;
            return false;
        }
        foreach (var node in view.List.NewPrimaries)
        {
            if (!view.List.OldPrimaries.Contains(node) && !view.Ring.IsLost(node) && !peers.HasApplied(node, slot)) return false;
        }
        return true;
    }

    /// <summary>The result is limited, because the wall clock may be corrected meanwhile.</summary>
    private TimeSpan TimeToSweep(in LogView view)
    {
        var agenda = member.State.Agenda;
        if (member.State.Applied.Slot == 0) return LongestSleep;
        if (_hasGoneBuckets.Ring != view.Ring || _hasGoneBuckets.SweptAt != agenda.SweptAt)
            _hasGoneBuckets = (view.Ring, agenda.SweptAt, view.Ring.Buckets.GoneSince(agenda.SweptAt) is not null);
        if (_hasGoneBuckets.Result) return TimeSpan.Zero;
        var toVerification = Limited(agenda.VerifyAt - view.Time.WallMilliseconds, LongestSleep);
        if (agenda.DueAt == 0) return toVerification;

        // Nothing looks due until the other clocks have been read, which takes one round trip after a start.
        var longest = view.Time.Majority.IsUnknown ? options.TakeOverAfter : options.SweepInterval;
        var toWork = Limited(agenda.DueAt - view.Time.ScheduleTime, longest);
        return toWork < toVerification ? toWork : toVerification;

        static TimeSpan Limited(long milliseconds, TimeSpan longest) =>
            TimeSpan.FromMilliseconds(Math.Clamp(milliseconds, 0, longest.Ticks / TimeSpan.TicksPerMillisecond));
    }
}
