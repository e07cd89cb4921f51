using Akka.Event;

namespace KvStore.Transport;

/// <summary>
/// Logs refused peers, with one warning per host and reason every ten minutes. Tracks at most a few hundred such pairs, so that
/// an unknown peer can fill neither the log nor memory. Thread-safe.
/// </summary>
internal sealed class RefusalLog(ILoggingAdapter log, Func<TimeSpan> clock)
{
    private const int MaxRemembered = 256;
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Host, string Reason), TimeSpan> _loggedAt = [];

    /// <summary>The most recent failure, whether or not it was logged.</summary>
    public string? Last { get; set; }

    /// <param name="host">The peer's host. For an inbound connection it has no port, because the source port changes.</param>
    /// <param name="reason">A text that stays the same when the failure recurs.</param>
    /// <param name="sentence">The complete log message.</param>
    public void Say(string host, string reason, string sentence)
    {
        Last = sentence;
        if (IsNews((host, reason)))
            log.Warning("{0} Repeats from {1} are not logged for {2} minutes.", sentence, host, Silence.TotalMinutes);
    }

    private bool IsNews((string, string) pair)
    {
        var now = clock();
        lock (_gate)
        {
            if (_loggedAt.TryGetValue(pair, out var last) && now - last < Silence) return false;
            if (_loggedAt.Count >= MaxRemembered)
                foreach (var old in _loggedAt.Where(one => now - one.Value >= Silence).Select(one => one.Key).ToList())
                    _loggedAt.Remove(old);
            return _loggedAt.Count < MaxRemembered && (_loggedAt[pair] = now) == now;
        }
    }
}
