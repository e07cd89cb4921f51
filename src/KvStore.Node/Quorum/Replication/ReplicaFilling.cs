using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.AntiEntropy;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// Fills a new primary: it runs one exchange with each source of the move, and then marks the replica as complete. Below cluster
/// version 6, it stores the batches of streams instead. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) one exchange runs at a time; (2) an exchange counts only if this replica began it after the move's
/// fence, its source was complete, and the replica has not reopened since.</para>
/// </summary>
internal sealed class ReplicaFilling(ReplicaContext context, IUpkeepRequests host)
{
    /// <summary>Longer than the pause between two paced batches.</summary>
    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(5);

    /// <summary>A source declines an exchange until it has the ring and a hash tree, which rarely takes long.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private Attempt? _attempt;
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
        if (_attempt?.Request.Epoch != request.Epoch) _attempt = new Attempt(request);
        _attempt.Requester = requester;
        Continue(_attempt);
    }

    /// <summary>Merges a batch of a stream, and replies once.</summary>
    public void Store(HandoffMessages.StoreStreamed batch, IActorRef requester)
    {
        var unanswered = batch.States.Count;
        IWireMessage reply = context.Stored;
        Action<ReplicaEffect> done = OnDone;
        foreach (var (key, set) in batch.States)
            Replica.OnStreamed(host.Call(done), batch.Epoch, key, set, batch.SeenBySource, host.Now, host.Effects);

        void OnDone(ReplicaEffect result)
        {
            if (result is ReplicaEffect.Refused { Refusal: var refusal and not Refusal.None })
                reply = new ReplicaProtocol.ReplicaRefused(host.Self, refusal, Replica.Fence);
            unanswered--;
            if (unanswered == 0) requester.Tell(reply, ActorRefs.NoSender);
        }
    }

    private void Continue(Attempt attempt)
    {
        if (attempt != _attempt || attempt.IsComparing || !IsFillPhase) return;

        // The exchange would take place in an epoch before the move's, in which a source still acknowledges writes that do not
        // reach this replica.
        if (Replica.ConfirmedFence < attempt.Request.Epoch || Replica.Role != ReplicaRole.Primary) return;
        if (attempt.Sources.TryPeek(out var source))
        {
            attempt.IsComparing = true;
            Exchanges.BeginFill(source, outcome => OnCompared(attempt, outcome));
            return;
        }
        var isFilled = Replica.OnFilled(attempt.Request.Seen, FillSuffices, host.Effects);
        if (isFilled) host.Reply(attempt.Requester, new HandoffMessages.Filled(attempt.Request.Epoch));
    }

    private void OnCompared(Attempt attempt, ExchangeEnd outcome)
    {
        attempt.IsComparing = false;
        if (outcome != ExchangeEnd.Complete)
        {
            host.StartTimer(attempt, RetryAfter, () => Continue(attempt));
            return;
        }
        attempt.Sources.Dequeue();
        Continue(attempt);
    }

    /// <summary>The progress of the fill of one epoch.</summary>
    private sealed class Attempt(HandoffMessages.Fill request)
    {
        public HandoffMessages.Fill Request => request;

        /// <summary>The sources that have not been compared yet.</summary>
        public Queue<NodeId> Sources { get; } = new(request.Sources);

        public IActorRef Requester { get; set; } = ActorRefs.Nobody;

        public bool IsComparing { get; set; }
    }
}
