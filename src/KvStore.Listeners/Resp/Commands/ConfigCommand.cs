using System.Globalization;
using System.Text;
using KvStore.Commands;

namespace KvStore.Listeners.Resp.Commands;

/// <summary>
/// CONFIG GET, for clients that probe the server's capabilities. Only parameters with a truthful value are reported. Without
/// <c>databases</c>, a .NET client assumes that every database exists, and may flush the current one instead of another.
/// </summary>
internal static class ConfigCommand
{
    public static RespCommandInfo Define(RespListener listener) => RespCommandGroup.Server.Sync(
        "CONFIG", -2, CommandFlags.None,
        "GET returns the parameters that clients check, such as databases and maxclients. It cannot change settings.",
        request => Execute(listener, request)) with { Subcommands = [new("GET", -3)] };

    private static RespReply Execute(RespListener listener, RespRequest request)
    {
        var arguments = request.Arguments;
        if (RespArguments.Keyword(arguments[0]) != "GET")
            return new RespReply.Error(
                "ERR", "settings are changed in the node's configuration file, not here; nothing was changed");
        if (arguments.Count == 1) return RespArguments.WrongNumber("CONFIG|GET");
        var patterns = arguments.Skip(1)
            .Select(pattern => Encoding.Latin1.GetBytes(RespArguments.Keyword(pattern).ToLowerInvariant())).ToList();
        if (patterns.Exists(pattern => pattern.Length > GlobPattern.MaxBytes)) return RespArguments.PatternTooLong;
        return new RespReply.Map([.. Parameters(listener, request.Session)
            .Where(parameter => patterns.Exists(pattern => GlobPattern.Matches(pattern, Encoding.ASCII.GetBytes(parameter.Name))))
            .Select(parameter => KeyValuePair.Create(RespReply.OfText(parameter.Name), RespReply.OfText(parameter.Value)))]);
    }

    private static IEnumerable<(string Name, string Value)> Parameters(RespListener listener, RespSession session) =>
    [
        ("databases", session.DatabaseCount.ToString(CultureInfo.InvariantCulture)),
        ("maxclients", listener.Connections.Max.ToString(CultureInfo.InvariantCulture)),
        // Keys are never evicted, and idle clients are never disconnected.
        ("maxmemory", "0"), ("maxmemory-policy", "noeviction"), ("timeout", "0"),
        // Every node accepts writes and logs them before replying. There are no snapshots or keyspace notifications.
        ("replica-read-only", "no"), ("slave-read-only", "no"), ("appendonly", "yes"), ("save", ""),
        ("notify-keyspace-events", ""), ("cluster-enabled", session.Slots is null ? "no" : "yes"),
        // Both are disabled: SLOWLOG and LATENCY are always empty.
        ("slowlog-log-slower-than", "-1"), ("latency-monitor-threshold", "0"),
    ];
}
