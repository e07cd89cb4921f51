using KvStore.Commands;

namespace KvStore.Listeners.Resp.Commands;

/// <summary>
/// CLIENT and its subcommands, with which client libraries identify themselves and operators inspect connections.
/// </summary>
internal static class ClientCommand
{
    public static RespCommandInfo Define(RespListener listener) => RespCommandGroup.Connection.Sync(
        "CLIENT", -2, CommandFlags.ChangesSession,
        "Manages connections: ID, INFO, LIST, GETNAME, SETNAME, SETINFO, NO-EVICT, NO-TOUCH.",
        request => Execute(listener, request)) with
    {
        Subcommands =
        [
            new("GETNAME", 2), new("HELP", 2), new("ID", 2), new("INFO", 2, CommandTips.Varies),
            new("LIST", -2, CommandTips.Varies), new("NO-EVICT", 3), new("NO-TOUCH", 3), new("SETINFO", 4), new("SETNAME", 3),
        ],
    };

    private static RespReply Execute(RespListener listener, RespRequest request)
    {
        var (session, arguments) = (request.Session, request.Arguments);
        return (RespArguments.Keyword(arguments[0]), arguments.Count) switch
        {
            ("HELP", 1) => CommandCommand.Help(listener, request.Name),
            ("ID", 1) => RespArguments.Integer(session.Id),
            ("GETNAME", 1) => session.Name.Length == 0 ? RespReply.Null : RespReply.OfText(session.Name),
            ("SETNAME", 2) => SetName(session, RespArguments.Text(arguments[1])),
            ("SETINFO", 3) => SetInfo(session, RespArguments.Keyword(arguments[1]), RespArguments.Text(arguments[2])),
            ("INFO", 1) => ClientListing.Info(session),
            ("LIST", _) => ClientListing.List(listener.Connections, arguments),
            ("NO-EVICT" or "NO-TOUCH", 2) => RespReply.Ok,
            ("REPLY" or "TRACKING" or "PAUSE" or "UNPAUSE" or "KILL" or "CACHING", _) => new RespReply.Error("ERR",
                $"CLIENT {RespArguments.Keyword(arguments[0])} is not offered by this server; nothing was changed"),
            _ => new RespReply.Error(
                "ERR",
                $"unknown subcommand or wrong number of arguments for '{RespArguments.Text(arguments[0])}'. Try CLIENT HELP."),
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
