using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Accounts;

namespace KvStore.Node.Accounts;

/// <summary>
/// A successful login. All connections that presented the same credential share one, so it needs no disposal. The
/// <see cref="Authenticator"/> keeps its rights current. Thread-safe.
/// <para>Invariant: a revoked login never gets rights again.</para>
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle.")]
internal sealed class Login(string account, Rights rights)
{
    /// <summary>The login of a peer with a node certificate, and of an embedded node's own client.</summary>
    public static readonly Login Node = new("(node)", Rights.All);

    private readonly CancellationTokenSource _revoked = new();
    private readonly ConcurrentDictionary<Watcher, byte> _watchers = new();
    private volatile Rights _rights = rights;

    public string Account => account;

    /// <summary>The current rights; <see cref="Rights.None"/> once revoked. Read them again for each request.</summary>
    public Rights Rights => _rights;

    /// <summary>Cancelled when the connections of this login must close. Callbacks run on the thread pool.</summary>
    public CancellationToken Revoked => _revoked.Token;

    /// <summary>Returns the error message for a request that is not allowed, or null if it is.</summary>
    public string? Refusal(Access access) => _rights.Refusal(account, access);

    /// <summary>
    /// Calls an action on the thread pool after each change of the rights, until the result is disposed. It is for subscriptions
    /// and other requests that outlast their check. To miss no change, watch first and then check.
    /// </summary>
    public IDisposable WatchRights(Action onChanged)
    {
        var watcher = new Watcher(this, onChanged);
        _watchers[watcher] = 0;
        return watcher;
    }

    /// <summary>Sets the rights; null revokes the login.</summary>
    internal void Update(Rights? current)
    {
        if (current == _rights || _revoked.IsCancellationRequested) return;
        _rights = current ?? Rights.None;
        if (current is null) _ = _revoked.CancelAsync();
        else
            foreach (var watcher in _watchers.Keys)
                _ = Task.Factory.StartNew(watcher.OnChanged, default, TaskCreationOptions.None, TaskScheduler.Default);
    }

    private sealed class Watcher(Login login, Action onChanged) : IDisposable
    {
        public Action OnChanged => onChanged;

        public void Dispose() => login._watchers.TryRemove(this, out _);
    }
}
