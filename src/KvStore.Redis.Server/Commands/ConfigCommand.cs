using System.Globalization;
using System.Text;
using KvStore.Core.Identity;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Keys;
using KvStore.Redis.Server.Monitoring;
using static KvStore.Redis.Server.Commands.ConfigParameter;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// CONFIG GET and SET. Only parameters with a truthful value are reported. Without <c>databases</c>, a .NET client assumes that
/// every database exists, and may flush the current one instead of another.
/// </summary>
internal static class ConfigCommand
{
    private static readonly RespReply.Error NotHere =
        new("ERR", "settings are changed in the node's configuration file, not here; nothing was changed");

    public static RespCommandInfo Define(RespListener listener)
    {
        var parameters = Parameters(listener);
        return RespCommandGroup.Server.Async(
            "CONFIG", -2, CommandFlags.None,
            "GET returns the parameters that clients check. SET changes only those that the node's configuration does not have.",
            async request => (RespArguments.Keyword(request.Arguments[0]), request.Arguments.Count) switch
            {
                ("GET", > 1) => Get(parameters, request),
                ("SET", > 2) => await Set(parameters, request),
                ("REWRITE", _) => NotHere,
                _ => CommandCommand.OtherSubcommand(listener, request),
            }) with
        {
            AwaitsEarlier = arguments => RespArguments.Keyword(arguments[0]) == "SET",
            Subcommands = [new("GET", -3), new("HELP", 2), new("SET", -4, $"{CommandTips.AllNodes} {CommandTips.AllSucceeded}")],
        };
    }

    private static List<ConfigParameter> Parameters(RespListener listener)
    {
        var slowLog = listener.Connections.Statistics.SlowLog;
        return
        [
            new("databases", request => request.Session.DatabaseCount.ToString(CultureInfo.InvariantCulture)),
            Constant("maxclients", listener.Connections.Max.ToString(CultureInfo.InvariantCulture)),
            .. MaxMemory.Parameters(listener),
            // Idle clients are never disconnected.
            Constant("timeout", "0"),
            // Every node accepts writes and logs them before replying. There are no snapshots.
            Constant("replica-read-only", "no"), Constant("slave-read-only", "no"), Constant("appendonly", "yes"),
            Constant("save", ""),
            KeyspaceEvents(listener.Spaces),
            new("cluster-enabled", request => request.Session.Slots is null ? "no" : "yes"),
            Integer("slowlog-log-slower-than", -1, long.MaxValue, () => slowLog.SlowerThan, value => slowLog.SlowerThan = value),
            Integer("slowlog-max-len", 0, SlowLog.LengthLimit, () => slowLog.MaxLength, value => slowLog.MaxLength = value),
            // LATENCY is always empty.
            Constant("latency-monitor-threshold", "0"),
        ];
    }

    /// <summary>Unlike the other parameters, it is set for the whole cluster.</summary>
    private static ConfigParameter KeyspaceEvents(KeySpaces spaces) =>
        new("notify-keyspace-events", _ => EventClassNames.Format(spaces.Gateway.Announcements.Events.Classes))
        {
            Check = text => EventClassNames.TryParse(text, out _),
            Set = async (_, text) =>
            {
                EventClassNames.TryParse(text, out var classes);
                await spaces.Gateway.Announcements.SelectEvents(classes);
                return null;
            },
        };

    private static RespReply Get(List<ConfigParameter> parameters, RespRequest request)
    {
        var patterns = request.Arguments.Skip(1)
            .Select(pattern => Encoding.Latin1.GetBytes(RespArguments.Keyword(pattern).ToLowerInvariant())).ToList();
        if (patterns.Exists(pattern => pattern.Length > GlobPattern.MaxBytes)) return RespArguments.PatternTooLong;
        return new RespReply.Map([.. parameters
            .Where(parameter => patterns.Exists(pattern => GlobPattern.Matches(pattern, Encoding.ASCII.GetBytes(parameter.Name))))
            .Select(found => KeyValuePair.Create(RespReply.OfText(found.Name), RespReply.OfText(found.Get(request))))]);
    }

    private static async ValueTask<RespReply> Set(List<ConfigParameter> parameters, RespRequest request)
    {
        var arguments = request.Arguments;
        var changes = new List<(ConfigParameter Parameter, string Value)>();
        if (arguments.Count % 2 == 0) return RespArguments.Syntax;
        for (var i = 1; i < arguments.Count; i += 2)
        {
            var name = RespArguments.Text(arguments[i]);
            var value = RespArguments.Text(arguments[i + 1]);
            var parameter = parameters.Find(known => known.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (parameter?.Set is null)
            {
                var cause = parameter is null
                    ? $"Unknown option or number of arguments for CONFIG SET - '{name}'"
                    : $"CONFIG SET failed (possibly related to argument '{name}') - can't set immutable config";
                return new RespReply.Error("ERR", $"{cause}; {NotHere.Text}");
            }
            var wrong = changes.Exists(change => change.Parameter == parameter) ? "duplicate parameter" : parameter.Check(value);
            if (wrong is not null)
                return new RespReply.Error("ERR", $"CONFIG SET failed (possibly related to argument '{name}') - {wrong}");
            changes.Add((parameter, value));
        }
        // The size limit goes first, because it can still be refused.
        foreach (var (parameter, value) in changes.OrderByDescending(change => MaxMemory.Has(change.Parameter)))
        {
            if (await parameter.Set!(request, value) is { } failed) return failed;
        }
        return RespReply.Ok;
    }
}
