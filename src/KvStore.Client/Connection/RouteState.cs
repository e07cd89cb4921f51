namespace KvStore.Client.Connection;

/// <summary>
/// Chooses the route to one node: a direct connection that this client has opened, or Akka.Remote if the node accepts none. Pure;
/// has a single owner.
/// <para>Invariants:
/// 1. At most one connection attempt is in progress, and a failed attempt is followed by a pause.
/// 2. A connection without replies is probed, and replaced if the probe gets no reply either. It can be dead without either end
///    noticing, for example after a router has dropped its state.</para>
/// </summary>
/// <param name="silence">The time without a reply after which the connection is probed, and also the timeout of the
/// probe.</param>
internal sealed class RouteState(TimeSpan silence)
{
    /// <summary>
    /// The pause before reconnecting after a failed attempt, or after losing a connection that never delivered a reply.
    /// </summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The time after which a node that accepted no direct connection is tried again, because it may have been upgraded.
    /// </summary>
    public static readonly TimeSpan Remembered = TimeSpan.FromMinutes(1);

    /// <summary>The longest pause after a refused login. The pause doubles with each refusal, from one second.</summary>
    public static readonly TimeSpan MaxLoginPause = TimeSpan.FromSeconds(8);

    private TimeSpan _loginPause = Pause;
    private Route _route = Route.None;
    private TimeSpan _notBefore = TimeSpan.MinValue;
    private TimeSpan? _waitsSince;
    private TimeSpan? _doubtedSince;
    private bool _wasHeard;

    private enum Route : byte
    {
        None,
        Connecting,
        DirectConnection,
        Remoting,
    }

    /// <summary>Whether the node is connected, or may be soon.</summary>
    public bool IsActive => _route != Route.None;

    /// <summary>Whether messages go through Akka.Remote, because the node has accepted no direct connection.</summary>
    public bool UsesRemoting => _route == Route.Remoting;

    /// <summary>Whether a replaced connection must be aborted, because its requests could still start at any time.</summary>
    public bool MustAbort { get; private set; }

    /// <summary>Decides how to send a message.</summary>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="isAnswered">Whether the message always gets a reply, so that silence indicates a failure.</param>
    public RouteStep OnSend(TimeSpan now, bool isAnswered)
    {
        if (_route == Route.DirectConnection && now - _doubtedSince >= silence)
        {
            _route = Route.None;
            _notBefore = now;
        }
        if (_route is Route.None or Route.Remoting && now >= _notBefore)
        {
            _route = Route.Connecting;
            return RouteStep.OpenConnection;
        }
        if (_route == Route.DirectConnection && _doubtedSince is null && now - _waitsSince >= silence)
        {
            _doubtedSince = now;
            return RouteStep.ByDoubtedConnection;
        }
        if (_route == Route.DirectConnection && isAnswered) _waitsSince ??= now;
        return _route switch
        {
            Route.Connecting => RouteStep.Wait,
            Route.DirectConnection => RouteStep.ByConnection,
            Route.Remoting => RouteStep.ByRemoting,
            _ => RouteStep.Drop,
        };
    }

    public void OnConnection()
    {
        _route = Route.DirectConnection;
        _waitsSince = null;
        _doubtedSince = null;
        _wasHeard = false;
        MustAbort = false;
    }

    public void OnSentWithoutDeadline() => MustAbort = true;

    public void OnDirectUnsupported(TimeSpan now)
    {
        _route = Route.Remoting;
        _notBefore = now + Remembered;
    }

    public void OnUnreachable(TimeSpan now)
    {
        _route = Route.None;
        _notBefore = now + Pause;
    }

    /// <summary>Records a lost connection. If it had delivered a reply, reconnecting needs no pause.</summary>
    public void OnLost(TimeSpan now)
    {
        _route = Route.None;
        _notBefore = _wasHeard ? now : now + Pause;
    }

    public void OnRefused(TimeSpan now)
    {
        _loginPause = _loginPause < MaxLoginPause ? 2 * _loginPause : MaxLoginPause;
        _route = Route.None;
        _notBefore = now + _loginPause;
    }

    public void OnHeard()
    {
        _waitsSince = null;
        _doubtedSince = null;
        _wasHeard = true;
        _loginPause = Pause;
    }
}

/// <summary>The action to take for a message to a node.</summary>
internal enum RouteStep
{
    /// <summary>Queue the message and connect, replacing any existing connection.</summary>
    OpenConnection,

    /// <summary>Queue the message until the current connection attempt ends.</summary>
    Wait,

    ByConnection,

    /// <summary>Send the message, followed by a probe that any node replies to immediately.</summary>
    ByDoubtedConnection,

    ByRemoting,

    /// <summary>Drop the message, because the node is unreachable or has refused the login.</summary>
    Drop,
}
