using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Links;
using KvStore.Wire;

namespace KvStore.Node.Tests.Links;

/// <summary>One end of an open link between the nodes 1 and 2, without actors. The test moves its frames and its clock.</summary>
internal sealed class LinkEnd
{
    private readonly Mailbox _actor = new();
    private readonly LinkMessages _messages;

    public LinkEnd(ulong number, LinkOptions? options = null)
    {
        var self = IdentityOf(number);
        var other = IdentityOf(3 - number);
        Id = self.Node;
        Peer = new PeerAddress(other.Node, Address.AllSystems);
        Link = new PeerLink<LinkRequest>(self, other.Node, options ?? new LinkOptions());
        Link.OnWelcome(other, ClusterVersion.Highest, Now, []);
        Dispatcher = new LinkDispatcher { Replicas = Local, Coordinator = Local };
        _messages = new LinkMessages(Id, Peer, Link, Dispatcher, Counters, _actor, NoLogger.Instance);
    }

    public NodeId Id { get; }

    public PeerAddress Peer { get; }

    public PeerLink<LinkRequest> Link { get; }

    public LinkDispatcher Dispatcher { get; }

    public LinkCounters Counters { get; } = new();

    /// <summary>Stands for all requesters and recipients on this node.</summary>
    public Mailbox Local { get; } = new();

    public TimeSpan Now { get; set; }

    /// <summary>The replies that wait in the mailbox of the link's actor.</summary>
    public IEnumerable<IWireMessage> WaitingReplies => _actor.Entries.Select(one => ((PeerLinkActor.Answer)one.Message).Message);

    public void Ask(IWireMessage request) => _messages.Send(request, EncodedMessage.Of(request), Local, Now);

    public void LoseConnection() => Link.OnConnectionLost(Now, _messages.Effects);

    /// <summary>Performs this end's effects, and passes its frames to the other end.</summary>
    public void SendTo(LinkEnd other)
    {
        foreach (var answer in _actor.Take().Select(one => (PeerLinkActor.Answer)one.Message)) _messages.Answer(answer);
        foreach (var overload in _messages.Effects.OfType<LinkEffect<LinkRequest>.Overload>().ToList())
            _messages.OnOverload(overload.Request, overload.Item);
        Link.OnFlush(Now, _messages.Effects);
        foreach (var effect in _messages.Effects)
        {
            if (effect is LinkEffect<LinkRequest>.Failed failed) _messages.OnFailed(failed);
            if (effect is LinkEffect<LinkRequest>.Send send)
                other.Receive(WireCodec.EncodeNumbered(new NodeProtocol.Batch(send.Batch)));
        }
        _messages.Effects.Clear();
        _messages.Outbox.Flush();
    }

    private static PeerIdentity IdentityOf(ulong number) =>
        new(new ClusterId(1, 1), new NodeId(1, number), number, Start: 1, number, ClusterVersion.Highest, Features: 0);

    private void Receive(byte[] frame)
    {
        var received = ConnectionMessage.Decode(new MuteConnection(), frame, pooled: null);
        _messages.Receive(((NodeProtocol.Batch)received.Content).Content, Now);
        _messages.Outbox.Flush();
    }

    internal sealed class Mailbox : MinimalActorRef, IBatchedAddress
    {
        private readonly List<Envelope> _entries = [];

        /// <summary>The number of actor messages, in which a batch counts once.</summary>
        public int Messages { get; private set; }

        public IReadOnlyList<Envelope> Entries => _entries;

        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / "mailbox";

        public override IActorRefProvider Provider => throw new NotSupportedException();

        public IActorRef? Resolve(ref object message, ref IActorRef? sender) => this;

        public Envelope[] Take()
        {
            var taken = _entries.ToArray();
            _entries.Clear();
            return taken;
        }

        protected override void TellInternal(object message, IActorRef? sender)
        {
            Messages++;
            if (message is MessageBatch batch) _entries.AddRange(batch.Entries);
            else _entries.Add(new Envelope(message, sender));
        }
    }
}
