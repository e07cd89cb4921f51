using KvStore.Core.Accounts;
using KvStore.Node.Accounts;

namespace KvStore.Redis.Server.Accounts;

/// <summary>
/// A connection's login. It closes the connection when the login is revoked, or when something that outlasts its command, such
/// as a subscription, is no longer allowed. Thread-safe.
/// </summary>
/// <param name="close">Closes the connection.</param>
internal sealed class SessionLogin(Action close)
{
    private readonly Lock _lock = new();
    private readonly List<Func<Rights, bool>> _conditions = [];
    private volatile Login? _current;
    private CancellationTokenRegistration _revocation;
    private IDisposable? _watch;

    /// <summary>Null until the connection is served.</summary>
    public Caller? Caller { get; set; }

    /// <summary>Returns the error for a client that has not logged in.</summary>
    public RespReply.Error NoAuthentication(string message) => new("NOAUTH", Caller?.Port.Explain(message) ?? message);

    /// <summary>Null while the connection is not authenticated.</summary>
    public Login? Current => _current;

    public Rights Rights => _current?.Rights ?? Rights.None;

    /// <summary>As in Redis, a connection has the name of the default account before it authenticates.</summary>
    public string Account => _current?.Account ?? Core.Accounts.Account.DefaultName;

    /// <summary>Whether this connection may apply a command to another one.</summary>
    public bool Oversees(SessionLogin other, string? command = null) =>
        Rights.Allows(Access.Of(Role.Admin).As(command)) || (_current is { } own && own.Account == other.Current?.Account);

    /// <summary>Replaces the login; null logs out.</summary>
    public void Set(Login? login)
    {
        StopWatching();
        _current = login;
        if (login is null) return;
        lock (_lock)
        {
            _revocation = login.Revoked.Register(close);
            _watch = login.WatchRights(Review);
        }
        Review();
    }

    /// <summary>Ignores changes until the next <see cref="Set"/>, for a command that may revoke its own login.</summary>
    public void StopWatching()
    {
        lock (_lock)
        {
            _revocation.Unregister();
            _watch?.Dispose();
            _revocation = default;
            _watch = null;
        }
    }

    /// <summary>Closes the connection if its rights fail a test, now or at any time until the result is disposed.</summary>
    public IDisposable Require(Func<Rights, bool> condition)
    {
        lock (_lock) _conditions.Add(condition);
        if (!condition(Rights)) close();
        return new Requirement(this, condition);
    }

    /// <summary>Tests the conditions now. A change of the rights does so too, but on another thread.</summary>
    public void Review()
    {
        Func<Rights, bool>[] conditions;
        lock (_lock) conditions = [.. _conditions];
        if (!Array.TrueForAll(conditions, condition => condition(Rights))) close();
    }

    private sealed class Requirement(SessionLogin owner, Func<Rights, bool> condition) : IDisposable
    {
        public void Dispose()
        {
            lock (owner._lock) owner._conditions.Remove(condition);
        }
    }
}
