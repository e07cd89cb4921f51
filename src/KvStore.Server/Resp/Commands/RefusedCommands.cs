using System.Collections.Frozen;
using KvStore.Commands;

namespace KvStore.Server.Resp.Commands;

/// <summary>Commands of Redis that this store will not do, each with the reason: better than "unknown command" to whoever looks for it.</summary>
internal static class RefusedCommands
{
    private const string Types = "values are strings; there are no lists, sets, hashes, sorted sets or streams";
    private const string Messages = "this is a store and no message broker";
    private const string OneByOne = "buckets are emptied one by one; KV.USE takes you to one, and FLUSHDB empties that";

    private static readonly (string Reason, string[] Names)[] Reasons =
    [
        (Types, ["LPUSH", "RPUSH", "LPOP", "RPOP", "LRANGE", "SADD", "SREM", "SMEMBERS", "HSET", "HGET", "HGETALL", "HDEL",
            "ZADD", "ZRANGE", "XADD", "XREAD"]),
        (Messages, ["SUBSCRIBE", "PSUBSCRIBE", "PUBLISH"]),
        (OneByOne, ["FLUSHALL"]),
    ];

    /// <summary>The rest of each kind in redis-server 7.0, which the list of commands does not show one by one.</summary>
    private static readonly FrozenDictionary<string, string> Others = new (string Reason, string Names)[]
    {
        (Types, "BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH LINDEX LINSERT LLEN LMOVE LMPOP LPOS LPUSHX LREM LSET LTRIM RPOPLPUSH RPUSHX"),
        (Types, "SCARD SDIFF SDIFFSTORE SINTER SINTERCARD SINTERSTORE SISMEMBER SMISMEMBER SMOVE SPOP SRANDMEMBER SSCAN SUNION SUNIONSTORE"),
        (Types, "HEXISTS HINCRBY HINCRBYFLOAT HKEYS HLEN HMGET HMSET HRANDFIELD HSCAN HSETNX HSTRLEN HVALS"),
        (Types, "BZMPOP BZPOPMAX BZPOPMIN ZCARD ZCOUNT ZDIFF ZDIFFSTORE ZINCRBY ZINTER ZINTERCARD ZINTERSTORE ZLEXCOUNT ZMPOP ZMSCORE ZPOPMAX ZPOPMIN"),
        (Types, "ZRANDMEMBER ZRANGEBYLEX ZRANGEBYSCORE ZRANGESTORE ZRANK ZREM ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE ZREVRANGE ZREVRANGEBYLEX"),
        (Types, "ZREVRANGEBYSCORE ZREVRANK ZSCAN ZSCORE ZUNION ZUNIONSTORE"),
        (Types, "XACK XAUTOCLAIM XCLAIM XDEL XGROUP XINFO XLEN XPENDING XRANGE XREADGROUP XREVRANGE XSETID XTRIM"),
        (Types, "GEOADD GEODIST GEOHASH GEOPOS GEORADIUS GEORADIUS_RO GEORADIUSBYMEMBER GEORADIUSBYMEMBER_RO GEOSEARCH GEOSEARCHSTORE"),
        (Types, "PFADD PFCOUNT PFMERGE SORT SORT_RO"),
        (Messages, "PUBSUB PUNSUBSCRIBE SPUBLISH SSUBSCRIBE SUNSUBSCRIBE UNSUBSCRIBE"),
    }.SelectMany(kind => kind.Names.Split(' '), (kind, name) => KeyValuePair.Create(name, kind.Reason)).ToFrozenDictionary();

    /// <summary>Why a command is not offered; null where nothing is known of it.</summary>
    public static RespReply.Error? Explain(string name) =>
        (Others.GetValueOrDefault(name) ?? Array.Find(Reasons, kind => kind.Names.Contains(name)).Reason) is { } reason ? Refuse(name, reason) : null;

    public static IEnumerable<RespCommandInfo> All() =>
        from reason in Reasons
        from name in reason.Names
        let answer = Refuse(name, reason.Reason)
        select new RespCommandInfo(name, -1, KeyRange.None, CommandFlags.None, Fidelity.Refused, Fidelity.Refused,
            $"Not offered: {reason.Reason}.", _ => ValueTask.FromResult<RespAnswer>(answer));

    private static RespReply.Error Refuse(string name, string reason) => new("ERR", $"{name} is not offered: {reason}. Nothing was done.");
}
