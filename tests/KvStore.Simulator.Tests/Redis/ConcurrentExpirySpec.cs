using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Changes of expiries that are concurrent with writes on the other side of a network partition.</summary>
public sealed class ConcurrentExpirySpec
{
    private const string Soon = "2000000000", Late = "2100000000", Field = "FIELDS 1 f";
    private const string Text = "GET #; EXPIRETIME #", Hash = "HGET # f; EXPIRETIME #";
    private const string OfField = $"HGET # f; HEXPIRETIME # {Field}";
    private const string Session = $"SET # old EXAT {Soon}", Limiter = $"INCR #; EXPIREAT # {Soon}";
    private const string HashKey = $"HSET # f 1; EXPIREAT # {Soon}", HashField = $"HSET # f 1 g 1; HEXPIREAT # {Soon} {Field}";
    private const string Touch = $"EXPIREAT # {Late}", TouchField = $"HEXPIREAT # {Late} {Field}";

    /// <summary>Each case has its own key, for which # stands.</summary>
    private static readonly Case[] Cases =
    [
        new(Session, "SET # new", Touch, Text, "$new :-1"),
        new(Session, "DEL #", Touch, Text, "_ :-2"),
        new(Session, "DEL #", "PERSIST #", Text, "_ :-2"),
        new(Session, "APPEND # er", $"GETEX # EXAT {Late}", Text, $"$older :{Soon}"),
        new(Session, "GETDEL #", "GETEX # PERSIST", Text, "_ :-2"),
        new(Session, "PERSIST #", Touch, Text, $"$old :{Late}"),
        new(Session, $"SET # new; {Touch}", "DEL #", Text, $"$new :{Late}"),
        new(Limiter, "DEL #", "INCR #", Text, $"$1 :{Soon}"),
        new(Limiter, "INCR #", "DEL #", Text, $"$1 :{Soon}"),
        new(Limiter, $"INCR #; {Touch}", "EXPIRE # 0", Text, $"$1 :{Late}"),
        new(Limiter, "DEL #", Touch, Text, "_ :-2"),
        new(Limiter, "SET # 100", Touch, Text, "$100 :-1"),
        new(Limiter, "SET # 100", $"MULTI; INCR #; {Touch}; EXEC", Text, "$101 :-1"),
        new(Limiter, $"SET # 100 EXAT {Soon}", $"MULTI; INCR #; {Touch}; EXEC", Text, $"$101 :{Late}"),
        new("GET #", "INCRBY # 5", "MULTI; SET # 100; EXEC", Text, "$100 :-1"),
        new($"SET # 10 EXAT {Soon}", "DEL #", "DECR #", Text, $"$-1 :{Soon}"),
        new("SET # 10", Touch, "INCR #", Text, $"$11 :{Late}"),
        new("INCR #", Touch, "INCR #", Text, $"$2 :{Late}"),
        new("GET #", Limiter, "INCR #", Text, $"$2 :{Soon}"),
        // The SET has not seen this counter, so it stays as the earlier sibling.
        new("GET #", "SET # 100", $"MULTI; {Limiter}; EXEC", Text, $"$1 :{Soon}"),
        new(HashKey, "DEL #", Touch, Hash, "_ :-2"),
        new(HashKey, "HSET # f 2", Touch, Hash, $"$2 :{Late}"),
        new(HashKey, "DEL #", "HINCRBY # f 1", Hash, $"$2 :{Soon}"),
        new(HashKey, Touch, "HINCRBY # f 1", Hash, $"$2 :{Late}"),
        new(HashKey, "SET # new", $"HSET # g 1; {Touch}", Text, "$new :-1"),
        new(HashField, "HSET # f 2", TouchField, OfField, "$2 *[:-1]"),
        new(HashField, "HDEL # f", TouchField, OfField, "_ *[:-2]"),
        new(HashField, "DEL #", $"HPERSIST # {Field}", OfField, "_ *[:-2]"),
        new(HashField, "HDEL # f", "HINCRBY # f 1", OfField, $"$2 *[:{Soon}]"),
        new(HashField, $"HPERSIST # {Field}", TouchField, OfField, $"$1 *[:{Late}]"),
    ];

    [Fact]
    public void An_expiry_change_undoes_no_write_and_a_counter_keeps_its_expiry() => Run(nodes: 4, async (world, cluster) =>
    {
        var left = await cluster.Connect(0);
        var right = await cluster.Connect(2);
        await Send(left, one => one.Before);
        await world.Delay(Second);
        cluster.Nodes.Split([0, 1]);
        await world.Delay(15 * Second);
        Assert.DoesNotContain(await Send(left, one => one.First), reply => reply.StartsWith('-'));
        await world.Delay(Second);
        Assert.DoesNotContain(await Send(right, one => one.Second), reply => reply.StartsWith('-'));
        cluster.Nodes.HealAll();
        await cluster.Nodes.Connected();
        await world.Delay(30 * Second);
        foreach (var side in new[] { left, right })
        {
            var wrong = Cases.Zip(await Send(side, one => one.Read)).Where(pair => pair.First.Expected != pair.Second).ToList();
            Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        }
    }, settings: Sides.Unprotected);

    private static async Task<List<string>> Send(RedisConnection connection, Func<Case, string> commands)
    {
        var all = new List<string>();
        foreach (var (index, one) in Cases.Index())
        {
            var replies = new List<RedisReply>();
            foreach (var command in commands(one).Replace("#", $"k{index}", StringComparison.Ordinal).Split("; "))
                replies.Add(await connection.Ask(command));
            all.Add(string.Join(' ', replies));
        }
        return all;
    }

    private sealed record Case(string Before, string First, string Second, string Read, string Expected);
}
