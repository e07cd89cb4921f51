using System.Diagnostics;
using System.Globalization;
using KvStore.Commands;

namespace KvStore.Listeners.Resp.Commands;

/// <summary>The replies to CLIENT INFO and CLIENT LIST: the fields of Redis 7.0 in its order, then the client library.</summary>
internal static class ClientListing
{
    /// <summary>Has no field that Redis lacks: go-redis up to 9.18 rejects the whole reply otherwise.</summary>
    public static RespReply Info(RespSession session) => new RespReply.Verbatim($"{Fields(session)}\n");

    public static RespReply List(RespConnections connections, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        if (arguments.Count == 1) return Lines(connections.Open);
        return (RespArguments.Keyword(arguments[1]), arguments.Count) switch
        {
            ("TYPE", 3) => RespArguments.Keyword(arguments[2]) switch
            {
                "NORMAL" => Lines(connections.Open),
                "MASTER" or "REPLICA" or "SLAVE" or "PUBSUB" => Lines([]),
                _ => new RespReply.Error("ERR", $"Unknown client type '{RespArguments.Text(arguments[2])}'"),
            },
            ("ID", > 2) => ById(connections, arguments.Skip(2)),
            _ => RespArguments.Syntax,
        };
    }

    private static RespReply ById(RespConnections connections, IEnumerable<ReadOnlyMemory<byte>> arguments)
    {
        var sessions = new List<RespSession>();
        foreach (var argument in arguments)
        {
            if (!ArgumentParser.TryInteger(argument, out var id)) return new RespReply.Error("ERR", "Invalid client ID");
            if (connections.Find(id) is { } session) sessions.Add(session);
        }
        // Repeating an ID must not make the reply arbitrarily large.
        return Lines(sessions.Distinct());
    }

    private static RespReply.Verbatim Lines(IEnumerable<RespSession> sessions) =>
        new(string.Concat(sessions.Select(session => $"{Fields(session)} bucket={session.Selected}\n")));

    private static string Fields(RespSession session)
    {
        var activity = session.Activity;
        var transaction = session.Transaction is { IsOpen: true } open ? open : null;
        var (input, queued, output) = (activity.UnparsedBytes, transaction?.Bytes ?? 0, activity.UnsentBytes);
        var flags = (transaction is null ? "" : "x") + (session.Slots is { ReadsHere: true } ? "r" : "");
        return string.Create(CultureInfo.InvariantCulture,
            $"id={session.Id} addr={session.Peer} laddr={session.LocalAddress} fd={session.Descriptor} name={session.Name} "
            + $"age={SecondsSince(activity.ConnectedAt)} idle={SecondsSince(activity.LastReadAt)} "
            + $"flags={(flags.Length == 0 ? "N" : flags)} db={session.Database} sub=0 psub=0 ssub=0 "
            + $"multi={transaction?.Commands.Count ?? -1} qbuf={input} qbuf-free=0 argv-mem=0 multi-mem={queued} "
            + $"rbs=0 rbp=0 obl=0 oll={activity.UnsentReplies} omem={output} tot-mem={input + queued + output} events=r "
            + $"cmd={activity.LastCommand ?? "NULL"} user={RespListener.User} redir=-1 resp={(int)session.Version} "
            + $"lib-name={session.Library} lib-ver={session.LibraryVersion}");
    }

    private static long SecondsSince(long timestamp) => (long)Stopwatch.GetElapsedTime(timestamp).TotalSeconds;
}
