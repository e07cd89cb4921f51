namespace KvStore.Redis.Server.Statistics;

/// <summary>
/// Derives <c>keyspace_hits</c> and <c>keyspace_misses</c> from replies, for the reads whose reply shows whether the key exists.
/// Other reads run on a leader that does not report it.
/// </summary>
internal static class KeyLookups
{
    /// <summary>Returns the function that counts a command's hits and misses, or null if it is not counted.</summary>
    /// <param name="name">The command, in lower case.</param>
    public static Func<RespReply, (int Hits, int Misses)>? Of(string name) => name switch
    {
        "get" or "getex" or "getdel" or "getset" or "dump" => reply => One(reply is not RespReply.Nothing),
        "mget" => Each,
        "hlen" or "llen" or "scard" or "zcard" => reply => One(reply is not RespReply.Integer { Value: 0 }),
        "ttl" or "pttl" or "expiretime" or "pexpiretime" => reply => One(reply is not RespReply.Integer { Value: -2 }),
        "type" => reply => One(reply is not RespReply.Simple { Text: "none" }),
        "hgetall" or "hkeys" or "hvals" or "smembers" => reply => One(!IsEmpty(reply)),
        _ => null,
    };

    private static (int, int) One(bool exists) => exists ? (1, 0) : (0, 1);

    private static (int, int) Each(RespReply reply)
    {
        var items = (reply as RespReply.Array)?.Items ?? [];
        var misses = items.Count(item => item is RespReply.Nothing);
        return (items.Count - misses, misses);
    }

    private static bool IsEmpty(RespReply reply) =>
        ((reply as RespReply.Marked)?.Plain ?? reply) is RespReply.Array { Items.Count: 0 };
}
