using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Elections;
using KvStore.Core.Routing;
using KvStore.Node.Coordination;
using KvStore.Node.Overload;
using KvStore.Wire;

namespace KvStore.Node.Calls;

/// <summary>
/// A request with all that this node knows about it, from its arrival at the coordinator until its reply. Whatever delays a
/// request keeps its envelope. It is a struct, so that a request allocates nothing for it.
/// </summary>
/// <param name="Request">The request, which carries its deadline.</param>
/// <param name="Origin">Its sender, and so its rights.</param>
/// <param name="Client">The address that awaits the reply. Send it to <see cref="ReplyTo"/>.</param>
internal readonly record struct RequestEnvelope(ClientProtocol.IClientRequest Request, RequestOrigin Origin, IActorRef Client)
{
    /// <summary>Whether a router has already looked for its leader. It is not routed a second time.</summary>
    public bool IsRouted { get; init; }

    /// <summary>The term in which this node must run it; null if it is not bound to a term.</summary>
    public Mandate? Mandate { get; init; }

    /// <summary>Its attempts in earlier terms whose outcome is unknown; null if there are none.</summary>
    public EarlierAttempts? EarlierAttempts { get; init; }

    /// <summary>What a large or costly command holds at its leader; null for any other request.</summary>
    public LeaderTicket? Ticket { get; init; }

    /// <summary>The address for the reply. Read it when the reply is ready, because it changes if the command yields.</summary>
    public IActorRef ReplyTo => Ticket is { NeedsReply: true } ticket ? ticket.Address : Client;

    public void Reply(object reply) => ReplyTo.Tell(reply);

    public void RefuseAsBusy()
    {
        RequestCounters.OnRefused("busy");
        Reply(new ClientProtocol.Busy(Request.Request));
    }

    public void Refuse(string reason)
    {
        RequestCounters.OnRefused("bad_request");
        Reply(new ClientProtocol.BadRequest(Request.Request, reason));
    }
}
