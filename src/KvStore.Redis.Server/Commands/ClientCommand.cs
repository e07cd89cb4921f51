using KvStore.Redis.Commands;
using KvStore.Redis.Server.Tracking;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// CLIENT and its subcommands, with which client libraries identify themselves and operators inspect connections.
/// </summary>
internal static class ClientCommand
{
    private const string ToAllNodes = $"{CommandTips.AllNodes} {CommandTips.AllSucceeded}";

    public static RespCommandInfo Define(RespListener listener) => RespCommandGroup.Connection.Async(
        "CLIENT", -2, CommandFlags.ChangesSession,
        "Manages connections: ID, INFO, LIST, GETNAME, SETNAME, SETINFO, REPLY, KILL, UNBLOCK, NO-EVICT, NO-TOUCH, "
        + "TRACKING, CACHING, GETREDIR, TRACKINGINFO.",
        async request => request.Arguments.Count > 1 && RespArguments.Keyword(request.Arguments[0]) == "TRACKING"
            ? await new TrackingCommands(listener.Tracking, listener.Spaces, listener.Connections).Tracking(request)
            : Execute(listener, request)) with
    {
        Subcommands =
        [
            new("CACHING", 3), new("GETNAME", 2), new("GETREDIR", 2),
            new("HELP", 2), new("ID", 2), new("INFO", 2, CommandTips.Varies), new("KILL", -3),
            new("LIST", -2, CommandTips.Varies), new("NO-EVICT", 3), new("NO-TOUCH", 3), new("REPLY", 3),
            new("SETINFO", 4, ToAllNodes), new("SETNAME", 3, ToAllNodes), new("TRACKING", -3), new("TRACKINGINFO", 2),
            new("UNBLOCK", -3),
        ],
    };

    private static RespResult Execute(RespListener listener, RespRequest request)
    {
        var session = request.Session;
        var arguments = request.Arguments;
        var name = RespArguments.Keyword(arguments[0]);
        if (name == "KILL" && arguments.Count > 1) return ClientControl.Kill(listener, session, arguments);
        return (name, arguments.Count) switch
        {
            ("ID", 1) => RespArguments.Integer(session.Id),
            ("GETNAME", 1) => session.Name.Length == 0 ? RespReply.Null : RespReply.OfText(session.Name),
            ("SETNAME", 2) => SetName(session, RespArguments.Text(arguments[1])),
            ("SETINFO", 3) => SetInfo(session, RespArguments.Keyword(arguments[1]), RespArguments.Text(arguments[2])),
            ("INFO", 1) => ClientListing.Info(session),
            ("LIST", _) => ClientListing.List(listener.Connections, session, arguments),
            ("REPLY", 2) => SetReplyMode(session, RespArguments.Keyword(arguments[1])),
            ("UNBLOCK", 2 or 3) => ClientControl.Unblock(listener.Connections, session, arguments),
            ("NO-EVICT", 2) => Switch(arguments[1], isOn => session.NoEvict = isOn),
            ("NO-TOUCH", 2) => Switch(arguments[1], isOn => session.NoTouch = isOn),
            ("CACHING", 2) => TrackingCommands.Caching(session, RespArguments.Keyword(arguments[1])),
            ("GETREDIR", 1) => TrackingCommands.Redirection(session),
            ("TRACKINGINFO", 1) => TrackingCommands.Describe(session),
            ("PAUSE" or "UNPAUSE", _) =>
                new RespReply.Error("ERR", $"CLIENT {name} is not offered by this server; nothing was changed"),
            _ => CommandCommand.OtherSubcommand(listener, request),
        };
    }

    /// <summary>Rejects a name with spaces or control characters, because names appear in CLIENT LIST.</summary>
    public static RespReply.Error? RefuseName(string name) => name.All(c => c is >= '!' and <= '~')
        ? null
        : new RespReply.Error("ERR", "Client names cannot contain spaces, newlines or special characters.");

    private static RespReply SetName(RespSession session, string name)
    {
        if (RefuseName(name) is { } refused) return refused;
        session.Name = name;
        return RespReply.Ok;
    }

    private static RespReply Switch(ReadOnlyMemory<byte> argument, Action<bool> set)
    {
        var state = RespArguments.Keyword(argument);
        if (state is not ("ON" or "OFF")) return RespArguments.Syntax;
        set(state == "ON");
        return RespReply.Ok;
    }

    private static RespReply SetReplyMode(RespSession session, string mode)
    {
        if (mode is not ("ON" or "OFF" or "SKIP")) return RespArguments.Syntax;
        session.ReplyMode = mode == "ON" ? ReplyMode.On
            : mode == "OFF" || session.ReplyMode == ReplyMode.Off ? ReplyMode.Off
            : ReplyMode.SkipsNext;
        return RespReply.Ok;
    }

    private static RespReply SetInfo(RespSession session, string what, string value)
    {
        if (RefuseName(value) is not null)
            return new RespReply.Error(
                "ERR", $"{what.ToLowerInvariant()} cannot contain spaces, newlines or special characters.");
        switch (what)
        {
            case "LIB-NAME": session.Library = value; return RespReply.Ok;
            case "LIB-VER": session.LibraryVersion = value; return RespReply.Ok;
            default: return new RespReply.Error("ERR", $"Unrecognized option '{what}'");
        }
    }
}
