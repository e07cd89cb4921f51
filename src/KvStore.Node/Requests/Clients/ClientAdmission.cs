using System.Text;
using Akka.Actor;
using KvStore.Client.Connection;
using KvStore.Node.Accounts;
using KvStore.Node.Calls;
using KvStore.Transport.Connections;
using KvStore.Transport.Tls;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// Logs in the clients of the remoting port. A client that gives no password has all rights if it has a node certificate, and the
/// rights of its certificate's account if it has another. It is <c>default</c> only where no certificates are checked.
/// Thread-safe.
/// </summary>
/// <param name="accounts">Checks the credentials.</param>
/// <param name="coordinator">The actor that runs the requests.</param>
/// <param name="newQueue">Returns the address at which one client's requests wait for their turns.</param>
/// <param name="requests">Counts the outcomes of the requests that it forwards.</param>
internal sealed class ClientAdmission(
    Authenticator accounts, IActorRef coordinator, Func<IActorRef> newQueue, PortRequests requests)
{
    public const string PortName = "remoting";

    private static readonly LoginPort Open = new(PortName, password: ""), Closed = new(PortName, "", admitsAnonymous: false);

    /// <summary>Set when the HTTP port opens.</summary>
    public HttpPortPassword? HttpPassword { get; set; }

    /// <summary>The origin of whatever Akka.Remote delivers. With TLS, only nodes reach it.</summary>
    public ClientOrigin RemotingOrigin { get; } = new(
        Remote: null,
        ((IInternalActorRef)coordinator).Provider.DefaultAddress.Protocol == ContactPoint.Tls
            ? new PeerCredentials(PeerKind.Node)
            : PeerCredentials.Unverified);

    /// <summary>Returns the coordinator as the client may use it, or null and the failure.</summary>
    /// <param name="origin">The client.</param>
    /// <param name="user">The account's name.</param>
    /// <param name="password">Empty if the client has given none.</param>
    public async ValueTask<(GuardedCoordinator? Guard, LoginResult Result)> LogIn(
        ClientOrigin origin, string user = "", string password = "")
    {
        var given = Encoding.UTF8.GetBytes(password);
        var port = HttpPassword is { } http && given.Length > 0 && http.Admits(origin, given) ? http.Port
            : origin.Peer.Kind == PeerKind.Unverified ? Open
            : Closed;
        var caller = new Caller(port, origin.Remote, origin.Peer.Certificate);
        var result = given.Length > 0 ? await accounts.LogIn(caller, user, given)
            : origin.Peer.Kind == PeerKind.Node ? new LoginResult(Login.Node)
            : await accounts.LogIn(caller);
        return (result.Login is { } login ? new GuardedCoordinator(newQueue(), login, caller, accounts.Audit) : null, result);
    }

    /// <summary>
    /// Logs in the client of a new connection, by its first frame if that is a login. Otherwise the frame is left unread. Returns
    /// null if the connection is being closed.
    /// </summary>
    public async Task<GuardedCoordinator?> LogIn(DirectConnection connection)
    {
        var origin = ClientOrigin.Of(connection.Channel);
        using var timeout = new CancellationTokenSource(
            origin.Peer.Kind == PeerKind.Application ? connection.HandshakeTimeout : Timeout.InfiniteTimeSpan);
        ClientConnectionProtocol.Login? sent;
        try
        {
            var frame = await connection.ReadOpening(number => number == ClientConnectionProtocol.Login.Number, timeout.Token);
            sent = frame is null ? null : (ClientConnectionProtocol.Login)WireCodec.DecodeNumbered(frame);
        }
        catch (Exception problem) when (problem is IOException or WireFormatException)
        {
            connection.Abandon();
            return null;
        }
        var (guard, result) = await LogIn(origin, sent?.User ?? "", sent?.Password ?? "");
        if (guard is null)
        {
            connection.Send(
                WireCodec.EncodeNumbered(new ClientConnectionProtocol.LoginRefused(result.IsTemporary, result.Message)));
            connection.End();
            return null;
        }
        connection.OnLoggedIn();
        if (sent is not null)
            connection.Send(WireCodec.EncodeNumbered(new ClientConnectionProtocol.LoggedIn(guard.Login.Account)));
        return guard;
    }

    /// <summary>Logs in and runs one request that Akka.Remote has carried. A refused query for the ring gets no reply.</summary>
    public async Task Forward(ClientOrigin origin, IWireMessage request, IActorRef client)
    {
        var (guard, result) = await LogIn(origin);
        if (guard is not null)
        {
            new ClientOutcomes(guard, requests).Tell(request, client);
            return;
        }
        if (request is ClientProtocol.IClientRequest) ClientOutcomes.TallyOf(requests, request).Count(result.IsTemporary);
        if (ClientFilter.IdOf(request) is { } id)
            client.Tell(
                result.IsTemporary
                    ? ClientProtocol.BadRequest.Temporary(id, result.Message)
                    : new ClientProtocol.BadRequest(id, DenialText.OfLogin(result.Message)),
                coordinator);
    }
}
