using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Transport.Connections;
using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// Opens connections for requests at contact points, for a client that cannot reach the addresses in the ring. Each connection
/// names its own node, because a load balancer may choose another node each time. Owned by the client's actor, which passes
/// <see cref="Opened"/> to <see cref="OnOpened"/>.
/// <para>Invariant: each contact point has at most one attempt in progress, and a pause follows it.</para>
/// </summary>
/// <param name="client">The client's actor.</param>
/// <param name="connector">Opens direct connections.</param>
/// <param name="login">Logs in on each new connection.</param>
/// <param name="timers">Limits the wait for the node's id.</param>
/// <param name="clock">The monotonic clock.</param>
internal sealed class ContactConnector(
    IActorRef client, Connector connector, ClientLogin login, TimeProvider timers, Func<TimeSpan> clock)
{
    private static readonly TimeSpan IdTimeout = TimeSpan.FromSeconds(15);

    private readonly Dictionary<Address, TimeSpan> _notBefore = [];
    private volatile bool _hasEnded;

    /// <summary>A sentence about the last attempt, if it has failed.</summary>
    public string? Failure { get; private set; }

    public void Open(Address contact, ClusterId cluster)
    {
        if (clock() < _notBefore.GetValueOrDefault(contact, TimeSpan.MinValue)) return;
        _notBefore[contact] = TimeSpan.MaxValue;
        _ = OpenAndReport(contact, cluster);
    }

    public void OnOpened(Opened opened)
    {
        _notBefore[opened.Contact] = clock() + (opened.IsRefused ? RouteState.MaxLoginPause : RouteState.Pause);
        Failure = opened.Connection is null
            ? $"Its contact point {opened.Contact.Host}:{opened.Contact.Port} takes no requests: {opened.Reason.TrimEnd('.')}."
            : null;
    }

    /// <summary>Makes the attempts in progress close their connections.</summary>
    public void End() => _hasEnded = true;

    private async Task OpenAndReport(Address contact, ClusterId cluster)
    {
        var connected = await connector.OpenConnection(contact, ClientHandshake.ForAnyNodeOf(cluster), NodeRoute.Room);
        var (result, refusal) = await login.LogIn(connected, contact);
        var opened = result.DirectConnection is { } connection
            ? await ReadId(contact, connection)
            : new Opened(contact) { Reason = result.Reason, IsRefused = refusal is not null };
        if (_hasEnded) opened.Connection?.Abandon();
        else client.Tell(opened, ActorRefs.NoSender);
    }

    private async Task<Opened> ReadId(Address contact, DirectConnection connection)
    {
        using var timeout = new CancellationTokenSource(IdTimeout, timers);
        // Without a login, the node waits for a first frame before it replies.
        connection.Send(WireCodec.EncodeNumbered(new ClientConnectionProtocol.Ping(clock())));
        try
        {
            var reply = WireCodec.DecodeNumbered(await connection.ReadOpening(_ => true, timeout.Token));
            if (reply is ClientConnectionProtocol.ServedBy served) return new Opened(contact, connection, served.Node);
            connection.Abandon();
            return reply is ClientConnectionProtocol.LoginRefused refused
                ? new Opened(contact) { Reason = refused.Reason, IsRefused = !refused.IsTemporary }
                : new Opened(contact) { Reason = "the node did not send its id" };
        }
        catch (Exception problem) when (problem is IOException or WireFormatException)
        {
            connection.Abandon();
            return new Opened(contact) { Reason = $"the node did not reply ({problem.Message})" };
        }
    }

    /// <summary>The end of an attempt. The client's actor owns the connection, which is null after a failure.</summary>
    internal sealed record Opened(Address Contact, DirectConnection? Connection = null, NodeId Node = default) : ILocalMessage
    {
        public string Reason { get; init; } = "";

        /// <summary>Whether the node has refused the login.</summary>
        public bool IsRefused { get; init; }
    }
}
