using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>A request that awaits the peer's reply.</summary>
internal readonly record struct LinkRequest(IActorRef Requester, IWireMessage Message);

/// <summary>
/// Passes messages between local actors and a <see cref="PeerLink{TAsk}"/>: encodes requests and replies, delivers the peer's
/// messages, and refuses what cannot be sent. Owned by the link's actor, which performs the effects; not thread-safe.
/// <para>Invariant: a request that fails gets one refusal, and no reply after it.</para>
/// </summary>
internal sealed class LinkMessages(
    NodeId self, PeerAddress peer, PeerLink<LinkRequest> link, LinkDispatcher dispatcher, LinkCounters counters,
    IActorRef actor, ILoggingAdapter log)
{
    private readonly HashSet<byte> _undecodableTypes = [];
    private readonly List<LinkItem> _received = [];
    private readonly RequestOrigin _origin = RequestOrigin.OfPeer(peer.Node);
    private readonly ReplyBacklog _backlog = new(self, link.MaxBytes, counters);
    private Func<PeerReplyAddress, IWireMessage, object>? _wrapReply;
    private bool _hasShards;

    public List<LinkEffect<LinkRequest>> Effects { get; } = [];

    public MessageBodies Bodies { get; } = new();

    /// <summary>The messages for local actors. The link's actor flushes it after each of its messages.</summary>
    public MessageBatcher Outbox { get; } = new();

    /// <summary>Whether the peer has refused a command because it is about to stop.</summary>
    public bool IsPeerStopping { get; set; }

    /// <summary>Sends a local actor's message to the peer.</summary>
    public void Send(IWireMessage message, EncodedMessage? encoded, IActorRef? sender, TimeSpan now)
    {
        var pending = new LinkRequest(sender ?? ActorRefs.Nobody, message);
        // The connection is about to close, which would leave a command in flight with an unknown outcome.
        if (IsPeerStopping && message is ClientProtocol.RunCommand)
        {
            Fail(pending, Refusal.Unreachable, wasSent: false);
            return;
        }
        var body = encoded is null ? Bodies.Encode(message) : encoded.MoveTo(Bodies);
        var budget = encoded?.Budget ?? LinkTraffic.BudgetOf(message);
        var entries = LinkTraffic.EntriesOf(message);
        // IsNobody compares paths, which a reply address would have to build first.
        var expectsReply = LinkTraffic.ExpectsReply(message) && pending.Requester is not (Nobody or DeadLetterActorRef);
        var admission = expectsReply
            ? link.Ask(pending, body, budget, now, Effects, entries)
            : link.Tell(body, budget, now, Effects);
        if (admission == LinkAdmission.Taken) return;
        counters.OnRefused(Math.Max(1, entries));
        if (expectsReply) Fail(pending, LinkTraffic.RefusalOf(admission), wasSent: false);
    }

    /// <summary>Sends a local actor's reply to the peer.</summary>
    public void Answer(PeerLinkActor.Answer answer)
    {
        if (answer.BacklogBytes > 0) answer.Backlog.Release(answer.BacklogBytes);
        Answer(answer.To.Request, answer.Message, answer.Encoded);
    }

    public void Answer(LinkRequestId request, IWireMessage reply, EncodedMessage? encoded = null)
    {
        var entries = 0;
        if (reply is BatchProtocol.EntryReplies some)
        {
            entries = some.Replies.Length;
            if (entries == 0) return;
            if (encoded is null && LinkReplies.MustSplit(some))
            {
                Answer(request, some with { Replies = some.Replies[..(entries / 2)] });
                Answer(request, some with { Replies = some.Replies[(entries / 2)..] });
                return;
            }
        }
        var body = encoded is null ? Bodies.Encode(reply) : encoded.MoveTo(Bodies);
        if (link.Answer(request, body, must: false, Effects, entries) != LinkAdmission.Busy) return;
        var substitute = LinkReplies.ForFullLink(reply, body.Length, self);
        if (!ReferenceEquals(substitute, reply)) counters.OnRefused(Math.Max(1, entries));
        link.Answer(request, WireCodec.EncodeNumbered(substitute), must: true, Effects, entries);
    }

    /// <summary>Delivers the messages of a batch. Returns false if it is from or for another process.</summary>
    public bool Receive(LinkBatch batch, TimeSpan now)
    {
        if (!link.OnBatch(batch, now, _received, Effects)) return false;
        foreach (ref readonly var item in CollectionsMarshal.AsSpan(_received))
        {
            if (item.Kind == LinkItemKind.Answer) OnAnswered(item);
            else Deliver(item, new LinkRequestId(batch.Process, item.Correlation), now);
        }
        _received.Clear();
        return true;
    }

    /// <summary>Refuses a request of the peer that was not delivered, because too many are unanswered.</summary>
    public void OnOverload(LinkRequestId request, in LinkItem item)
    {
        counters.OnRefused(item.Weight);
        if (Decode(item) is { } message) Refuse(request, message, Refusal.Busy);
        else RefuseUndecodable(request, item);
    }

    public void OnFailed(LinkEffect<LinkRequest>.Failed failed)
    {
        counters.OnLost(failed.OpenEntries);
        Fail(failed.Ask, Refusal.Unreachable, failed.WasSent);
    }

    private void Fail(LinkRequest pending, Refusal refusal, bool wasSent)
    {
        if (LinkTraffic.Refuse(pending.Message, peer.Node, refusal, wasSent) is { } refused)
            Outbox.Tell(pending.Requester, refused, ActorRefs.NoSender);
    }

    private void Deliver(in LinkItem item, LinkRequestId request, TimeSpan now)
    {
        var replyTo = item.Kind == LinkItemKind.Ask ? ReplyAddressOf(request) : null;
        if (Decode(item) is not { } message)
        {
            if (replyTo is not null) RefuseUndecodable(request, item);
            return;
        }
        switch (message)
        {
            case BatchProtocol.ReadKeys reads:
                DeliverEntries(reads, replyTo ?? (IActorRef)ActorRefs.Nobody, item.Decoded as EntrySummary);
                return;
            case BatchProtocol.StoreKeys stores:
                DeliverStores(stores, item.Due - now, replyTo ?? (IActorRef)ActorRefs.Nobody, item.Decoded as EntrySummary);
                return;
            case BatchProtocol.CommitParts commits:
                DeliverEntries(commits, ActorRefs.Nobody, summary: null);
                return;
            case LeaderProtocol.RoutedRequest routed:
                routed.StartBy = item.Due - routed.ExtraTimeToFinish;
                break;
            case LogProtocol.RelayedRequest relayed:
                relayed.Request.StartBy = item.Due;
                break;
            case ClientProtocol.ILeaderRequest forwarded:
                forwarded.StartBy = item.Due;
                break;
        }
        if (dispatcher.For(message) is not { } target)
        {
            OnNoRecipient(message, replyTo);
            return;
        }
        var needsOrigin = ReferenceEquals(target, dispatcher.Coordinator) || message is ImageProtocol.ImageEnvelope;
        TellInOrder(target, needsOrigin ? new PeerRequest(_origin, message) : message, replyTo);
    }

    /// <summary>The first requests can arrive before the node has its replica shards.</summary>
    private PeerReplyAddress ReplyAddressOf(LinkRequestId request)
    {
        var hasShards = dispatcher.Table is { HasShards: true };
        if (_wrapReply is null || hasShards != _hasShards) _wrapReply = LinkAddresses.ForReplies(_backlog, hasShards);
        _hasShards = hasShards;
        return new PeerReplyAddress(actor, request, _wrapReply);
    }

    /// <summary>A message that reaches a replica through its parent must not overtake those that wait in the outbox.</summary>
    private void TellInOrder(IActorRef target, object message, IActorRef? replyTo)
    {
        if (target is not IBatchedAddress) Outbox.Flush();
        Outbox.Tell(target, message, replyTo);
    }

    /// <summary>The message has the longest budget of its entries, so others may have expired on the way.</summary>
    private void DeliverStores(BatchProtocol.StoreKeys stores, TimeSpan timeLeft, IActorRef replyTo, EntrySummary? summary)
    {
        var (shortest, longest) = summary?.Budgets ?? LinkTraffic.BudgetsOf(stores);
        var age = longest - timeLeft;
        if (age < shortest)
        {
            DeliverEntries(stores, replyTo, summary);
            return;
        }
        var timely = new TimelyStores(stores, age, self, replyTo);
        counters.OnExpired(timely.Refusals.Replies.Length);
        replyTo.Tell(timely.Refusals, ActorRefs.NoSender);
        DeliverEntries(timely.Batch, new ReplyAddress(timely), summary: null);
    }

    private void DeliverEntries(BatchProtocol.IReplicaBatch batch, IActorRef replyTo, EntrySummary? summary)
    {
        if (dispatcher.Table?.Send(batch, replyTo, Outbox, summary?.Shards) == true) return;
        if (dispatcher.For((IWireMessage)batch) is { } parent) TellInOrder(parent, batch, replyTo);
        else replyTo.Tell(new ReplicaProtocol.ReplicaRefused(self, Refusal.NotReady, RingEpoch.None), ActorRefs.NoSender);
    }

    /// <summary>
    /// Refuses a client request that arrives before the node has fully started, so that it does not time out with an unknown
    /// outcome.
    /// </summary>
    private void OnNoRecipient(IWireMessage message, PeerReplyAddress? replyTo)
    {
        log.Debug("No local actor handles {Message}", message.GetType().Name);
        var delaysClient = message is ClientProtocol.IClientRequest or LeaderProtocol.RoutedRequest or LogProtocol.RelayedRequest
            or LatchProtocol.LatchUpdate;
        if (replyTo is not null && delaysClient) Refuse(replyTo.Request, message, Refusal.Unreachable);
    }

    /// <summary>
    /// Forwards a reply. A request that the peer could not decode was not executed; one whose reply cannot be decoded may have
    /// been.
    /// </summary>
    private void OnAnswered(in LinkItem item)
    {
        if (!link.OnAnswer(item.Correlation, item.Entries, out var pending)) return;
        var answer = Decode(item);
        var summary = item.Decoded as EntrySummary;
        if (answer is BatchProtocol.EntryReplies some
            && (summary?.LastIndex ?? LinkReplies.LastIndexOf(some)) >= LinkTraffic.EntriesOf(pending.Message))
            answer = null;
        var isStopping = answer is ClientProtocol.CommandDone { Failure: CommandFailure.Stopping };
        IsPeerStopping |= isStopping;
        if (summary?.SuggestsFullDisk ?? LinkTraffic.SuggestsFullDisk(answer))
        {
            peer.OnRefused();
            dispatcher.CurrentHealth.Wake();
        }
        if (isStopping || answer is null or NodeProtocol.NotUnderstood)
        {
            link.OnAnswer(item.Correlation, entries: 0, out _);
            Fail(pending, Refusal.Unreachable, wasSent: answer is null);
        }
        else Outbox.Tell(pending.Requester, answer, ActorRefs.NoSender);
    }

    private void Refuse(LinkRequestId request, IWireMessage message, Refusal refusal)
    {
        if (LinkTraffic.Refuse(message, self, refusal, wasSent: false) is { } refused)
            link.Answer(request, WireCodec.EncodeNumbered(refused), must: true, Effects);
    }

    private void RefuseUndecodable(LinkRequestId request, in LinkItem item) =>
        link.Answer(request, WireCodec.EncodeNumbered(new NodeProtocol.NotUnderstood(self, NumberOf(item))), must: true, Effects);

    private static byte NumberOf(in LinkItem item) => item.Body.IsEmpty ? (byte)0 : item.Body.Span[0];

    private IWireMessage? Decode(in LinkItem item)
    {
        try
        {
            return (item.Decoded as EntrySummary)?.Message
                ?? (IWireMessage?)item.Decoded ?? WireCodec.DecodeTransient(item.Body);
        }
        catch (WireFormatException problem)
        {
            // Log once per message type: a node of a later release may keep sending it.
            if (_undecodableTypes.Add(NumberOf(item)))
                log.Warning("A message from {Node} was dropped: {Problem}", peer.Node, problem.Message);
            return null;
        }
    }
}
