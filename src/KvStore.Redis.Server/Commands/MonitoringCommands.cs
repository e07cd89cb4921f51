using System.Globalization;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Pushes;
using static KvStore.Redis.Commands.CommandTips;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// The commands of monitoring tools. LATENCY replies as a redis-server with the latency monitor disabled; command latencies are
/// available at /metrics on the HTTP port.
/// </summary>
internal static class MonitoringCommands
{
    public static IEnumerable<RespCommandInfo> All(RespListener listener) =>
    [
        RespCommandGroup.Server.Sync("TIME", 1, CommandFlags.Fast, "Returns the node's Unix time as seconds and microseconds.",
            _ => Time(listener)) with { Tips = Varies },
        RespCommandGroup.Server.Sync("MONITOR", 1, CommandFlags.ChangesSession,
            "Reports each command that this node's connections send.", Monitor) with { Pushes = PushEffect.Starts },
        RespCommandGroup.Server.Sync("SLOWLOG", -2, CommandFlags.Fast,
            "GET, LEN, RESET: the latest slow commands of this node's connections.",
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
                new("LATEST", 2, $"{Varies} {AllNodes} {SpecialResponse}"), new("RESET", -2, $"{AllNodes} {Sum}"),
            ],
        },
    ];

    private static RespReply.Array Time(RespListener listener)
    {
        // Clients compute expiries from it, so it must be the time by which keys expire.
        var correction = listener.Spaces.Gateway.Clock?.Correction ?? 0;
        var microseconds = listener.Connections.Runtime.UnixMicroseconds + (correction * 1000);
        return new RespReply.Array(
        [
            RespReply.OfText((microseconds / 1_000_000).ToString(CultureInfo.InvariantCulture)),
            RespReply.OfText((microseconds % 1_000_000).ToString(CultureInfo.InvariantCulture)),
        ]);
    }

    private static RespReply Monitor(RespRequest request)
    {
        if (request.Session.IsMonitor) return RespReply.None;
        request.Session.Statistics.Monitors.Add(request.Session);
        return RespReply.Ok;
    }

    private static RespReply SlowLog(RespListener listener, RespRequest request)
    {
        var log = listener.Connections.Statistics.SlowLog;
        var arguments = request.Arguments;
        switch (RespArguments.Keyword(arguments[0]), arguments.Count)
        {
            case ("GET", 1 or 2):
                var count = 10L;
                if (arguments.Count == 2 && (!ArgumentParser.TryInteger(arguments[1], out count) || count < -1))
                    return new RespReply.Error("ERR", "count should be greater than or equal to -1");
                return new RespReply.Array([.. log.Entries().Where((_, index) => count < 0 || index < count)]);
            case ("LEN", 1):
                return RespArguments.Integer(log.Entries().Count);
            case ("RESET", 1):
                log.Clear();
                return RespReply.Ok;
            default:
                return CommandCommand.OtherSubcommand(listener, request);
        }
    }

    private static RespReply Latency(RespListener listener, RespRequest request) =>
        (RespArguments.Keyword(request.Arguments[0]), request.Arguments.Count) switch
        {
            ("HELP", 1) => CommandCommand.Help(listener, request.Name),
            ("LATEST", 1) or ("HISTORY", 2) => RespReply.Empty,
            ("RESET", _) => RespReply.Zero,
            _ => CommandCommand.OtherSubcommand(listener, request),
        };
}
