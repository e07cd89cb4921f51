using System.Diagnostics;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Node.Disk;
using KvStore.Node.Links;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.AntiEntropy;

/// <summary>
/// Runs one replica's exchanges, as initiator and as responder, by performing the effects of <see cref="ExchangeSession"/> and
/// <see cref="ExchangeResponder"/>. Owned by the replica whose hash tree they compare; not thread-safe.
/// <para>Invariants: (1) an exchange ends at once if its link loses messages, or if its responder cannot continue. The timeout
/// covers only a peer that is silent; (2) a peer has at most two responders: one for a fill, and one for a repair.</para>
/// </summary>
internal sealed class ReplicaExchanges(IUpkeepRequests host, AntiEntropySettings settings, Peers? peers = null)
{
    /// <summary>A receiver whose disk stalls gets at most this many windows before its exchanges time out.</summary>
    private const int FlightsPerTimeout = 6;

    private static readonly TimeSpan DiskPause = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<ulong, ExchangeSide> _initiated = [];
    private readonly Dictionary<(NodeId From, ulong Session), ExchangeSide> _responding = [];

    /// <summary>Other exchanges yield to those of a fill.</summary>
    public ReplicaFilling? Fill { get; init; }

    /// <summary>Learns of the exchanges that this replica begins and completes.</summary>
    public ReplicaClosing? Closing { get; init; }

    /// <inheritdoc cref="MemoryBudget.MaxRepairScale"/>
    public int MaxScale { get; init; } = 1;

    /// <summary>Begins an exchange; <see cref="Ended"/> follows.</summary>
    public void Begin(Start start)
    {
        var pair = new ExchangePair(host.Partition, start.Peer);
        if (Fill?.DefersExchanges() == true) host.Publish(new Ended(pair, true, ExchangeEnd.Busy, 0, 0));
        else if (!host.IsLinkUsable(start.Peer)) host.Publish(new Ended(pair, true, ExchangeEnd.Failed, 0, 0));
        else Initiate(start.Peer, start.Session, onFillEnded: null, start.Recheck);
    }

    /// <summary>Begins an exchange with the source of a fill. Only the callback learns of its end.</summary>
    public void BeginFill(NodeId source, Action<ExchangeEnd> ended)
    {
        if (host.IsLinked(source)) Initiate(source, host.NewNumber(), ended);
        else ended(ExchangeEnd.Failed);
    }

    /// <summary>Handles a message from the other side of an exchange.</summary>
    public void OnStep(ReplicaProtocol.ExchangeStep step)
    {
        if (IsResponse(step.Step))
        {
            if (_initiated.TryGetValue(step.Session, out var initiated) && initiated.Peer == step.From)
                Receive(initiated, step.Step);
            return;
        }
        if (!_responding.TryGetValue((step.From, step.Session), out var side))
        {
            if (step.Step is not ExchangeMessage.Open open)
            {
                Decline(step, ExchangeEnd.Failed);
                return;
            }
            if (Fill?.DefersExchanges() == true)
            {
                Decline(step, ExchangeEnd.Busy);
                return;
            }
            EndAbandoned(step.From, open.IsFill);
            side = NewResponder(step, open.IsFill);
            _responding.Add((step.From, step.Session), side);
        }
        Receive(side, step.Step);
    }

    /// <summary>Answers a request that no responder handles, so that its initiator does not wait for the timeout.</summary>
    public void Decline(ReplicaProtocol.ExchangeStep step, ExchangeEnd reason)
    {
        var awaitsReply = !IsResponse(step.Step) && step.Step is not ExchangeMessage.Complete;
        if (awaitsReply) SendDeclined(step.From, step.Session, step.Step.Step, reason);
    }

    /// <summary>Ends the exchanges with a peer. Their messages may be lost, and the peer may have restarted.</summary>
    public void OnMessagesLost(NodeId peer)
    {
        foreach (var side in _initiated.Values.Concat(_responding.Values).Where(side => side.Peer == peer).ToList())
            Abort(side, ExchangeEnd.Failed);
    }

    /// <summary>Reports the exchanges that this replica started as failed, when its actor stops.</summary>
    public void OnStopped()
    {
        foreach (var side in _initiated.Values.Concat(_responding.Values)) side.ReleaseAll();
        foreach (var side in _responding.Values) SendDeclined(side.Peer, side.Session, side.PeerStep, ExchangeEnd.Failed);
        foreach (var side in _initiated.Values.Where(side => !side.IsFill))
            Publish(side, new ExchangeEffect.End(ExchangeEnd.Failed, 0, 0));
    }

    /// <summary>Ends all exchanges, because what they have seen belongs to a past epoch or session of storage.</summary>
    public void EndAll()
    {
        foreach (var side in _initiated.Values.Concat(_responding.Values).ToList()) Abort(side, ExchangeEnd.StaleEpoch);
    }

    private static bool IsResponse(ExchangeMessage step) =>
        step is ExchangeMessage.Opened or ExchangeMessage.Declined or ExchangeMessage.Sums or ExchangeMessage.Listed
            or ExchangeMessage.Pushed or ExchangeMessage.Pulled or ExchangeMessage.Failed;

    private void Initiate(NodeId peer, ulong number, Action<ExchangeEnd>? onFillEnded, Recheck recheck = Recheck.Never)
    {
        var replica = host.Replica;
        var options = OptionsFor(peer, isFill: onFillEnded is not null);
        var session = new ExchangeSession(host.ExchangeEpoch, replica.Tree, replica.SeenClaim, options)
        {
            Lookups = host.Lookups,
            IsIdle = host.LastStoredAt is not { } stored || host.Now.Now - stored >= settings.Exchange.SecondLookAfter,
            IsFill = onFillEnded is not null,
            IsUnfilled = host.IsUnfilled,
            Recheck = recheck,
        };
        var side = new ExchangeSide(peer, number)
        {
            IsInitiator = true, OnListed = session.OnListed, OnRead = session.OnRead, OnMerged = session.OnMerged,
            OnRecheck = session.OnRecheck, OnTimeout = session.OnTimeout, OnCompleted = Closing?.OnExchangeBegun(peer),
            OnFillEnded = onFillEnded,
            OnMessage = (message, effects) =>
            {
                // A node that has just started begins its exchanges before it knows the distances.
                session.RoundTrip = peers?.Distances.RoundTripTo(peer) ?? default;
                session.IsDiskFull = host.IsDiskFull;
                if (session.IsFill && message is not ExchangeMessage.Declined) Fill?.OnProgress();
                session.OnMessage(message, effects);
            },
        };
        _initiated.Add(number, side);
        Run(side, session.Start);
    }

    /// <summary>An initiator does not report that it has failed. Its next exchange of the same kind shows that.</summary>
    private void EndAbandoned(NodeId initiator, bool isFill)
    {
        var abandoned = _responding.Values.FirstOrDefault(side => side.Peer == initiator && side.IsSourceOfFill == isFill);
        if (abandoned is not null) Abort(abandoned, ExchangeEnd.Failed);
    }

    private ExchangeSide NewResponder(ReplicaProtocol.ExchangeStep opening, bool isFill)
    {
        var replica = host.Replica;
        var responder = new ExchangeResponder(
            replica.Tree, () => host.Replica.SeenClaim, host.ExchangeEpoch, host.NewNumber(), OptionsFor(opening.From, isFill))
        {
            IsWhole = replica.Meta.IsWhole,
            IsUnfilled = () => host.IsUnfilled,
        };
        return new ExchangeSide(opening.From, opening.Session)
        {
            IsSourceOfFill = isFill,
            OnListed = responder.OnListed,
            OnRead = responder.OnRead,
            OnMerged = responder.OnMerged,
            OnMessage = responder.OnMessage,
            OnRecheck = _ => { },
            OnTimeout = effects => effects.Add(new ExchangeEffect.End(ExchangeEnd.Timeout, 0, 0)),
        };
    }

    /// <summary>A move fills more partitions at once instead, and a large one as an image.</summary>
    private ExchangeOptions OptionsFor(NodeId peer, bool isFill) => isFill || peers is null
        ? settings.Exchange
        : settings.Exchange.ForDistance(peers.Distances.RoundTripTo(peer), MaxScale);

    /// <summary>The peer sends its next message only when it has stored the states of the last one.</summary>
    private void Receive(ExchangeSide side, ExchangeMessage message)
    {
        side.PeerStep = Math.Max(side.PeerStep, message.Step);
        EndFlight(side);
        Run(side, effects => side.OnMessage(message, effects));
    }

    /// <summary>
    /// A peer that has ended the exchange, or has crashed, sends nothing more. Its room is freed long before the timeout, because
    /// all other exchanges with that peer may wait for it.
    /// </summary>
    private void BeginFlight(ExchangeSide side)
    {
        side.InFlight = side.Reading;
        side.Reading = null;
        if (side.InFlight is { } flight) host.StartTimer(flight, settings.Timeout / FlightsPerTimeout, () => EndFlight(side));
    }

    private void EndFlight(ExchangeSide side)
    {
        if (side.InFlight is not { } flight) return;
        side.InFlight = null;
        host.StopTimer(flight);
        flight.Release();
    }

    private void Run(ExchangeSide side, Action<List<ExchangeEffect>> step)
    {
        if (side.HasEnded) return;
        RestartTimeout(side);
        var effects = new List<ExchangeEffect>();
        step(effects);
        var reaped = effects.OfType<ExchangeEffect.Forget>().ToList();
        effects.RemoveAll(effect => effect is ExchangeEffect.Forget);
        Forget(side, reaped, () =>
        {
            foreach (var effect in effects) Perform(side, effect);
        });
    }

    /// <summary>A method's lambdas share their captures. In <see cref="Run"/>, this one would keep a step's states.</summary>
    private void RestartTimeout(ExchangeSide side) => host.StartTimer(side, settings.Timeout, () => Run(side, side.OnTimeout));

    /// <summary>
    /// Removes keys that the peer has reaped, before the exchange goes on. It could otherwise make the replica complete first,
    /// and after a crash the replica would serve them.
    /// </summary>
    private void Forget(ExchangeSide side, List<ExchangeEffect.Forget> keys, Action then)
    {
        var waiting = keys.Count;
        foreach (var (key, hash) in keys)
        {
            var call = host.Call(_ =>
            {
                waiting--;
                if (waiting == 0 && !side.HasEnded) then();
            });
            host.Replica.OnForget(call, host.Replica.Fence, key, hash, host.Now, host.Effects);
        }
        if (keys.Count == 0) then();
    }

    private void Perform(ExchangeSide side, ExchangeEffect effect)
    {
        switch (effect)
        {
            case ExchangeEffect.Send { Message: ExchangeMessage.Open or ExchangeMessage.Opened } first when !side.IsFill:
                SendAfterParts(side, first.Message);
                break;
            case ExchangeEffect.Send send:
                side.DelayedFor = TimeSpan.Zero;
                BeginFlight(side);
                Send(side.Peer, side.Session, send.Message);
                break;
            case ExchangeEffect.StartRecheck recheck:
                host.StartTimer(side.RecheckTimer, recheck.After, () => Run(side, side.OnRecheck));
                break;
            case ExchangeEffect.ListKeys list:
                if (side.IsInitiator && !side.IsFill) host.Publish(new Progressed(new ExchangePair(host.Partition, side.Peer)));
                host.ListLeaves(list, listed => Run(side, effects => side.OnListed(listed, effects)));
                break;
            case ExchangeEffect.ReadStates read:
                ReadWithinWindow(side, read);
                break;
            case ExchangeEffect.Merge merge:
                side.HasMerged = true;
                MergeWithinWindow(side, merge);
                break;
            case ExchangeEffect.RaiseWatermarks raise:
                OnCompleted(side, raise.ByPeer);
                break;
            case ExchangeEffect.End end:
                OnEnd(side, end);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void SendAfterParts(ExchangeSide side, ExchangeMessage first)
    {
        host.SendPartsFirst(side.Peer, Continue, failed: () => Abort(side, ExchangeEnd.Failed));

        void Continue()
        {
            if (!side.HasEnded) Send(side.Peer, side.Session, first);
        }
    }

    /// <summary>
    /// The first read reserves room for its whole message. Exchanges that reserved read by read could fill the window with
    /// unfinished messages, and wait for each other.
    /// </summary>
    private void ReadWithinWindow(ExchangeSide side, ExchangeEffect.ReadStates read)
    {
        if (side.Reading is null)
        {
            var began = host.Now.Now;
            side.Reading = host.Reserve(side.Peer, read.MessageBytes, () =>
            {
                side.DelayedFor += host.Now.Now - began;

                // The queued exchanges of a crashed peer would each take their turn, and delay those of its next process.
                if (host.IsLinked(side.Peer)) Continue();
                else Run(side, side.OnTimeout);
            });
            if (side.Reading.WasQueued) return;
        }
        Continue();

        void Continue()
        {
            if (!side.HasEnded) Read(read.Keys, states => SendPaced(side, states));
        }
    }

    /// <summary>A merge loads the local states, which may be much larger than those that the peer has sent.</summary>
    private void MergeWithinWindow(ExchangeSide side, ExchangeEffect.Merge merge)
    {
        side.Loading = merge.LoadedBytes > 0 ? host.Reserve(host.Self, merge.LoadedBytes, Continue) : null;
        if (side.Loading?.WasQueued != true) Continue();

        void Continue() => MergeWhenWritable(side, merge);
    }

    /// <summary>A fill may bring a whole partition. It waits for a full or slow disk, instead of sending all again.</summary>
    private void MergeWhenWritable(ExchangeSide side, ExchangeEffect.Merge merge)
    {
        if (side.HasEnded) return;
        var mustWait = side.IsFill && host.IsDiskBehind;
        if (mustWait) host.StartTimer(side.RecheckTimer, DiskPause, () => MergeWhenWritable(side, merge));
        else Merge(merge, OnMerged);

        void OnMerged(IReadOnlyList<KeyState>? held)
        {
            side.Loading?.Release();
            side.Loading = null;
            Run(side, effects => side.OnMerged(held, effects));
        }
    }

    private void OnCompleted(ExchangeSide side, SeenClaim byPeer)
    {
        host.Replica.OnExchangeCompleted(side.Peer, byPeer, host.SurvivingPeers, host.Effects);
        side.OnCompleted?.Invoke();
    }

    /// <summary>Continues the exchange with the states that it is about to send, once the node's pace allows them.</summary>
    private void SendPaced(ExchangeSide side, IReadOnlyList<KeyState>? states)
    {
        var delay = host.Pace.TakeTransfer(states?.Sum(StateBatchLimit.SizeOf) ?? 0);
        // One message takes many reads, and the peer's timeout covers them all.
        side.DelayedFor += delay;
        if (delay == TimeSpan.Zero || side.DelayedFor >= settings.Timeout / 2) Continue();
        else host.StartTimer(new object(), delay, Continue);

        void Continue() => Run(side, effects => side.OnRead(states, effects));
    }

    /// <summary>Ends an exchange for a local reason. An initiator that waits for this side's reply is told.</summary>
    private void Abort(ExchangeSide side, ExchangeEnd reason)
    {
        if (side.HasEnded) return;
        if (!side.IsInitiator) SendDeclined(side.Peer, side.Session, side.PeerStep, reason);
        OnEnd(side, new ExchangeEffect.End(reason, 0, 0));
    }

    private void OnEnd(ExchangeSide side, ExchangeEffect.End end)
    {
        side.HasEnded = true;
        side.ReleaseAll();
        host.StopTimer(side);
        host.StopTimer(side.RecheckTimer);
        if (side.IsInitiator) _initiated.Remove(side.Session);
        else _responding.Remove((side.Peer, side.Session));
        if (side.OnFillEnded is { } ended) ended(end.Outcome);
        else Publish(side, end);
    }

    private void Publish(ExchangeSide side, ExchangeEffect.End end) => host.Publish(
        new Ended(new ExchangePair(host.Partition, side.Peer), side.IsInitiator, end.Outcome, end.KeysSent, end.KeysReceived)
        {
            HasMerged = side.HasMerged,
        });

    /// <summary>It names no fence, because the replica may not be open.</summary>
    private void SendDeclined(NodeId to, ulong session, int step, ExchangeEnd reason) =>
        Send(to, session, new ExchangeMessage.Declined(reason, RingEpoch.None) { Step = step });

    private void Send(NodeId to, ulong session, ExchangeMessage message) =>
        host.Send(to, new ReplicaProtocol.ExchangeStep(host.Self, host.Partition, session, message));

    /// <summary>Reads the states of keys, omitting absent ones. The result is null if any is unreadable.</summary>
    private void Read(IReadOnlyList<BucketKey> keys, Action<IReadOnlyList<KeyState>?> done)
    {
        var states = new List<KeyState>();
        var waiting = keys.Count;
        var failed = false;
        foreach (var key in keys)
        {
            var call = host.Call(answer =>
            {
                if (answer is not ReplicaEffect.Answered { Answer: { Kind: not ReadReplyKind.Unreadable } read }) failed = true;
                else if (!read.Set.IsEmpty) states.Add(new KeyState(key, read.Set));
                if (--waiting == 0) done(failed ? null : states);
            });
            host.Replica.OnRead(call, host.Replica.Fence, key, host.Now, host.Effects);
        }
        if (keys.Count == 0) done(states);
    }

    /// <summary>Merges states into the replica. The result is the merged states, or null if any could not be stored.</summary>
    private void Merge(ExchangeEffect.Merge merge, Action<IReadOnlyList<KeyState>?> done)
    {
        var states = merge.States;
        var held = new List<KeyState>();
        var waiting = states.Count;
        foreach (var state in states)
        {
            var call = host.Call(answer =>
            {
                if (answer is ReplicaEffect.Stored stored) held.Add(new KeyState(state.Key, stored.Held ?? state.Set));
                if (--waiting == 0) done(held.Count == states.Count ? held : null);
            });
            var fence = host.Replica.Fence;
            if (merge.SeenBySource is { } seen)
                host.Replica.OnMergeFromSource(call, fence, state.Key, state.Set, seen, host.Now, host.Effects);
            else host.Replica.OnMerge(call, fence, state.Key, state.Set, fallbackFor: null, host.Now, host.Effects);
        }
        if (states.Count == 0) done(held);
    }

    /// <summary>Compares this partition with another primary. <see cref="Ended"/> follows.</summary>
    public sealed record Start(PartitionId Partition, NodeId Peer, ulong Session) : ILocalMessage
    {
        public Recheck Recheck { get; init; }
    }

    /// <summary>Published on the event stream when an exchange that this node began compares its next range of keys.</summary>
    public sealed record Progressed(ExchangePair Pair) : ILocalMessage;

    /// <summary>Published on the event stream when an exchange has ended on this node.</summary>
    public sealed record Ended(ExchangePair Pair, bool WasInitiator, ExchangeEnd Outcome, long Sent, long Received)
        : ILocalMessage
    {
        /// <inheritdoc cref="ExchangeSide.HasMerged"/>
        public bool HasMerged { get; init; }
    }

    /// <summary>
    /// Published on the event stream when a local replica may lack data, and must compare with every other primary.
    /// </summary>
    public sealed record ReplicaIncomplete(PartitionId Partition) : ILocalMessage;
}
