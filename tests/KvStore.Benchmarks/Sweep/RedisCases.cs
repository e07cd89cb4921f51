namespace KvStore.Benchmarks.Sweep;

/// <summary>
/// The Redis commands of the sweep, which the nodes and Valkey both get. In a command, MEMBER is a random member, INDEX a random
/// number below the size, SIZE the size, TENTH a tenth of it, and VALUE a value of 40 bytes. A semicolon separates commands.
/// </summary>
/// <param name="data">The data, and the connection that writes it.</param>
/// <param name="monitor">A connection that never writes.</param>
internal sealed class RedisCases(RedisData data, RespConnection monitor)
{
    public const string Set = "SET key:MEMBER VALUE", Get = "GET key:MEMBER", GetLarge = "GET {s}large";
    public const string SetField = "HSET {s}hash MEMBER VALUE", GetField = "HGET {s}hash MEMBER";
    public const string TenByScore = "ZRANGE {s}zset INDEX +inf BYSCORE LIMIT 0 10", Rank = "ZRANK {s}zset MEMBER";
    public const string Append = "XADD {s}events * field VALUE", ReadHundred = "XRANGE {s}stream - + COUNT 100";
    public const string Scan = "SCAN 0 COUNT 100", AllKeys = "KEYS key:*", Count = "DBSIZE", Info = "INFO";

    /// <summary>Redis runs these in constant or logarithmic time.</summary>
    private static readonly string[] Flat =
    [
        Set, Get, "INCR {s}counter", "SET {s}lock VALUE NX PX 1", "GETEX key:MEMBER EX 3600", "EXISTS key:MEMBER",
        "MSET key:MEMBER VALUE other VALUE", "MGET key:MEMBER other", "SET gone VALUE;DEL gone",
        "EXISTS {s}large", "TTL {s}large", "TYPE {s}large", "STRLEN {s}large", "EXPIRE {s}large 3600",
        "GETRANGE {s}large INDEX INDEX", "SETRANGE {s}large INDEX y", "APPEND {s}large y", "SETBIT {s}large INDEX 1",
        SetField, GetField, "HINCRBY {s}hash count 1", "HLEN {s}hash", "HRANDFIELD {s}hash", "HSCAN {s}hash 0",
        "HEXPIRE {s}hash 3600 FIELDS 1 MEMBER", "EXPIRE {s}hash 3600",
        "RPUSH {s}list VALUE;LPOP {s}list", "LMOVE {s}list {s}list LEFT RIGHT", "LRANGE {s}list 0 99",
        "RPUSH {s}list VALUE;LTRIM {s}list 1 -1", "LMOVE {s}list worker LEFT RIGHT;LMOVE worker {s}list LEFT RIGHT",
        "RPUSH queue VALUE;BLPOP queue 1",
        "SREM {s}set MEMBER;SADD {s}set MEMBER", "SISMEMBER {s}set MEMBER", "SRANDMEMBER {s}set 10", "SINTER {s}few {s}set",
        "SINTER few {s}set", "SDIFF {s}few {s}set",
        "ZINCRBY {s}zset 0.001 MEMBER", Rank, TenByScore, "ZCOUNT {s}zset 0 INDEX", "ZINTERSTORE {s}both 2 {s}few {s}zset",
        "ZINTERSTORE both 2 few {s}zset", "RENAME {s}zset {s}new;RENAME {s}new {s}zset",
        Append, ReadHundred, "XLEN {s}stream", "XREADGROUP GROUP workers reader COUNT 1 STREAMS {s}stream >",
        "XPENDING {s}stream workers", "GEODIST {s}geo MEMBER MEMBER", "GEOSEARCH {s}geo FROMLONLAT -100 -75 BYRADIUS 100 km",
        "PFADD {s}hll MEMBER", "PFCOUNT {s}hll",
        "MULTI;INCR {s}counter;HSET {s}hash MEMBER VALUE;EXEC", "MULTI;ZINCRBY {s}zset 0.001 MEMBER;SET other VALUE;EXEC",
        "EVAL return(redis.call('zrank',KEYS[1],ARGV[1])) 1 {s}zset MEMBER",
        "EVAL return{redis.call('zcard',KEYS[1]),redis.call('incr',KEYS[2])} 2 {s}zset count",
        "PUBLISH channel VALUE", "PING", Info, Count, "RANDOMKEY", Scan,
    ];

    private static readonly string[] Linear =
    [
        GetLarge, "BITCOUNT {s}large", "HGETALL {s}hash", "LINDEX {s}list INDEX", "LPOS {s}list absent", "SMEMBERS {s}set",
        "SORT {s}numbers LIMIT 0 10", "DUMP {s}hash", "COPY {s}set {s}copy REPLACE", AllKeys,
    ];

    /// <param name="others">The cases of other interfaces, which use the same data.</param>
    public IEnumerable<SweepCase> All(params IEnumerable<SweepCase> others)
    {
        data.LoadAll();
        data.Group("workers");
        foreach (var command in Flat) yield return Of(command);
        yield return new("INFO, on a connection that has not written", () => monitor.Require(Info)) { Baseline = Info };
        foreach (var command in Linear) yield return Of(command) with { IsLinear = true };
        foreach (var other in others) yield return other;

        var tenth = data.Size / 10;
        yield return Removal("LTRIM {s}list TENTH -1", () => data.List(tenth));
        yield return Removal("XTRIM {s}stream MAXLEN SIZE", () => data.Stream(tenth));
        yield return Removal("XGROUP DESTROY {s}stream old", () => data.Group("old"));
        yield return Removal("ZREMRANGEBYSCORE {s}zset -inf (TENTH", () => data.SortedSet(tenth));

        data.Send("FLUSHDB");
        data.Keys(options: "PX 100");
        Thread.Sleep(TimeSpan.FromSeconds(2));
        foreach (var command in (string[])["RANDOMKEY", AllKeys, Scan, Count])
            yield return Of(command) with { Name = $"{command}, all expired", Baseline = $"{command}, all expired" };
    }

    private SweepCase Removal(string command, Action restore) => Of(command) with { Prepare = restore, IsLinear = true };

    private SweepCase Of(string commands) => new(commands, () =>
    {
        var index = Random.Shared.Next(data.Size);
        (string Word, string Text)[] values =
        [
            (" MEMBER", $" {RedisData.Member(index)}"), (":MEMBER", $":{RedisData.Member(index)}"), (" INDEX", $" {index}"),
            ("TENTH", $"{data.Size / 10}"), (" SIZE", $" {data.Size}"), (" VALUE", $" {RedisData.Value}"),
        ];
        var filled = values.Aggregate(commands, (text, value) => text.Replace(value.Word, value.Text, StringComparison.Ordinal));
        foreach (var command in filled.Split(';')) data.Send(command);
    });
}
