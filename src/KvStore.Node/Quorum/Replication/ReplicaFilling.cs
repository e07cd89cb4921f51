using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Handoff;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.AntiEntropy;

namespace KvStore.Node.Replication;

/// <summary>
/// Fills a new primary by running the exchanges of a <see cref="FillAttempt"/>. Owned by one replica; not thread-safe.
/// <para>Invariant: an exchange counts only if the replica has not reopened since it began.</para>
/// </summary>
internal sealed class ReplicaFilling(ReplicaContext context, IUpkeepRequests host)
{
    /// <summary>Longer than the pause between two paced batches.</summary>
    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(5);

    private FillAttempt? _attempt;
    private IActorRef _requester = ActorRefs.Nobody;
    private TimeSpan? _stallsAt;

    /// <summary>Set once by the owner, because the exchanges refer to this object too.</summary>
    public ReplicaExchanges Exchanges { get; set; } = null!;

    private bool IsFillPhase => context.Ring.PhaseOf(host.Partition) == MovePhase.WriteBothReadOld;

    private bool FillSuffices => context.Ring.FillSuffices(host.Partition, host.Self);

    private Replica Replica => host.Replica;

    /// <summary>
    /// Whether a fill is making progress, or is about to. Another exchange would copy the same keys again. Once the fill stalls,
    /// exchanges resume, because a source may need one to become complete.
    /// </summary>
    public bool DefersExchanges()
    {
        var awaitsFill = Replica.Meta is { IsWhole: false, MustCompare: false } && IsFillPhase && FillSuffices;
        _stallsAt = awaitsFill ? _stallsAt ?? host.Now.Now + StalledAfter : null;
        return host.Now.Now < _stallsAt;
    }

    public void OnProgress() => _stallsAt = host.Now.Now + StalledAfter;

    /// <summary>The states that earlier exchanges have merged may be lost.</summary>
    public void OnOpening() => _attempt = null;

    public void Fill(HandoffMessages.Fill request, IActorRef requester)
    {
        if (_attempt?.Epoch != request.Epoch)
            _attempt = new FillAttempt(host.Partition, host.Self, request.Epoch, request.Sources);
        _requester = requester;
        Continue(_attempt);
    }

    private void Continue(FillAttempt attempt)
    {
        if (attempt != _attempt) return;
        if (attempt.BeginExchange(Replica, context.Ring) is { } source)
            Exchanges.BeginFill(source, outcome => OnExchangeEnded(attempt, outcome));
        else if (attempt.TryFinish(Replica, context.Ring, host.Effects))
            host.Reply(_requester, new HandoffMessages.Filled(attempt.Epoch));
    }

    private void OnExchangeEnded(FillAttempt attempt, ExchangeEnd outcome)
    {
        if (attempt.OnExchangeEnded(outcome)) Continue(attempt);
        else host.StartTimer(attempt, FillAttempt.RetryAfter, () => Continue(attempt));
    }
}
