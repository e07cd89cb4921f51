using KvStore.Core.Accounts;
using KvStore.Redis.Commands;
using static KvStore.Redis.Commands.CommandFlags;
using static KvStore.Redis.Server.RespCommandGroup;

namespace KvStore.Redis.Server.Commands;

/// <summary>Commands on the connection itself: authentication, protocol version and bucket selection.</summary>
internal static class ConnectionCommands
{
    public static IEnumerable<RespCommandInfo> All(RespListener listener) =>
    [
        Connection.Sync("PING", -1, Fast, "Returns PONG, or its argument. Fails while the node is not ready.", Ping)
            with { Tips = $"{CommandTips.AllShards} {CommandTips.AllSucceeded}" },
        Connection.Sync("ECHO", 2, Fast, "Returns its argument.", request => new RespReply.Bulk(request.Arguments[0])),
        Connection.Async("HELLO", -1, ChangesSession | BeforeAuthentication,
            "Selects the protocol version, and optionally authenticates and names the connection.",
            async request => await Hello(listener, request)),
        Connection.Async("AUTH", -2, ChangesSession | BeforeAuthentication, "Authenticates the connection as an account.",
            async request => await Authenticate(listener, request)),
        Connection.Sync("SELECT", 2, ChangesSession, "Selects one of the databases 0 to 15.", Select),
        Connection.Async("RESET", 1, ChangesSession | BeforeAuthentication, "Restores the connection's initial state.",
            request => Reset(listener, request.Session)),
        Connection.Async("QUIT", -1, ChangesSession | BeforeAuthentication, "Closes the connection after the reply.",
            _ => ValueTask.FromResult(new RespResult(RespReply.Ok, CloseAfter: true))),
        Connection.Sync("KV.USE", 2, ChangesSession, "Selects the connection's bucket.", request => Use(listener, request)),
    ];

    private static RespReply Ping(RespRequest request) => request.Arguments.Count switch
    {
        <= 1 when request.Session.IsInSubscribedMode =>
            new RespReply.Array([RespReply.OfText("pong"), new RespReply.Bulk(request.Arguments.ElementAtOrDefault(0))]),
        0 => new RespReply.Simple("PONG"),
        1 => new RespReply.Bulk(request.Arguments[0]),
        _ => RespArguments.WrongNumber(request.Name),
    };

    private static async ValueTask<RespResult> Reset(RespListener listener, RespSession session)
    {
        session.Reset();
        return new RespResult(new RespReply.Simple("RESET"), CloseAfter: await listener.Accounts.Begin(session) is not null);
    }

    private static async ValueTask<RespReply> Hello(RespListener listener, RespRequest request)
    {
        var session = request.Session;
        var arguments = request.Arguments;
        var version = session.Version;
        var name = session.Name;
        if (arguments.Count > 0)
        {
            if (!ArgumentParser.TryInteger(arguments[0], out var wanted))
                return new RespReply.Error("ERR", "Protocol version is not an integer or out of range");
            if (wanted is not (2 or 3)) return new RespReply.Error("NOPROTO", "unsupported protocol version");
            version = (RespVersion)wanted;
        }
        var login = session.Login.Current;
        for (var i = 1; i < arguments.Count; i++)
        {
            var keyword = RespArguments.Keyword(arguments[i]);
            if (keyword == "AUTH" && i + 2 < arguments.Count)
            {
                var user = RespArguments.Text(arguments[i + 1]);
                (login, var wrong) = await listener.Accounts.Check(session, user, arguments[i + 2]);
                if (wrong is not null) return wrong;
                i += 2;
            }
            else if (keyword == "SETNAME" && i + 1 < arguments.Count)
            {
                name = RespArguments.Text(arguments[++i]);
                if (ClientCommand.RefuseName(name) is { } refused) return refused;
            }
            else return new RespReply.Error("ERR", $"Syntax error in HELLO option '{RespArguments.Text(arguments[i])}'");
        }
        if (login is null)
        {
            return session.Login.NoAuthentication(
                "HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> "
                + "option can be used to authenticate the client and select the RESP protocol version at the same time");
        }
        session.Version = version;
        session.Name = name;
        session.Login.Set(login);
        return RespListener.Handshake(session);
    }

    private static async ValueTask<RespReply> Authenticate(RespListener listener, RespRequest request)
    {
        var arguments = request.Arguments;
        if (arguments.Count > 2) return RespArguments.Syntax;
        if (arguments.Count == 1 && !listener.Accounts.DefaultNeedsLogin)
        {
            return new RespReply.Error("ERR", "AUTH <password> called without any password configured for the default user. "
                + "Are you sure your configuration is correct?");
        }
        var user = arguments.Count == 2 ? RespArguments.Text(arguments[0]) : Account.DefaultName;
        var (login, wrong) = await listener.Accounts.Check(request.Session, user, arguments[^1]);
        if (wrong is not null) return wrong;
        request.Session.Login.Set(login);
        return RespReply.Ok;
    }

    private static RespReply Select(RespRequest request)
    {
        if (!ArgumentParser.TryInteger(request.Arguments[0], out var index)) return RespArguments.NotAnInteger;
        var session = request.Session;
        if (index >= 0 && index < session.DatabaseCount)
        {
            session.Database = (int)index;
            session.HasSelected = true;
            return RespReply.Ok;
        }
        session.HasSelected ??= false;
        return new RespReply.Error(
            "ERR", session.Slots is null ? "DB index is out of range" : "SELECT is not allowed in cluster mode");
    }

    private static RespReply Use(RespListener listener, RespRequest request)
    {
        if (!Core.Identity.BucketName.TryCreate(RespArguments.Text(request.Arguments[0]), out var name, out var wrong))
            return new RespReply.Error("ERR", $"{wrong} Nothing was changed.");
        // Cluster clients open more connections automatically, and those would use a different bucket.
        if (request.Session.Slots is not null && name != request.Bucket)
            return new RespReply.Error(
                "ERR",
                $"the cluster port has one bucket, '{request.Bucket}'; nothing was changed. Use the Redis port for others.");
        if (!listener.Spaces.Bucket(name).TryGet(out _, out var problem)) return RespArguments.Error(problem);
        var session = request.Session;
        session.Bucket = name;
        session.Database = 0;
        session.HasSelected = true;
        session.LacksBucket = false;
        return RespReply.Ok;
    }
}
