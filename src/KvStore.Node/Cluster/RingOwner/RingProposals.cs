using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Makes this node's proposals to the ring log, for operators' commands and for automatic changes, and reports their outcomes.
/// Owned by the ring owner, and used only on its thread.
/// <para>Invariants: (1) at most one proposal is in flight, and it is abandoned after a timeout; (2) an operator's proposal
/// preempts an automatic one, which is proposed again afterwards.</para>
/// </summary>
/// <param name="rings">The ring log.</param>
/// <param name="run">Runs a step of the ring log, and performs its effects.</param>
/// <param name="members">Tells how many voters are reachable after a timeout.</param>
/// <param name="confirmations">Replies to decided changes of buckets, accounts and sites.</param>
/// <param name="onAutomaticFailed">Called when an automatic proposal is refused, abandoned or not decided.</param>
/// <param name="self">The ring owner, to which a command is sent again.</param>
/// <param name="timers">The ring owner's timers.</param>
/// <param name="timeout">The time after which a proposal is abandoned.</param>
internal sealed class RingProposals(
    RingLog rings, Action<Action<List<RingLogEffect>>> run, MemberView members, EpochConfirmations confirmations,
    Action onAutomaticFailed, IActorRef self, ITimerScheduler timers, TimeSpan timeout)
{
    /// <summary>The number of flushes that can wait for another change of the ring.</summary>
    public const int MaxWaitingFlushes = 64;

    /// <summary>How often in a row a command is run again because another change took its epoch.</summary>
    private const int MaxRepeats = 5;

    private readonly Queue<(object Command, IActorRef Requester)> _waitingFlushes = [];
    private OperatorRequest? _operator;
    private int _repeats;
    private bool _isAutomatic;

    private RingEpoch Epoch => rings.Current?.Epoch ?? RingEpoch.None;

    /// <summary>
    /// Proposes the result of an operator's command, and replies when it is settled. Returns false, and does not reply, if the
    /// ring log refuses the proposal.
    /// </summary>
    public bool TryPropose(object command, IActorRef requester, Ring next)
    {
        // Applications flush databases without knowing of each other, and Redis never refuses that.
        var isFlush = IsFlush(command);
        if (isFlush && _operator is not null && _waitingFlushes.Count < MaxWaitingFlushes)
        {
            _waitingFlushes.Enqueue((command, requester));
            return true;
        }
        var request = new OperatorRequest(
            requester, command, rings.Current!,
            IsRepeatable: isFlush || rings.Current!.IsChanging
                || command is RingCommands.ChangeAccounts or RingCommands.SetMembership or RingCommands.LeaveNow
                    or RingCommands.SetSites);
        if (_isAutomatic && _operator is null) Abandon();
        var accepted = false;
        run(effects => accepted = rings.ProposeIfChanged(next, effects));
        if (!accepted) return false;
        _operator = request;
        StartTimer();
        return true;
    }

    /// <summary>Proposes a step of the moves, a new address, a higher cluster version or other members.</summary>
    public void ProposeAutomatic(Ring next)
    {
        if (rings.IsProposing)
        {
            onAutomaticFailed();
            return;
        }
        _isAutomatic = true;
        run(effects =>
        {
            if (rings.Propose(next, effects)) return;
            _isAutomatic = false;
            onAutomaticFailed();
        });
        if (_isAutomatic) StartTimer();
    }

    /// <summary>Postpones a step of the moves. The added time covers the timer's resolution.</summary>
    public void AdvanceMovesAfter(TimeSpan pause) => timers.StartSingleTimer(
        RingCommands.AdvanceMoves.Instance, RingCommands.AdvanceMoves.Instance, pause + TimeSpan.FromMilliseconds(1));

    public void OnSettled(RingLogEffect.ProposalSettled settled)
    {
        // The ring that settled this proposal may already have led to the next proposal of a move.
        if (!rings.IsProposing)
        {
            timers.Cancel(GiveUp.Instance);
            if (_isAutomatic && settled.Outcome != ProposalOutcome.Decided) onAutomaticFailed();
            _isAutomatic = false;
        }
        if (_operator is not { } request) return;
        _operator = null;
        Answer(request, settled);
        while (_waitingFlushes.TryDequeue(out var flush)) self.Tell(flush.Command, flush.Requester);
    }

    public void OnTimeout()
    {
        Abandon();
        var ring = rings.Current!;
        var reachable = ring.Voters().Count(members.IsUnsuspected);
        _operator?.Requester.Tell(
            new RingCommands.Answered(RingCommands.Outcome.Unknown, RingRefusalMessages.Undecided(ring, reachable), Epoch));
        _operator = null;

        // Each would wait for a timeout of its own, and the last could take effect minutes after its client has given up.
        var refusal = new RingCommands.Answered(RingCommands.Outcome.Refused, RingRefusalMessages.BehindUndecided, Epoch);
        while (_waitingFlushes.TryDequeue(out var flush)) flush.Requester.Tell(refusal);
    }

    /// <summary>Excludes a flush that has paused writes to change a policy. It is valid only in the next epoch.</summary>
    private static bool IsFlush(object command) =>
        command is RingCommands.ChangeBucket { Change: BucketChange.Empty, PausedAt: null };

    private void Answer(OperatorRequest request, RingLogEffect.ProposalSettled settled)
    {
        var (requester, command, before, isRepeatable) = request;

        // Two flushes propose equal rings. One that was decided earlier has not removed the writes that followed it.
        // After its own pause, no equal ring can be earlier than the command.
        var isDecided = settled.Outcome == ProposalOutcome.Decided;
        if (IsFlush(command) && isDecided && settled.MayBeEarlier)
        {
            self.Tell(command, requester);
            return;
        }

        // No operator made the rival change, so none would expect a refusal.
        isRepeatable |= rings.Current!.IsAutomatic;
        _repeats = settled.Outcome == ProposalOutcome.Superseded && isRepeatable && _repeats < MaxRepeats ? _repeats + 1 : 0;
        var needsConfirmation = command is RingCommands.ChangeBucket or RingCommands.PauseWrites
            or RingCommands.ChangeAccounts or RingCommands.SetSites;
        if (_repeats > 0) self.Tell(command, requester);
        else if (isDecided && needsConfirmation) confirmations.Begin(requester, command, before, settled.Proposed);
        else requester.Tell(settled.Outcome switch
        {
            ProposalOutcome.Decided => new RingCommands.Answered(RingCommands.Outcome.Done, "", settled.Proposed.Epoch),
            ProposalOutcome.Superseded =>
                new RingCommands.Answered(RingCommands.Outcome.Refused, RingRefusalMessages.Of(RingRefusal.PlanOutdated), Epoch),
            _ => new RingCommands.Answered(
                RingCommands.Outcome.Unknown,
                "The ring changed before this node learned the result. The change may have been made. "
                + "Look at the ring before you try again.",
                Epoch),
        });
    }

    private void StartTimer() => timers.StartSingleTimer(GiveUp.Instance, GiveUp.Instance, timeout);

    private void Abandon()
    {
        rings.Abandon();
        if (_isAutomatic) onAutomaticFailed();
        _isAutomatic = false;
    }

    /// <summary>The proposal has timed out.</summary>
    public sealed class GiveUp : ILocalMessage
    {
        public static readonly GiveUp Instance = new();
    }

    /// <summary>An operator's command whose proposal is not settled yet.</summary>
    private sealed record OperatorRequest(IActorRef Requester, object Command, Ring Before, bool IsRepeatable);
}
