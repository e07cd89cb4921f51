using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Commands;

/// <summary>CLIENT KILL and CLIENT UNBLOCK, which act on the other connections of this node.</summary>
internal static class ClientControl
{
    public static RespResult Kill(RespListener listener, RespSession caller, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var isOldForm = arguments.Count == 2;
        var filters = new Dictionary<string, Func<RespSession, bool>>();
        if (isOldForm) filters["ADDR"] = session => session.Peer == RespArguments.Text(arguments[1]);
        else filters["SKIPME"] = session => session != caller;
        for (var i = 1; i < arguments.Count && !isOldForm; i += 2)
        {
            if (i + 1 == arguments.Count) return RespArguments.Syntax;
            var name = RespArguments.Keyword(arguments[i]);
            if (ParseFilter(name, arguments[i + 1], caller, out var filter) is { } wrong) return wrong;
            var user = RespArguments.Text(arguments[i + 1]);
            if (name == "USER" && listener.Accounts.Catalogue.Find(user) is null) return Error($"No such user '{user}'");
            filters[name] = filter;
        }
        var victims = listener.Connections.Open.Where(session => filters.Values.All(matches => matches(session))).ToList();
        foreach (var victim in victims.Where(victim => victim != caller)) victim.Close();
        var reply = !isOldForm ? RespArguments.Integer(victims.Count)
            : victims.Count > 0 ? RespReply.Ok
            : Error("No such client");
        return new RespResult(reply, CloseAfter: victims.Contains(caller));
    }

    public static RespReply Unblock(
        RespConnections connections, RespSession caller, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var reason = arguments.Count == 3 ? RespArguments.Keyword(arguments[2]) : "TIMEOUT";
        if (reason is not ("TIMEOUT" or "ERROR")) return Error("CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        if (!ArgumentParser.TryInteger(arguments[1], out var id)) return RespArguments.NotAnInteger;
        return connections.Find(id) is { Blocking: { IsBlocked: true } blocked } other
            && caller.Login.Oversees(other.Login, "CLIENT|UNBLOCK")
            && blocked.Interrupt(reason == "ERROR" ? Interruption.Error : Interruption.Timeout)
            ? RespReply.One
            : RespReply.Zero;
    }

    private static RespReply.Error? ParseFilter(
        string name, ReadOnlyMemory<byte> value, RespSession caller, out Func<RespSession, bool> filter)
    {
        var text = RespArguments.Text(value);
        var isNumber = ArgumentParser.TryInteger(value, out var number);
        filter = _ => true;
        switch (name)
        {
            case "ID":
                filter = session => session.Id == number;
                return isNumber && number > 0 ? null : Error("client-id should be greater than 0");
            case "MAXAGE":
                filter = session => session.Runtime.Time.GetElapsedTime(session.Activity.ConnectedAt).TotalSeconds >= number;
                return !isNumber ? Error("maxage is not an integer or out of range")
                    : number <= 0 ? Error("maxage should be greater than 0")
                    : null;
            case "TYPE":
                return ClientListing.ParseType(value, out filter);
            case "ADDR":
                filter = session => session.Peer == text;
                return null;
            case "LADDR":
                filter = session => session.LocalAddress?.ToString() == text;
                return null;
            case "USER":
                filter = session => session.Login.Account == text;
                return null;
            case "SKIPME" when RespArguments.Keyword(value) == "YES":
                filter = session => session != caller;
                return null;
            case "SKIPME" when RespArguments.Keyword(value) == "NO":
                filter = static _ => true;
                return null;
            default:
                return RespArguments.Syntax;
        }
    }

    private static RespReply.Error Error(string text) => new("ERR", text);
}
