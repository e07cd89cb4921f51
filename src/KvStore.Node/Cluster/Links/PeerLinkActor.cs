using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Placement;
using KvStore.Core.RollingUpgrade;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Disk;
using KvStore.Node.Gossip;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// /user/kv/link-NODE: carries all traffic between this node and one peer. Accepts messages for the peer from any local actor,
/// dispatches incoming messages by type, and routes the replies back. Executes the effects of its <see cref="PeerLink{TAsk}"/>.
/// Parent: the node supervisor. After a restart it repeats the handshake, and in-flight requests time out.
/// </summary>
internal sealed class PeerLinkActor : UntypedActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IScheduler _clock = Context.System.Scheduler;
    private readonly NodeDisk _disk = NodeDisk.Get(Context.System);
    private readonly PeerIdentity _self;
    private readonly PeerAddress _peer;
    private readonly LinkOptions _options;
    private readonly LinkDispatcher _dispatcher;
    private readonly LinkCounters _counters;
    private readonly CurrentRing _ring;
    private readonly LinkMessages _messages;
    private readonly PeerLink<LinkRequest> _link;
    private readonly IPeerNetwork _network;
    private LinkRouter _router;
    private bool _isBlocked;
    private readonly List<LinkEffect<LinkRequest>> _effects;

    /// <summary>The direct connection on which the present message has arrived; null for any other message.</summary>
    private PeerConnection? _arrivedOn;

    public PeerLinkActor(
        PeerIdentity self, PeerAddress peer, LinkOptions options, LinkDispatcher dispatcher, LinkCounters counters,
        IPeerNetwork network, CurrentRing ring)
    {
        _self = self;
        _peer = peer;
        _options = options;
        _dispatcher = dispatcher;
        _counters = counters;
        _ring = ring;
        _link = new PeerLink<LinkRequest>(self, peer.Node, options, peer.NextRestart(), peer.Starts);
        _messages = new LinkMessages(self.Node, peer, _link, dispatcher, counters, Self, _log);
        _effects = _messages.Effects;
        _network = network;
        _router = NewRouter(network);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _clock.MonotonicClock;

    private int CurrentClusterVersion => _ring.Value?.Level ?? ClusterVersion.Lowest;

    public static Props Props(
        PeerIdentity self, PeerAddress peer, LinkOptions options, LinkDispatcher dispatcher, LinkCounters counters,
        IPeerNetwork network, CurrentRing ring) =>
        LocalProps.Of(() => new PeerLinkActor(self, peer, options, dispatcher, counters, network, ring));

    /// <summary>Returns the actor name of the link to a node.</summary>
    public static string NameOf(NodeId node) => $"link-{node}";

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.PeerTooOld));
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, _options.GreetEvery);
        _router.Start();
        _link.Start(Now, _effects);
        Perform();
    }

    protected override void PostStop()
    {
        _peer.IsOpen = false;
        _peer.IsAwaited = false;
        _peer.IsUnresponsive = false;
        Context.System.EventStream.Unsubscribe(Self);
        Context.System.EventStream.Publish(new MessagesLost(_peer.Node));
        _router.Stop();
    }

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Link);
        var received = message as ConnectionMessage;
        _arrivedOn = received?.Connection;
        try
        {
            if (message is MessageBatch batch) OnBatch(batch);
            else Handle(message);
            Perform();
            received?.Release();
        }
        finally
        {
            _messages.Outbox.Flush();
        }
    }

    private void OnBatch(MessageBatch batch)
    {
        TimeSpan? now = null;
        foreach (var entry in batch.Entries)
        {
            switch (entry.Message)
            {
                case Answer answer:
                    _messages.Answer(answer);
                    break;
                case EncodedMessage encoded:
                    _messages.Send(encoded.Message, encoded, entry.Sender, now ??= Now);
                    break;
                case IWireMessage other:
                    _messages.Send(other, encoded: null, entry.Sender, now ??= Now);
                    break;
                default:
                    Handle(entry.Message);
                    break;
            }
        }
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case Answer answer:
                _messages.Answer(answer);
                break;
            case EncodedMessage encoded:
                _messages.Send(encoded.Message, encoded, Sender, Now);
                break;
            case ConnectionMessage received:
                if (!OnPeer(received.Content))
                    _log.Warning("{Message} is not a link protocol message", received.Content.GetType().Name);
                break;
            case Flush:
                _link.RoundTrip = _peer.RoundTrip;
                _link.OnFlush(Now, _effects);
                break;
            case IWireMessage other:
                if (!OnPeer(other)) _messages.Send(other, encoded: null, Sender, Now);
                break;
            case LingerElapsed:
                _link.OnLingerElapsed(Now, _effects);
                break;
            case Tick:
                _router.OnTick();
                _link.OnTick(Now, _effects);
                _peer.IsUnresponsive = _link.IsClosed && _router.IsConnected && !_isBlocked;
                break;
            case BlockPeers block:
                OnBlocked(block.From.Contains(_peer.Node));
                break;
            case ConnectionEvent.Outdated outdated:
                if (_router.Drain(outdated.DirectConnection)) _link.OnDraining(Now, _effects);
                break;
            case ConnectionEvent connectionEvent:
                if (_router.On(connectionEvent)) OnConnectionLost();
                break;
            case DataSetReported reported:
                OnDataSetReported(reported.DataSet);
                break;
            case CurrentRing.PeerTooOld old:
                if (old.Peer == _peer.Node) _link.RefusePeer(old.Reason, _effects);
                break;
            case Relocated:
                _router.Stop();
                _router = NewRouter(_network);
                _router.Start();
                _link.OnConnectionLost(Now, _effects);
                break;
            case AssociationEvent lost:
                if (_router.On(lost)) OnConnectionLost();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Start 0 precedes every real start, so it never replaces what a handshake has shown.</summary>
    private void OnDataSetReported(ulong dataSet)
    {
        if (_peer.StartRecord is null && _peer.Starts.Admit(_peer.Node, dataSet, start: 0, process: 0) != PeerAdmission.OtherData)
            SavePeerStart(new PeerStartRecord(dataSet, Start: 0, Process: 0));
    }

    private void OnConnectionLost()
    {
        _dispatcher.Gossip?.Tell(new GossipActor.ConnectionLost(_peer.Node));
        _link.OnConnectionLost(Now, _effects);
    }

    private void OnBlocked(bool isBlocked)
    {
        if (isBlocked == _isBlocked) return;
        _isBlocked = isBlocked;
        _log.Info("The playground has {What} this node and node {Node}", isBlocked ? "split" : "ended the split of", _peer.Node);
        if (isBlocked)
        {
            _router.Disconnect();
            OnConnectionLost();
        }
        else _router.SendHello();
    }

    private LinkRouter NewRouter(IPeerNetwork network) => new(_self, _peer, network, _options, Self, _log);

    /// <summary>Handles a link protocol message. Returns false for any other message.</summary>
    private bool OnPeer(IWireMessage message)
    {
        // The handshake must not complete, because this node may have forgotten its votes.
        if (LastSeenIn(message) is { } seen && !_isBlocked && _disk.Data.History.Lacks(seen.Position))
        {
            Context.Parent.Tell(new RolledBack(_peer.Node, seen.CanBeSpared));
            return true;
        }
        switch (message)
        {
            case NodeProtocol.Batch or NodeProtocol.Hello or NodeProtocol.Welcome or NodeProtocol.IdentityRequest when _isBlocked:
                return true;
            case NodeProtocol.Batch m:
                _disk.Marks?.Adopt(m.Stamp);
                // The end of a crashed process's connection must not disconnect its successor.
                if (_messages.Receive(m.Content, Now)) _router.OnReceived(_arrivedOn);
                return true;
            case NodeProtocol.Hello m:
                if (_link.OnHello(IdentityOf(m), CurrentClusterVersion, Now, _effects)) _router.OnHandshake(_arrivedOn, Sender);
                return true;
            case NodeProtocol.Welcome m:
                if (_router.OnAnswered(_arrivedOn, m.Process))
                    _link.OnWelcome(IdentityOf(m), CurrentClusterVersion, Now, _effects);
                return true;
            case NodeProtocol.HelloRejected m:
                // A node of an earlier cluster with equal settings has this peer's id, and would stop every node of this one.
                var isFromStranger = m.DataSet != 0 && _peer.DataSet is { } known && known != m.DataSet;
                _link.OnHelloRejected(m.Process, m.IsPermanent && !isFromStranger, m.Reason, _effects);
                return true;
            case NodeProtocol.Drain m:
                if (_arrivedOn is { } connection && _router.OnPeerDrained(connection, m.IsReply))
                    _link.OnDraining(Now, _effects);
                return true;
            case NodeProtocol.IdentityRequest:
                _link.OnIdentityRequested(Now, _effects);
                return true;
            default:
                return false;
        }
    }

    private static LastSeen? LastSeenIn(IWireMessage message) => message switch
    {
        NodeProtocol.Hello hello => hello.LastSeen,
        NodeProtocol.Welcome welcome => welcome.LastSeen,
        NodeProtocol.HelloRejected rejected => rejected.LastSeen,
        _ => null,
    };

    private void Perform()
    {
        // An effect may add more effects: this link replies to an overload itself.
        for (var i = 0; i < _effects.Count; i++) Perform(_effects[i]);
        _effects.Clear();
        if (!_link.HasQueued) _messages.Bodies.OnDrained();
        _peer.Unanswered = _link.Asks;
        if (_peer.HasOtherSecret != _link.HasOtherSecret) OnSecretChanged();
        var oldest = _peer.OldestRequestAt = _link.OldestAskAt;
        if (oldest is not null) _dispatcher.CurrentHealth.Wake();
    }

    private void OnSecretChanged()
    {
        _peer.HasOtherSecret = _link.HasOtherSecret;
        if (_link.HasOtherSecret) Context.Parent.Tell(OtherSecret.Instance);
    }

    private void Perform(LinkEffect<LinkRequest> effect)
    {
        switch (effect)
        {
            case LinkEffect<LinkRequest>.Send send:
                _counters.OnSent(send.Batch);
                if (!_router.CopiesOnSend) _messages.Bodies.OnShared();
                _router.Send(new NodeProtocol.Batch(send.Batch) { Stamp = _disk.Marks?.Stamp() ?? 0 });
                break;
            case LinkEffect<LinkRequest>.SendSoon:
                _network.TellAfterOthers(Self, Flush.Instance);
                break;
            case LinkEffect<LinkRequest>.StartLingerTimer gather:
                Timers.StartSingleTimer(LingerElapsed.Instance, LingerElapsed.Instance, gather.After);
                break;
            case LinkEffect<LinkRequest>.Failed failed:
                _messages.OnFailed(failed);
                break;
            case LinkEffect<LinkRequest>.Overload overload:
                _messages.OnOverload(overload.Request, overload.Item);
                break;
            case LinkEffect<LinkRequest>.Expired expired:
                _counters.OnExpired(expired.Items);
                break;
            case LinkEffect<LinkRequest>.BatchesLost:
                Context.System.EventStream.Publish(new MessagesLost(_peer.Node));
                break;
            default:
                PerformConnectionEffect(effect);
                break;
        }
    }

    private void PerformConnectionEffect(LinkEffect<LinkRequest> effect)
    {
        switch (effect)
        {
            case LinkEffect<LinkRequest>.SendHello or LinkEffect<LinkRequest>.Disconnect when _isBlocked:
                break;
            case LinkEffect<LinkRequest>.SendHello:
                _router.SendHello();
                break;
            case LinkEffect<LinkRequest>.Disconnect:
                if (_router.Disconnect())
                    _log.Warning(
                        "Node {Node} at {Address} is connected and does not answer. A new connection is made", _peer.Node,
                        _peer.Address);
                break;
            case LinkEffect<LinkRequest>.Welcome:
                _router.Reply(_arrivedOn,
                    new NodeProtocol.Welcome(
                        _self.Cluster, _self.Node, _self.DataSet, _self.Start, _self.Process, _self.MaxClusterVersion,
                        _self.Features)
                    {
                        LastSeen = _peer.DescribeLastSeen(),
                    });
                break;
            case LinkEffect<LinkRequest>.Refuse refuse:
                _log.Warning("Rejected the node at {Address}: {Reason}", _peer.Address, refuse.Reason);
                ReplyToCaller(
                    new NodeProtocol.HelloRejected(_self.Cluster, _self.Node, refuse.Process, refuse.IsPermanent, refuse.Reason)
                    {
                        LastSeen = refuse.IsClone ? null : _peer.DescribeLastSeen(),
                        DataSet = _self.DataSet,
                    });
                break;
            case LinkEffect<LinkRequest>.Rejected rejected:
                Context.Parent.Tell(new Rejected(_peer.Node, rejected.Reason));
                break;
            case LinkEffect<LinkRequest>.RequestIdentity:
                _router.Reply(_arrivedOn, new NodeProtocol.IdentityRequest(_self.Cluster, _self.Node));
                break;
            case LinkEffect<LinkRequest>.Opened opened:
                _router.OnOpened(_arrivedOn, opened.Peer.Process);
                _messages.IsPeerStopping = false;
                _peer.MaxClusterVersion = opened.Peer.MaxClusterVersion;
                _peer.Process = opened.Peer.Process;
                _peer.OpenedAt = Now;
                _peer.IsOpen = true;
                _peer.IsAwaited = false;
                _peer.IsUnresponsive = false;
                if (!Version7.HasServedRing(opened.Peer.MaxClusterVersion))
                    _dispatcher.Ring?.Tell(new RingCommands.CheckRingOf(_peer.Node));
                _dispatcher.Gossip?.Tell(new GossipActor.Connected(_peer.Node));
                _dispatcher.PubSub?.Tell(PeersChanged.Instance);
                _log.Info(
                    "Connected to node {Node} at {Address} (its start {Start})", _peer.Node, _peer.Address, opened.Peer.Start);
                SavePeerStart(new PeerStartRecord(opened.Peer.DataSet, opened.Peer.Start, opened.Peer.Process));
                break;
            case LinkEffect<LinkRequest>.Closed closed:
                _router.OnClosed();
                _peer.IsOpen = false;
                _peer.IsAwaited = false;
                _dispatcher.PubSub?.Tell(PeersChanged.Instance);
                Context.System.EventStream.Publish(new MessagesLost(_peer.Node));
                _log.Info("Not connected to node {Node} at {Address}: {Reason}", _peer.Node, _peer.Address, closed.Reason);
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>A copy of the peer's data may be running at an address other than the one in the ring.</summary>
    private void ReplyToCaller(IWireMessage reply)
    {
        if (_arrivedOn is { } connection) connection.Send(reply);
        else Sender.Tell(reply);
    }

    /// <summary>
    /// Persists the peer's data set ID, start number and process ID, so that an older process or a copy of its data is rejected
    /// even after this node restarts.
    /// </summary>
    private void SavePeerStart(PeerStartRecord start) =>
        _dispatcher.Storage?.Tell(new StorageProtocol.WriteRecord(new StorageProtocol.DataWrite(
            DataKeys.PeerStart(_peer.Node), _peer.StartRecord = start.ToBytes())));

    private static PeerIdentity IdentityOf(NodeProtocol.Hello m) =>
        new(m.Cluster, m.Node, m.DataSet, m.Start, m.Process, m.MaxClusterVersion, m.Features) { SecretTag = m.SecretTag };

    private static PeerIdentity IdentityOf(NodeProtocol.Welcome m) =>
        new(m.Cluster, m.Node, m.DataSet, m.Start, m.Process, m.MaxClusterVersion, m.Features);

    /// <summary>
    /// Published on the event stream when messages to or from the peer may be lost: the connection has closed at either end, or
    /// the peer has restarted.
    /// </summary>
    public sealed record MessagesLost(NodeId Peer) : ILocalMessage, IDeadLetterSuppression;

    /// <summary>Tells the parent that the peer has permanently rejected this process and its data.</summary>
    public sealed record Rejected(NodeId By, string Reason) : ILocalMessage;

    /// <summary>Tells the parent that the peer has seen a position that this node's data directory lacks.</summary>
    public sealed record RolledBack(NodeId SeenBy, bool CanBeSpared) : ILocalMessage;

    /// <summary>Tells the parent that <see cref="PeerAddress.HasOtherSecret"/> has become true.</summary>
    public sealed class OtherSecret : ILocalMessage
    {
        public static readonly OtherSecret Instance = new();
    }

    /// <summary>Sent by the parent when the peer's address has changed.</summary>
    public sealed class Relocated : ILocalMessage
    {
        public static readonly Relocated Instance = new();
    }

    /// <summary>Sent by the gossip actor, with the id of the peer's data set.</summary>
    public sealed record DataSetReported(ulong DataSet) : ILocalMessage;

    /// <summary>This node's reply to a request from the peer. It names its backlog, because a restart replaces it.</summary>
    internal sealed record Answer(
        PeerReplyAddress To, IWireMessage Message, EncodedMessage? Encoded, ReplyBacklog Backlog, int BacklogBytes)
        : ILocalMessage;

    private sealed class Flush : ILocalMessage
    {
        public static readonly Flush Instance = new();
    }

    private sealed class LingerElapsed : ILocalMessage
    {
        public static readonly LingerElapsed Instance = new();
    }

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
