using System.Globalization;
using KvStore.Core.PubSub;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Commands;

/// <summary>The replies to CLIENT INFO and CLIENT LIST: the fields of Redis 7.4, in its order.</summary>
internal static class ClientListing
{
    /// <summary>Has no field that Redis lacks: go-redis up to 9.18 rejects the whole reply otherwise.</summary>
    public static RespReply Info(RespSession session) => new RespReply.Verbatim($"{Fields(session)}\n");

    /// <summary>Only an admin sees the connections of other accounts.</summary>
    public static RespReply List(RespConnections connections, RespSession caller, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        if (arguments.Count == 1) return Lines(caller, connections.Open);
        return (RespArguments.Keyword(arguments[1]), arguments.Count) switch
        {
            ("TYPE", 3) =>
                ParseType(arguments[2], out var matches) ?? (RespReply)Lines(caller, connections.Open.Where(matches)),
            ("ID", > 2) => ById(connections, caller, arguments.Skip(2)),
            _ => RespArguments.Syntax,
        };
    }

    /// <summary>Parses the value of a TYPE filter. Returns the error if it is invalid.</summary>
    public static RespReply.Error? ParseType(ReadOnlyMemory<byte> argument, out Func<RespSession, bool> matches)
    {
        var type = RespArguments.Keyword(argument);
        matches = session => type == (session.IsSubscribed ? "PUBSUB" : "NORMAL");
        return type is "NORMAL" or "PUBSUB" or "MASTER" or "REPLICA" or "SLAVE"
            ? null
            : new RespReply.Error("ERR", $"Unknown client type '{RespArguments.Text(argument)}'");
    }

    private static RespReply ById(RespConnections connections, RespSession caller, IEnumerable<ReadOnlyMemory<byte>> arguments)
    {
        var sessions = new List<RespSession>();
        foreach (var argument in arguments)
        {
            if (!ArgumentParser.TryInteger(argument, out var id)) return new RespReply.Error("ERR", "Invalid client ID");
            if (connections.Find(id) is { } session) sessions.Add(session);
        }
        // Repeating an ID must not make the reply arbitrarily large.
        return Lines(caller, sessions.Distinct());
    }

    private static RespReply.Verbatim Lines(RespSession caller, IEnumerable<RespSession> sessions) => new(string.Concat(
        from session in sessions
        where caller.Login.Oversees(session.Login, "CLIENT|LIST")
        select $"{Fields(session)} bucket={session.Selected}\n"));

    public static string Fields(RespSession session)
    {
        var activity = session.Activity;
        var tracking = session.Tracking;
        var transaction = session.Transaction is { IsOpen: true } open ? open : null;
        var input = activity.UnparsedBytes;
        var queued = transaction?.Bytes ?? 0;
        var output = session.UnsentBytes;
        var flags = string.Concat(
            session.IsMonitor ? "O" : "", session.IsSubscribed ? "P" : "", transaction is null ? "" : "x",
            session.IsBlocked ? "b" : "", tracking is null ? "" : "t", tracking is { IsRedirectBroken: true } ? "R" : "",
            tracking is { Options.Broadcasts: true } ? "B" : "",
            session.Slots is { ReadsHere: true } ? "r" : "", session.NoEvict ? "e" : "", session.NoTouch ? "T" : "");
        return string.Create(CultureInfo.InvariantCulture,
            $"id={session.Id} addr={session.Peer} laddr={session.LocalAddress} fd={session.Descriptor} name={session.Name} "
            + $"age={SecondsSince(activity.ConnectedAt)} idle={SecondsSince(activity.LastReadAt)} "
            + $"flags={(flags.Length == 0 ? "N" : flags)} db={session.Database} sub={Count(TopicKind.Channel)} "
            + $"psub={Count(TopicKind.Pattern)} ssub={Count(TopicKind.ShardChannel)} "
            + $"multi={transaction?.Commands.Count ?? -1} watch={session.Transaction?.Watched.Count ?? 0} "
            + $"qbuf={input} qbuf-free=0 argv-mem=0 multi-mem={queued} "
            + $"rbs=0 rbp=0 obl=0 oll={activity.UnsentReplies} omem={output} tot-mem={input + queued + output} events=r "
            + $"cmd={activity.LastCommand ?? "NULL"} user={session.Login.Account} redir={tracking?.Options.Redirect ?? -1} "
            + $"resp={(int)session.Version} lib-name={session.Library} lib-ver={session.LibraryVersion}");

        int Count(TopicKind kind) => session.Subscriptions?[kind].Count ?? 0;

        long SecondsSince(long timestamp) => (long)session.Runtime.Time.GetElapsedTime(timestamp).TotalSeconds;
    }
}
