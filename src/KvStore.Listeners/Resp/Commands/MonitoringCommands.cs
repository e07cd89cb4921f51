using System.Globalization;
using KvStore.Commands;
using static KvStore.Commands.CommandTips;

namespace KvStore.Listeners.Resp.Commands;

/// <summary>
/// TIME, SLOWLOG and LATENCY, which monitoring tools poll. Neither log is kept, so the replies are those of a redis-server with
/// both disabled. Command latencies are available at /metrics on the HTTP port.
/// </summary>
internal static class MonitoringCommands
{
    public static IEnumerable<RespCommandInfo> All(RespListener listener) =>
    [
        RespCommandGroup.Server.Sync("TIME", 1, CommandFlags.Fast, "Returns the node's Unix time as seconds and microseconds.",
            _ => Time()) with { Tips = Varies },
        RespCommandGroup.Server.Sync("SLOWLOG", -2, CommandFlags.Fast,
            "GET, LEN, RESET: always empty. For command latencies, use INFO latencystats or /metrics.",
            request => SlowLog(listener, request)) with
        {
            Subcommands =
            [
                new("GET", -2, $"{AllNodes} {Varies}"), new("HELP", 2), new("LEN", 2, $"{AllNodes} {Sum} {Varies}"),
                new("RESET", 2, $"{AllNodes} {AllSucceeded}"),
            ],
        },
        RespCommandGroup.Server.Sync("LATENCY", -2, CommandFlags.Fast,
            "LATEST, HISTORY, RESET: always empty. For command latencies, use INFO latencystats or /metrics.",
            request => Latency(listener, request)) with
        {
            Subcommands =
            [
                new("HELP", 2), new("HISTORY", 3, $"{Varies} {AllNodes} {SpecialResponse}"),
                new("LATEST", 2, $"{Varies} {AllNodes} {SpecialResponse}"), new("RESET", -2, $"{AllNodes} {AllSucceeded}"),
            ],
        },
    ];

    private static RespReply.Array Time()
    {
        var microseconds = (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        return new RespReply.Array(
        [
            RespReply.OfText((microseconds / 1_000_000).ToString(CultureInfo.InvariantCulture)),
            RespReply.OfText((microseconds % 1_000_000).ToString(CultureInfo.InvariantCulture)),
        ]);
    }

    private static RespReply SlowLog(RespListener listener, RespRequest request) =>
        (RespArguments.Keyword(request.Arguments[0]), request.Arguments.Count) switch
        {
            ("HELP", 1) => CommandCommand.Help(listener, request.Name),
            ("GET", 1 or 2) => RespReply.Empty,
            ("LEN", 1) => RespReply.Zero,
            ("RESET", 1) => RespReply.Ok,
            _ => Unknown(request),
        };

    private static RespReply Latency(RespListener listener, RespRequest request) =>
        (RespArguments.Keyword(request.Arguments[0]), request.Arguments.Count) switch
        {
            ("HELP", 1) => CommandCommand.Help(listener, request.Name),
            ("LATEST", 1) or ("HISTORY", 2) => RespReply.Empty,
            ("RESET", _) => RespReply.Zero,
            _ => Unknown(request),
        };

    private static RespReply.Error Unknown(RespRequest request) => new("ERR",
        $"unknown subcommand or wrong number of arguments for '{RespArguments.Text(request.Arguments[0])}'. "
        + $"Try {request.Name} HELP.");
}
