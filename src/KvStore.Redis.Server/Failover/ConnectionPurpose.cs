using KvStore.Ports.Runtime;

namespace KvStore.Redis.Server.Failover;

/// <summary>
/// Tells from a connection's commands whether its client expects a sentinel. StackExchange.Redis sends SENTINEL MASTERS and INFO
/// to every server, and takes the server's kind from the replies. Only the rest of that pipeline differs: a sentinel gets just
/// PING, and a master gets commands that Redis Sentinel lacks. The two replies therefore wait for the rest.
/// <para>Owner: the connection's reader. Its commands may read the state on any thread.</para>
/// </summary>
internal sealed class ConnectionPurpose(RespSession session)
{
    /// <summary>Older redis-py sends nothing more, and names no library. Its manual suggests a timeout of 0.1 s.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(50);

    /// <summary>After INFO, the rest is certain to follow.</summary>
    private static readonly TimeSpan MaxWaitAfterInfo = TimeSpan.FromSeconds(1);

    private volatile TaskCompletionSource? _probe;
    private volatile bool _isData, _hasInfo;

    public bool IsData => _isData;

    /// <summary>Whether the connection is told the mode sentinel.</summary>
    public bool IsDiscovery => !_isData && _probe is not null;

    public Task Known => _probe?.Task ?? Task.CompletedTask;

    /// <summary>Called on a port without discovery, which must never report the mode sentinel.</summary>
    public void AssumeData() => _isData = true;

    /// <summary>
    /// Whether a matching pattern receives the events of Sentinel, which an application may be unable to parse. An application's
    /// subscriber rarely sends a data command, so its library also counts: only Lettuce listens to sentinels with *.
    /// </summary>
    public bool ExpectsEvents(ReadOnlySpan<byte> pattern)
    {
        if (_isData) return false;
        if (!pattern.StartsWith("*"u8)) return true;
        var library = session.Library;
        return library.Length == 0 || library.StartsWith("Lettuce", StringComparison.Ordinal);
    }

    /// <summary>Called for each command as it arrives, until <see cref="IsData"/>.</summary>
    public void OnCommand(RespCommand command)
    {
        switch (command.Name)
        {
            case "SENTINEL" when command.Arguments is [var only] && RespArguments.Keyword(only) == "MASTERS":
                if (session.Library.StartsWith("SE.Redis", StringComparison.Ordinal)) _isData = true;
                else if (_probe is null && session.Library.Length == 0) _ = Expire(_probe = new TaskCompletionSource());
                break;
            case "INFO":
                _hasInfo = _probe is not null;
                break;
            case "PING":
                _probe?.TrySetResult();
                break;
            case "SENTINEL" or "AUTH" or "HELLO" or "CLIENT" or "COMMAND" or "ROLE" or "ACL":
            case "SUBSCRIBE" or "PSUBSCRIBE" or "UNSUBSCRIBE" or "PUNSUBSCRIBE":
                break;
            default:
                _isData = true;
                _probe?.TrySetResult();
                break;
        }
    }

    private async Task Expire(TaskCompletionSource probe)
    {
        await session.Runtime.Time.Delay(MaxWait);
        if (_hasInfo && !probe.Task.IsCompleted) await session.Runtime.Time.Delay(MaxWaitAfterInfo);
        probe.TrySetResult();
    }
}
