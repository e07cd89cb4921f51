using System.Collections.Immutable;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Links;

/// <summary>
/// This node's end of the link to one peer: the peer's identity and the messages in both directions. Both sides first send a
/// hello. Messages then travel in batches, each of which acknowledges the batches received in the other direction.
/// <para>Owned by the link's actor; not thread-safe.</para>
/// <para>Invariants: (1) messages are exchanged only with an admitted process. A process is refused if it belongs to another
/// cluster or does not support the cluster version, and is refused permanently if its data set differs from the known one or its
/// start number is not above that of a known process; (2) if the peer does not complete the handshake within twice
/// <see cref="LinkOptions.GreetEvery"/>, all messages fail immediately instead of waiting; (3) when the connection breaks, each
/// affected request fails and reports whether it was sent; (4) both directions are bounded, and messages beyond the bound are
/// refused immediately; (5) a connection that is open but does not deliver to the peer is closed, so that a new one is
/// made; (6) a later start is not admitted while the earlier process answers.</para>
/// </summary>
/// <param name="self">The identity of this process.</param>
/// <param name="peer">The peer's node id.</param>
/// <param name="options">The limits and timing.</param>
/// <param name="restarts">The number of times that this process has lost the link's state.</param>
/// <param name="starts">The peer's last known data set ID and start number. The record outlives the link.</param>
/// <typeparam name="TAsk">The driver's state for a request that awaits its reply.</typeparam>
internal sealed class PeerLink<TAsk>(
    PeerIdentity self, NodeId peer, LinkOptions options, uint restarts = 0, PeerStarts? starts = null)
{
    /// <summary>A refused peer repeats its hello at every tick, so after this many it has stopped.</summary>
    private const int TicksToForgetSecret = 3;

    private readonly PeerStarts _starts = starts ?? new PeerStarts();
    private readonly OutboundQueue<TAsk> _outgoing = new(options, restarts);
    private InboundStream<TAsk> _incoming = new(options);
    private PeerIdentity? _peer;
    private RivalProcess? _rival;
    private ulong _lastBatch;

    /// <summary>The process that <see cref="RefusePeer"/> has refused.</summary>
    private (ulong Process, string Reason)? _refused;
    private State _state = State.Handshake;
    private TimeSpan _handshakeSince;
    private bool _isFlushScheduled;
    private bool _isLingering;
    private bool _identityRequested;

    /// <summary>The number of ticks since the peer last replied to a hello or acknowledged a batch.</summary>
    private int _silentTicks;

    /// <summary>The number of ticks for which the peer still counts as running with another cluster secret.</summary>
    private int _otherSecretTicks;

    private enum State : byte
    {
        Handshake,
        Open,
        Closed,
    }

    /// <summary>Whether the handshake has completed and the connection has not broken since.</summary>
    public bool IsOpen => _state == State.Open;

    /// <summary>Whether the handshake has failed or timed out, so that messages to the peer fail immediately.</summary>
    public bool IsClosed => _state == State.Closed;

    /// <summary>Whether the peer is running, and is refused because of its cluster secret.</summary>
    public bool HasOtherSecret => _otherSecretTicks > 0;

    /// <summary>The number of requests or entries that await the peer's reply.</summary>
    public int Asks => _outgoing.Asks;

    /// <inheritdoc cref="OutboundQueue{TAsk}.OldestAskAt"/>
    public TimeSpan? OldestAskAt => _outgoing.OldestAskAt;

    /// <summary>Whether any message is queued. The link keeps no body of a message that it has sent.</summary>
    public bool HasQueued => !_outgoing.IsEmpty;

    /// <inheritdoc cref="LinkOptions.MaxBytes"/>
    public long MaxBytes => options.MaxBytes;

    /// <summary>The number of the peer's requests or entries that await this node's reply.</summary>
    public int Unanswered => _incoming.Unanswered;

    /// <inheritdoc cref="OutboundQueue{TAsk}.RoundTrip"/>
    public TimeSpan RoundTrip { get => _outgoing.RoundTrip; set => _outgoing.RoundTrip = value; }

    public void Start(TimeSpan now, List<LinkEffect<TAsk>> effects) => SendHello(now, effects);

    /// <summary>Queues a request to the peer. A request that is not accepted was not sent.</summary>
    /// <param name="ask">The state that is returned with the reply or the failure.</param>
    /// <param name="body">The message.</param>
    /// <param name="budget">The time that the requester waits for the reply.</param>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="effects">Receives the effects.</param>
    /// <param name="entries">The number of its entries, which may be answered separately; 0 if it has none.</param>
    public LinkAdmission Ask(
        TAsk ask, ReadOnlyMemory<byte> body, TimeSpan budget, TimeSpan now, List<LinkEffect<TAsk>> effects, int entries = 0)
    {
        if (_state == State.Closed)
            return LinkAdmission.Unreachable;
        if (!_outgoing.HasRoomForAsk(body.Length))
            return LinkAdmission.Busy;
        _outgoing.Ask(ask, now, now + (budget < options.MaxWait ? budget : options.MaxWait), body, entries);
        SendSoon(effects);
        return LinkAdmission.Taken;
    }

    /// <summary>Queues a one-way message. It is not delivered once it is older than <paramref name="budget"/>.</summary>
    public LinkAdmission Tell(ReadOnlyMemory<byte> body, TimeSpan budget, TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        if (_state == State.Closed)
            return LinkAdmission.Unreachable;
        if (!_outgoing.HasRoom(body.Length))
            return LinkAdmission.Busy;
        _outgoing.Enqueue(LinkItem.Of(LinkItemKind.Tell, 0, now + budget, body));
        SendSoon(effects);
        return LinkAdmission.Taken;
    }

    /// <summary>
    /// Queues the reply to a delivered request, or does nothing if the request has expired. If the result is Busy, reply with a
    /// small message instead and set <paramref name="must"/>, which bypasses the size limit. A reply to only some of the
    /// <paramref name="entries"/> leaves the request open.
    /// </summary>
    public LinkAdmission Answer(
        LinkRequestId request, ReadOnlyMemory<byte> body, bool must, List<LinkEffect<TAsk>> effects, int entries = 0)
    {
        if (_state == State.Closed || request.Process != _peer?.Process)
            return LinkAdmission.Unreachable;
        if (!must && !_outgoing.HasRoom(body.Length))
            return LinkAdmission.Busy;
        if (!_incoming.TryAnswer(request.Correlation, entries) && !must)
            return LinkAdmission.Taken;
        _outgoing.Enqueue(LinkItem.Of(LinkItemKind.Answer, request.Correlation, TimeSpan.MaxValue, body, entries));
        SendSoon(effects);
        return LinkAdmission.Taken;
    }

    /// <summary>Handles the peer's hello. Returns whether the peer is admitted.</summary>
    /// <param name="other">The identity that the peer presents.</param>
    /// <param name="clusterVersion">The ring's cluster version.</param>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="effects">Receives the effects.</param>
    public bool OnHello(PeerIdentity other, int clusterVersion, TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        if (MustWait(other, effects))
            return false;
        if (Refusal(other, clusterVersion, out var isPermanent) is { } reason)
        {
            effects.Add(new LinkEffect<TAsk>.Refuse(other.Process, isPermanent, reason) { IsClone = IsClone(other) });
            return false;
        }

        var isOtherSecret = other.SecretTag is { } tag && tag != self.SecretTag;
        _otherSecretTicks = isOtherSecret ? TicksToForgetSecret : 0;
        if (isOtherSecret)
        {
            var why = $"nodes {self.Node} and {other.Node} differ in kv-store.cluster.secret. {SecretCheck.Remedy}";
            effects.Add(new LinkEffect<TAsk>.Refuse(other.Process, IsPermanent: false, why));
            return false;
        }

        // Only a welcome records the start, because it shows that the peer has checked its last position. Recording a restored
        // copy now would lock out the current directory.
        var isRepeated = _state == State.Handshake && _peer?.Process == other.Process;
        SetPeer(other, now, effects);
        effects.Add(new LinkEffect<TAsk>.Welcome());
        // A peer that receives nothing repeats its hello forever, which must not extend the timeout.
        if (isRepeated)
            effects.Add(new LinkEffect<TAsk>.SendHello());
        else if (!IsOpen)
            SendHello(now, effects);
        return true;
    }

    /// <summary>Handles the peer's reply to this node's hello. The parameters are those of <see cref="OnHello"/>.</summary>
    public void OnWelcome(PeerIdentity other, int clusterVersion, TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        _silentTicks = 0;
        if (Refusal(other, clusterVersion, out _) is { } reason)
        {
            Close(reason, effects);
            return;
        }

        _starts.Admit(other.Node, other.DataSet, other.Start, other.Process);
        SetPeer(other, now, effects);
        _rival?.OnOldProcess();
        if (!IsOpen)
            effects.Add(new LinkEffect<TAsk>.Opened(other));
        _state = State.Open;
        Pump(now, effects);
    }

    /// <summary>Handles the peer's rejection of a hello. A rejection of another process of this node is ignored.</summary>
    public void OnHelloRejected(ulong process, bool isPermanent, string reason, List<LinkEffect<TAsk>> effects)
    {
        if (process != self.Process)
            return;
        _silentTicks = 0;
        Close(reason, effects);
        if (isPermanent)
            effects.Add(new LinkEffect<TAsk>.Rejected(reason));
    }

    /// <summary>Closes the link, and refuses the peer's present process for a reason that its handshake has not shown.</summary>
    public void RefusePeer(string reason, List<LinkEffect<TAsk>> effects)
    {
        if (_peer is null)
            return;
        _refused = (_peer.Process, reason);
        Close(reason, effects);
    }

    /// <summary>
    /// Restarts the handshake because the peer does not know this process. The messages that were sent to it are lost.
    /// </summary>
    public void OnIdentityRequested(TimeSpan now, List<LinkEffect<TAsk>> effects) =>
        Break("the peer has restarted", now, effects);

    /// <summary>
    /// Handles a lost connection or a failed attempt to connect. A failed attempt closes the link without waiting for the
    /// timeout.
    /// </summary>
    public void OnConnectionLost(TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        _otherSecretTicks = 0;
        if (IsOpen)
            Break("the connection is lost", now, effects);
        else if (_state == State.Handshake && now > _handshakeSince)
            Close("it cannot be reached", effects);
    }

    /// <summary>
    /// Stops sending until the next handshake, because the connection is being drained. Sent requests keep waiting for replies.
    /// </summary>
    public void OnDraining(TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        if (IsOpen)
            SendHello(now, effects);
    }

    /// <summary>
    /// Adds the batch's messages to <paramref name="accepted"/>, with deadlines on the local clock. The driver delivers them, and
    /// passes each reply to <see cref="OnAnswer"/>. Returns false if the batch is from or for another process, and is discarded.
    /// </summary>
    public bool OnBatch(LinkBatch batch, TimeSpan now, List<LinkItem> accepted, List<LinkEffect<TAsk>> effects)
    {
        // A refused process is asked for its identity too, so that the reply to its hello tells it the reason.
        var isFromPeer = batch.Process == _peer?.Process && batch.Process != _refused?.Process;
        if (!isFromPeer || batch.To != self.Process)
        {
            if (!_identityRequested)
                effects.Add(new LinkEffect<TAsk>.RequestIdentity());
            _identityRequested = true;
            return false;
        }

        _rival?.OnOldProcess(batch.Acknowledged);
        var expired = _incoming.OnBatch(batch, now, accepted, effects);
        if (expired > 0)
            effects.Add(new LinkEffect<TAsk>.Expired(expired, WereSent: true));
        if (_outgoing.OnAcknowledged(batch.Acknowledged))
            _silentTicks = 0;
        if (_incoming.OwesAck || !_outgoing.IsEmpty)
            SendSoon(effects);
        return true;
    }

    /// <inheritdoc cref="OutboundQueue{TAsk}.TryAnswer"/>
    public bool OnAnswer(ulong correlation, int entries, out TAsk? ask) => _outgoing.TryAnswer(correlation, entries, out ask);

    /// <summary>
    /// Sends the queued messages once the link's actor has processed its pending input. If the peer awaits an acknowledgment and
    /// no batch carried it, sends it in an empty batch.
    /// </summary>
    public void OnFlush(TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        _isFlushScheduled = false;
        Pump(now, effects);
        if (IsOpen && _incoming.OwesAck)
            Send(0, wantsAck: false, [], now, effects);
    }

    /// <summary>Sends the buffered messages when the buffering timer expires.</summary>
    public void OnLingerElapsed(TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        _isLingering = false;
        Pump(now, effects);
    }

    /// <summary>
    /// Repeats the hello if necessary and discards expired requests. Call every <see cref="LinkOptions.GreetEvery"/>.
    /// </summary>
    public void OnTick(TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        _identityRequested = false;
        _rival?.OnTick();
        if (HasOtherSecret)
            _otherSecretTicks--;
        _incoming.Expire(now);
        _outgoing.Expire(now);
        if (_state == State.Handshake && now - _handshakeSince >= 2 * options.GreetEvery)
            Close("it does not answer", effects);
        if (++_silentTicks >= (IsOpen ? 2 : 1) * options.GreetingsToHangUp)
            Disconnect(now, effects);
        else if (!IsOpen || _silentTicks >= options.GreetingsToHangUp || _rival is { IsClone: false })
            effects.Add(new LinkEffect<TAsk>.SendHello());
    }

    private void Disconnect(TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        _silentTicks = 0;
        effects.Add(new LinkEffect<TAsk>.Disconnect());
        if (IsOpen)
            Break("it does not receive messages from this node", now, effects);
        else
            effects.Add(new LinkEffect<TAsk>.SendHello());
    }

    /// <summary>Returns whether a later start gets no reply until it is known whether the earlier process still runs.</summary>
    private bool MustWait(PeerIdentity other, List<LinkEffect<TAsk>> effects)
    {
        if (!IsOpen || other.Start <= _peer!.Start
            || (other.Cluster, other.Node, other.DataSet) != (_peer.Cluster, _peer.Node, _peer.DataSet))
            return false;
        if (_rival is { } rival && rival.Process == other.Process)
            return !rival.IsClone && !rival.MayTakeOver;
        _rival = new RivalProcess(other.Process, _lastBatch);
        effects.Add(new LinkEffect<TAsk>.SendHello());
        return true;
    }

    private bool IsClone(PeerIdentity other) => _rival is { IsClone: true } && _rival.Process == other.Process;

    /// <summary>Returns the reason to refuse a process, or null if it is admitted.</summary>
    /// <param name="other">The identity that the peer presents.</param>
    /// <param name="clusterVersion">The ring's cluster version.</param>
    /// <param name="isPermanent">Whether this process and its data can never be admitted.</param>
    private string? Refusal(PeerIdentity other, int clusterVersion, out bool isPermanent)
    {
        isPermanent = false;
        if (other.Node != peer)
            return $"node {other.Node} is at the address that the ring has for {peer}";
        if (other.Cluster != self.Cluster)
            return $"node {self.Node} is in cluster {self.Cluster}, node {other.Node} in {other.Cluster}: "
                + "two clusters never merge";
        if (!ClusterVersion.IsServed(other.MaxClusterVersion))
            return $"node {other.Node} supports cluster version {other.MaxClusterVersion} at most, and node {self.Node} needs "
                + $"version {ClusterVersion.Lowest} or higher. Stop the first, and start it with the release of the second, "
                + "without kv-store.node.max-cluster-version";
        if (_refused is { } refused && refused.Process == other.Process)
            return refused.Reason;
        if (other.MaxClusterVersion < clusterVersion)
            return $"the cluster version is {clusterVersion}, and node {other.Node} supports version {other.MaxClusterVersion} "
                + "at most: it runs an older release. Update it";
        isPermanent = IsClone(other);
        if (isPermanent)
            return $"node {other.Node} is still running elsewhere. This process has a copy of its data";
        var admission = _starts.Check(other.Node, other.DataSet, other.Start, other.Process);
        isPermanent = admission != PeerAdmission.Admitted;
        return admission switch
        {
            PeerAdmission.OtherData => $"node {other.Node} was seen with other data than it has now. Its data was "
                + "lost, or two nodes have the same id",
            PeerAdmission.EarlierStart =>
                $"node {other.Node} was seen with a later start than {other.Start}, or with another process of the same start. "
                + "This is an old process, or a copy of its data",
            _ => null,
        };
    }

    /// <summary>
    /// Records the peer's identity. If it is a new process, discards the state that was shared with the previous one.
    /// </summary>
    private void SetPeer(PeerIdentity other, TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        if (_peer?.Process == other.Process)
            return;
        var isFirst = _peer is null;
        _peer = other;
        _rival = null;
        _incoming = new InboundStream<TAsk>(options);
        if (!isFirst)
            _outgoing.OnPeerReplaced(effects);
        if (!isFirst && IsOpen)
            Break("the peer has restarted", now, effects);
    }

    private void SendSoon(List<LinkEffect<TAsk>> effects)
    {
        if (_isFlushScheduled)
            return;
        _isFlushScheduled = true;
        effects.Add(LinkEffect<TAsk>.SendSoon.Instance);
    }

    private void Pump(TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        if (!IsOpen)
            return;
        var expired = 0;
        while (_outgoing.Next(now, ref expired) is { } next)
            Send(next.Number, next.WantsAck, next.Items, now, effects);
        if (expired > 0)
            effects.Add(new LinkEffect<TAsk>.Expired(expired, WereSent: false));
        if (_isLingering || _outgoing.LingerUntil is not { } until)
            return;
        _isLingering = true;
        effects.Add(new LinkEffect<TAsk>.StartLingerTimer(until - now));
    }

    private void Send(ulong number, bool wantsAck, ImmutableArray<LinkItem> items, TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        _incoming.OwesAck = false;
        _lastBatch = Math.Max(_lastBatch, number);
        effects.Add(new LinkEffect<TAsk>.Send(
            new LinkBatch(self.Process, _peer!.Process, number, _incoming.Received, wantsAck, now, items)));
    }

    private void SendHello(TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        _state = State.Handshake;
        _handshakeSince = now;
        effects.Add(new LinkEffect<TAsk>.SendHello());
    }

    private void Break(string reason, TimeSpan now, List<LinkEffect<TAsk>> effects)
    {
        _outgoing.Break(effects);
        effects.Add(new LinkEffect<TAsk>.Closed(reason));
        SendHello(now, effects);
    }

    private void Close(string reason, List<LinkEffect<TAsk>> effects)
    {
        _outgoing.Clear(effects);
        if (_state != State.Closed)
            effects.Add(new LinkEffect<TAsk>.Closed(reason));
        _state = State.Closed;
    }
}
