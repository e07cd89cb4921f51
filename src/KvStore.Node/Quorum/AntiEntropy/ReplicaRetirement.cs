using System.Diagnostics;
using Akka.Actor;
using KvStore.Core;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Deletes;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Node.Disk;
using KvStore.Node.Hints;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.AntiEntropy;

/// <summary>
/// Drops a fallback's copies safely. Before the first drop, a primary must adopt all dots that the fallback has minted; otherwise
/// the tombstones that name the fallback could never be reaped. This class performs the effects of <see cref="RetireRound"/>, and
/// responds to the rounds of other nodes. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) one round runs at a time, with one state in flight; (2) a drop waits until a round has succeeded. Drops
/// beyond <see cref="MaxWaiting"/>, and those lost in a restart, are left to <c>CleanupActor</c>. The replica enforces the
/// second invariant when the drop runs.</para>
/// </summary>
internal sealed class ReplicaRetirement(IUpkeepRequests host, AntiEntropySettings settings)
{
    private const int MaxWaiting = 100_000;
    private static readonly TimeSpan PushBudget = TimeSpan.FromSeconds(5);

    private readonly Dictionary<BucketKey, (ReplicaMessages.DropCopy Drop, IActorRef Hints)> _waiting = [];
    private readonly Queue<RetireEffect.Push> _pushes = new();
    private readonly object _retry = new();
    private RetireRound? _round;
    private int _rounds;
    private bool _isPushing;

    /// <summary>
    /// Whether dots were minted here that no primary has adopted. A drop clears the origins, so no replica would vouch for those
    /// dots afterwards. A primary needs no round, because it ignores drops and takes part in exchanges.
    /// </summary>
    private bool NeedsRound => !host.Replica.IsRetired && host.Replica.Role != ReplicaRole.Primary;

    /// <summary>
    /// Drops a copy at once if there is nothing to retire. Otherwise notifies <paramref name="hints"/> after the retirement, and
    /// that actor requests the drop again unless it has a new hint for the key by then.
    /// </summary>
    public void Drop(ReplicaMessages.DropCopy drop, IActorRef hints)
    {
        if (!NeedsRound)
        {
            DropNow(drop, hints);
            return;
        }
        if (_waiting.Count >= MaxWaiting) return;
        _waiting[drop.Key] = (drop, hints);
        StartRound();
    }

    /// <summary>Starts a round for all copies, unless one is running. The caller checks the outcome, and repeats this.</summary>
    public void Retire()
    {
        if (_round is null && NeedsRound) BeginRound();
    }

    /// <summary>
    /// Replies to a fallback that wants this replica to adopt its dots, with the events that this replica has seen.
    /// </summary>
    public void OnSeenRequest(ReplicaProtocol.AskSeen ask, IActorRef requester)
    {
        if (host.Replica.OnSeenRequest(ask.Epoch, host.Effects) is var (primaryIncarnation, seen))
            requester.Tell(new ReplicaProtocol.SeenReply(host.Self, host.Partition, primaryIncarnation, seen));
        else
            Refuse(requester);
    }

    /// <summary>Adopts a fallback's dots, after the fallback has sent all states that this replica lacked.</summary>
    public void OnAdopt(ReplicaProtocol.AdoptOrigins adopt, IActorRef requester)
    {
        // This primary stores the fallback's states, loses them, and then gets the request. With those dots under its
        // watermarks, it would drop their other copies as reaped. The loss has ended the incarnation that the request names.
        var isAdopted = host.Replica.TryAdopt(adopt.Epoch, adopt.PrimaryIncarnation, adopt.Origins, host.Effects);
        if (!isAdopted)
        {
            Refuse(requester);
            return;
        }

        // The fallback forgets its origins after the reply. If this primary had not stored them and crashed, no replica would
        // vouch for those dots.
        host.WhenStored(() => requester.Tell(new ReplicaProtocol.OriginsAdopted(host.Self, host.Partition)));
    }

    private void Refuse(IActorRef requester) =>
        requester.Tell(new ReplicaProtocol.ReplicaRefused(host.Self, Refusal.NotReady, host.Replica.Fence));

    /// <summary>Starts a round if drops are waiting, or releases them if there is nothing left to retire.</summary>
    private void StartRound()
    {
        if (_round is not null) return;
        if (_waiting.Count == 0) return;
        if (!NeedsRound)
        {
            ReportRetired();
            return;
        }
        BeginRound();
    }

    private void BeginRound()
    {
        // A dot is minted, and its write is not stored yet. It is not among the origins, so a round could not hand it over.
        // The end of that round would also discard the other requests that the replica has pending.
        var origins = host.Replica.ToRetire;
        if (origins.IsEmpty)
        {
            RetryLater();
            return;
        }
        var primaries = host.OtherPrimaries.Where(host.IsLinked).ToList();
        if (primaries.Count == 0)
        {
            RetryLater();
            return;
        }

        // An incomplete primary refuses every round, so each round asks the next primary.
        var primary = primaries[_rounds % primaries.Count];
        _rounds++;
        Invariant.Check(!_isPushing && _pushes.Count == 0, "no state of an earlier retirement round is left to send");
        _round = new RetireRound(host.Replica.Fence, primary, origins);
        RestartTimeout();
        Run(round => round.Start);
    }

    /// <summary>
    /// Without a timeout, a round whose request or reply is lost would keep every later one from starting. It covers one step,
    /// because a round that reads or sends many states would otherwise time out at every attempt.
    /// </summary>
    private void RestartTimeout() => host.StartTimer(this, settings.Timeout, () => Run(round => round.OnFailed));

    private void RetryLater() => host.StartTimer(_retry, settings.RetryAfter, StartRound);

    private void ReportRetired()
    {
        var drops = _waiting.Values.ToArray();
        _waiting.Clear();

        // While a drop waits, the same state is stored here for another primary. Its hash is unchanged, so only the hint actor
        // knows that the copy is needed again.
        foreach (var (drop, hints) in drops) hints.Tell(new HintActor.CopyRetired(drop));
    }

    private void DropNow(ReplicaMessages.DropCopy drop, IActorRef hints)
    {
        var call = host.Call(_ =>
        {
            if (!NeedsRound) return;
            // A dot was minted before the drop ran, so the copy remains. If it does not, the retry has nothing to drop.
            _waiting[drop.Key] = (drop, hints);
            RetryLater();
        });
        host.Replica.OnDrop(call, host.Replica.Fence, drop.Key, drop.Hash, ifRetired: true, host.Now, host.Effects);
    }

    private void Run(Func<RetireRound, Action<List<RetireEffect>>> step)
    {
        if (_round is not { } round) return;
        var effects = new List<RetireEffect>();
        step(round)(effects);
        foreach (var effect in effects) Perform(round, effect);
    }

    private void Perform(RetireRound round, RetireEffect effect)
    {
        switch (effect)
        {
            case RetireEffect.RequestSeen ask:
                Ask(round, ask.Primary, new ReplicaProtocol.AskSeen(ask.Epoch, host.Partition), (answer, followUps) =>
                {
                    if (answer is ReplicaProtocol.SeenReply seen) round.OnSeen(seen.PrimaryIncarnation, seen.Seen, followUps);
                    else round.OnFailed(followUps);
                });
                break;
            case RetireEffect.ListKeys:
                host.List(
                    ListingFilter.Where(round.Needs), progressed: () => RunIf(round, _ => RestartTimeout()),
                    done: entries => RunIf(round, followUps => OnListed(round, entries, followUps)));
                break;
            case RetireEffect.Push push:
                _pushes.Enqueue(push);
                PushNext(round);
                break;
            case RetireEffect.Adopt adopt:
                var message = new ReplicaProtocol.AdoptOrigins(
                    adopt.Epoch, host.Partition, adopt.PrimaryIncarnation, adopt.Origins);
                Ask(round, adopt.Primary, message, (answer, followUps) =>
                {
                    if (answer is ReplicaProtocol.OriginsAdopted) round.OnAdopted(followUps);
                    else round.OnFailed(followUps);
                });
                break;
            case RetireEffect.Retired retired:
                host.Replica.OnRetired(retired.Origins);
                break;
            case RetireEffect.End end:
                End(end.IsRetired);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void OnListed(RetireRound round, IReadOnlyList<KeyHash>? entries, List<RetireEffect> followUps)
    {
        // Writes were stored behind a block that is already known to be damaged. The primary would adopt their dots without
        // having them, and then drop their other copies as reaped.
        if (entries is null) round.OnFailed(followUps);
        else round.OnListed(entries.Select(entry => entry.Key), host.Replica.Origins, followUps);
    }

    /// <summary>
    /// Sends the next state. A key that is gone by then was dropped by a change of role, which makes the round obsolete.
    /// </summary>
    private void PushNext(RetireRound round)
    {
        if (_isPushing) return;
        if (!_pushes.TryDequeue(out var push)) return;
        _isPushing = true;
        var call = host.Call(answer =>
        {
            // The round has timed out during the read. Its state would be in flight beside that of the next round.
            if (_round != round) return;

            // If a key that is gone or unreadable were skipped, the primary would adopt a dot whose write it has not received,
            // and would drop the other copies of that write as reaped.
            if (answer is not ReplicaEffect.Answered { Answer: { Kind: ReadReplyKind.Found } read })
            {
                Run(_ => round.OnFailed);
                return;
            }
            var store = new ReplicaProtocol.StoreReplica(
                push.Epoch, host.Partition, push.Key, read.Set, FallbackFor: null, PushBudget);
            Ask(round, push.Primary, store, (stored, followUps) =>
            {
                _isPushing = false;
                RestartTimeout();
                if (stored is ReplicaProtocol.ReplicaStored) round.OnStored(push.Key, followUps);
                else round.OnFailed(followUps);
                PushNext(round);
            });
        });
        host.Replica.OnRead(call, host.Replica.Fence, push.Key, host.Now, host.Effects);
    }

    private void Ask(RetireRound round, NodeId primary, IWireMessage message, Action<object, List<RetireEffect>> answered) =>
        host.Ask(primary, message, answer => RunIf(round, followUps => answered(answer, followUps)));

    private void RunIf(RetireRound round, Action<List<RetireEffect>> step)
    {
        // A reply waits while the replica is not open, and its round ends meanwhile. It would restart the timeout of the next
        // round, and discard one of its states.
        if (_round == round) Run(_ => step);
    }

    private void End(bool isRetired)
    {
        _round = null;
        _isPushing = false;
        _pushes.Clear();
        host.ClearPendingRequests();
        host.StopTimer(this);

        // A dot that was minted during the round is not covered by it, so the drops may need another one.
        if (isRetired) StartRound();
        else RetryLater();
    }
}
