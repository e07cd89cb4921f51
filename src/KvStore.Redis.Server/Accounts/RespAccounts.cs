using System.Net;
using System.Security.Cryptography.X509Certificates;
using KvStore.Core.Accounts;
using KvStore.Node.Accounts;
using KvStore.Ports.Runtime;
using KvStore.Ports.Security;

namespace KvStore.Redis.Server.Accounts;

/// <summary>The node's accounts as the Redis ports use them. Thread-safe.</summary>
/// <param name="authenticator">Checks credentials.</param>
/// <param name="changes">Changes accounts.</param>
/// <param name="port">How the ports admit the account <c>default</c>.</param>
/// <param name="time">Dates the denials; null for the machine's clock.</param>
internal sealed class RespAccounts(
    Authenticator authenticator, AccountChanges changes, LoginPort port, TimeProvider? time = null)
{
    public AccountCatalogue Catalogue => authenticator.Catalogue;

    public PasswordHasher Hasher => authenticator.Hasher;

    public AccountChanges Changes => changes;

    public AuditLog Audit => authenticator.Audit;

    public AclLog Denials { get; } = new(time ?? ListenerRuntime.Machine.Time);

    public bool DefaultNeedsLogin => !port.AdmitsAnonymous || Catalogue.DefaultNeedsLogin;

    public Caller CallerAt(EndPoint? remote, X509Certificate2? certificate) => new(port, remote, certificate);

    /// <summary>
    /// Gives a new or reset connection the login that needs no password, if there is one. Returns an error if the node cannot
    /// tell yet. The connection must then end, because a client without a password would never ask again.
    /// </summary>
    public async ValueTask<RespReply.Error?> Begin(RespSession session)
    {
        var result = await authenticator.LogIn(session.Login.Caller!);
        session.Login.Set(result.Login);
        return result.IsTemporary ? ErrorOf(result) : null;
    }

    /// <summary>Checks a password. Returns the login, which the connection does not have yet, or the error.</summary>
    public async ValueTask<(Login? Login, RespReply.Error? Error)> Check(
        RespSession session, string user, ReadOnlyMemory<byte> given)
    {
        var result = await authenticator.LogIn(session.Login.Caller!, user, given);
        if (result.Login is { } login) return (login, null);
        // An unknown name may be a mistyped password.
        if (!result.IsTemporary) Denials.Add(session, "auth", "AUTH", Catalogue.Find(user)?.Name ?? AuditEntry.UnknownAccount);
        return (null, ErrorOf(result));
    }

    private RespReply.Error ErrorOf(LoginResult result) => result.Failure switch
    {
        LoginFailure.Unconfirmed => new RespReply.Error("LOADING", result.Message),
        LoginFailure.Throttled => new RespReply.Error("TRYAGAIN", result.Message),
        _ => new RespReply.Error("WRONGPASS", port.Explain("invalid username-password pair or user is disabled.")),
    };
}
