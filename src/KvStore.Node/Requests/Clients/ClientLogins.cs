using System.Text;
using Akka.Actor;
using KvStore.Client.Connection;
using KvStore.Node.Accounts;
using KvStore.Node.Calls;
using KvStore.Node.Settings;
using KvStore.Transport.Connections;
using KvStore.Transport.Tls;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// Logs in the clients of the remoting port. A client that gives no password has all rights if it has a node certificate, and the
/// rights of its certificate's account if it has another. Without TLS it is <c>default</c>, unless any port has a password.
/// Thread-safe.
/// </summary>
/// <param name="accounts">Checks the credentials.</param>
/// <param name="coordinator">The actor that runs the requests.</param>
/// <param name="newQueue">Returns the queue in which one client's requests wait for their turns.</param>
/// <param name="operations">Runs the operations on tables and change feeds.</param>
/// <param name="requests">Counts the outcomes of the requests that it forwards.</param>
/// <param name="settings">Has the passwords that apply without TLS.</param>
internal sealed class ClientLogins(
    Authenticator accounts, IActorRef coordinator, Func<ClientQueue> newQueue, IClientOperations operations,
    PortRequests requests, NodeSettings settings)
{
    public const string PortName = "remoting";

    private static readonly LoginPort Closed = new(PortName, "", admitsAnonymous: false);

    private readonly LoginPort _plain = new(PortName, settings.HttpPassword, admitsAnonymous: !settings.HasOtherPassword);

    /// <summary>The password of <c>default</c> with TLS. Set when the HTTP port opens.</summary>
    public HttpPortPassword? HttpPassword { get; set; }

    /// <summary>The origin of whatever Akka.Remote delivers. With TLS, only nodes reach it.</summary>
    public ClientOrigin RemotingOrigin { get; } = new(
        Remote: null,
        ((IInternalActorRef)coordinator).Provider.DefaultAddress.Protocol == ContactPoint.Tls
            ? new PeerCredentials(PeerKind.Node)
            : PeerCredentials.Unverified);

    /// <summary>Returns the client's session, or null and the failure.</summary>
    /// <param name="origin">The client.</param>
    /// <param name="user">The account's name.</param>
    /// <param name="password">Empty if the client has given none.</param>
    public async ValueTask<(ClientSession? Session, LoginResult Result)> LogIn(
        ClientOrigin origin, string user = "", string password = "")
    {
        var given = Encoding.UTF8.GetBytes(password);
        var port = origin.Peer.Kind == PeerKind.Unverified ? _plain
            : HttpPassword is { } http && given.Length > 0 && http.Admits(origin, given) ? http.Port
            : Closed;
        var caller = new Caller(port, origin.Remote, origin.Peer.Certificate);
        var result = given.Length > 0 ? await accounts.LogIn(caller, user, given)
            : origin.Peer.Kind == PeerKind.Node ? new LoginResult(Login.Node)
            : await accounts.LogIn(caller);
        if (result.Login is not { } login) return (null, result);
        return (new ClientSession(newQueue(), operations, requests, new ClientGuard(login, caller, accounts.Audit)), result);
    }

    /// <summary>
    /// Logs in the client of a new connection, by its first frame if that is a login. Otherwise the frame is left unread. Returns
    /// null if the connection is being closed.
    /// </summary>
    public async Task<ClientSession?> LogIn(DirectConnection connection)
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
        var (session, result) = await LogIn(origin, sent?.User ?? "", sent?.Password ?? "");
        if (session is null)
        {
            connection.Send(
                WireCodec.EncodeNumbered(new ClientConnectionProtocol.LoginRefused(result.IsTemporary, result.Message)));
            connection.End();
            return null;
        }
        connection.OnLoggedIn();
        if (sent is not null)
            connection.Send(WireCodec.EncodeNumbered(new ClientConnectionProtocol.LoggedIn(result.Login!.Account)));
        return session;
    }

    /// <summary>Logs in and runs one request that Akka.Remote has carried. A refused query for the ring gets no reply.</summary>
    public async Task Forward(ClientOrigin origin, IWireMessage request, IClientChannel client)
    {
        var (session, result) = await LogIn(origin);
        if (session is not null)
        {
            session.Submit(request, client);
            return;
        }
        if (request is ClientProtocol.IClientRequest) ClientSession.TallyOf(requests, request).Count(result.IsTemporary);
        if (ClientFilter.IdOf(request) is { } id)
            client.Deliver(
                result.IsTemporary
                    ? ClientProtocol.BadRequest.Temporary(id, result.Message)
                    : new ClientProtocol.BadRequest(id, DenialText.OfLogin(result.Message)));
    }
}
