using KvStore.Redis.Commands;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Checks the commands that stay available by what that means: two concurrent runs merge as if one came first.</summary>
public sealed class CommandClassesSpec
{
    private const string Text = "GET #; EXPIRETIME #", Hash = "HGETALL #; HEXPIRETIME # FIELDS 2 a b", List = "SORT # ALPHA";
    private const string Scores = "ZRANGE # 0 -1 WITHSCORES", Elements = "ARSCAN # 0 9";
    private const string Session = "SET # old EXAT 2000000000", Fields = "HSET # a 1 b 2 c 3", Members = "ZADD # 1 a 2 b 3 c";

    /// <summary>They are available only in the forms that read.</summary>
    private static readonly string[] WithoutExample = ["BITFIELD", "GEORADIUS", "GEORADIUSBYMEMBER", "GETEX", "SORT"];

    /// <summary>The key is #. The alternatives in brackets are those of the minority and of the majority.</summary>
    private static readonly Case[] Cases =
    [
        new(Session, "SET # [x|y]", Text), new(Session, "MSET # [x|y]", Text),
        new(Session, "SETEX # 900 [x|y]", "GET #"), new(Session, "PSETEX # 900000 [x|y]", "GET #"),
        new(Session, "MSETEX 1 # [x|y]", Text),
        new(Fields, "HSET # [a|b] x", Hash), new(Fields, "HMSET # [a|b] x", Hash),
        new(Fields, "HSETEX # EX 900 FIELDS 1 [a|b] FNX", "HGETALL #"),
        new("SADD # a b c", "SADD # [x|y]", List),
        new("RPUSH # a b c", "LPUSH # [x|y]", List), new("RPUSH # a b c", "RPUSH # [x|y]", List),
        new("RPUSH # a b c", "LINSERT # AFTER a [x|y]", List),
        new(Members, "ZADD # CH 9 [a|NX]", Scores), new(Members, "GEOADD # 1 1 [x|y]", Scores),
        new("ARSET # 0 a b c", "ARSET # [0|1] x", Elements), new("ARSET # 0 a b c", "ARMSET # [0|5] x", Elements),
        new(Fields, "MULTI; HSET # [a|b] x; HGET # a; EXEC", Hash),
    ];

    [Fact]
    public void Every_available_write_has_an_example() => Assert.Empty(
        CommandTable.All.Where(command => command.Has(CommandFlags.Available)).Select(command => command.Name)
            .Except(Cases.Select(one => one.Command.Split(' ')[0])).Except(WithoutExample));

    [Fact]
    public void An_available_command_runs_on_both_sides_and_the_merge_equals_a_serial_order() => Run(
        nodes: 5,
        async (_, cluster) =>
        {
            var sides = await Sides.Connect(cluster);
            var forwards = await RunSerially(sides.Majority, "forwards", firstSide: 0);
            var backwards = await RunSerially(sides.Majority, "backwards", firstSide: 1);
            await Send(sides.Majority, "split", one => one.Before);
            await sides.Split(15 * Second);
            await Send(sides.Minority, "split", one => one.On(side: 0));
            await Send(sides.Majority, "split", one => one.On(side: 1));
            await sides.Heal();

            var merged = await Send(sides.Minority, "split", one => one.Read);
            Assert.Empty(
                from i in Enumerable.Range(0, Cases.Length)
                where merged[i] != forwards[i] && merged[i] != backwards[i]
                select $"{Cases[i].Command}: {merged[i]} instead of {forwards[i]} or {backwards[i]}");
        });

    [Theory]
    [InlineData("SET k v NX; SET k v xx; SET k v GET; SET k v IFEQ a; SET k v PX 5 IFDNE a; SETNX k v; MSETEX 1 k v NX")]
    [InlineData("GETSET k v; GETDEL k; DELEX k IFEQ a; APPEND k v; INCRBYFLOAT k 1; INCREX k UBOUND 5; INCREX k BYFLOAT 1")]
    [InlineData("HINCRBY k f 1; HSETNX k f v; HSETEX k FNX FIELDS 1 f v; HSETEX k FIELDS 1 f v FXX; HGETDEL k FIELDS 1 f")]
    [InlineData("LPOP k; BLPOP k 0; LMOVE k o LEFT LEFT; LTRIM k 1 -1; LPUSHX k v; SPOP k; SMOVE k o m; ZPOPMIN k")]
    [InlineData("ZADD k NX 1 m; ZADD k CH GT 1 m; ZADD k INCR 1 m; ZINCRBY k 1 m; GEOADD k CH XX 1 1 m")]
    [InlineData("XADD k 1-1 f v; XADD k MAXLEN 5 7 f v; XADD k NOMKSTREAM * f v; XADD k IDMP p m * f v")]
    [InlineData("XREADGROUP GROUP g c STREAMS k >; XTRIM k MAXLEN 1 ACKED; XACKDEL k g ACKED IDS 1 1; XGROUP DESTROY k g")]
    [InlineData("SETBIT k 1 1; BITFIELD k SET u8 0 1; PFADD k a; SORT k STORE o; GEORADIUS k 1 1 1 m STORE o; RENAME k o")]
    [InlineData("RESTORE k 0 x; EVAL return 1 k; KV.WRITEIF k ABSENT 0 v; KV.EXEC 1 k 0 0")]
    [InlineData("INCR k; DECR k; INCRBY k 2; DECRBY k 2; INCREX k; XADD k * f v; XADD k 7-* f v; RESTORE k 0 x REPLACE")]
    [InlineData("EXPIRE k 5; PEXPIRE k 5; EXPIREAT k 5; PEXPIREAT k 5; PERSIST k; GETEX k EX 5; GETEX k PERSIST")]
    [InlineData("HEXPIRE k 5 FIELDS 1 f; HPEXPIREAT k 5 FIELDS 1 f; HPERSIST k FIELDS 1 f; HGETEX k EX 5 FIELDS 1 f")]
    [InlineData("SET k v KEEPTTL; MSETEX 1 k v KEEPTTL; HSETEX k KEEPTTL FIELDS 1 f v")]
    [InlineData("DEL k; DEL k o; UNLINK k; DELEX k; HDEL k f; SREM k m; ZREM k m; LREM k 1 e; ARDEL k 1; ARDELRANGE k 1 2")]
    [InlineData("ZREMRANGEBYSCORE k 1 2; ZREMRANGEBYLEX k - +; XDEL k 1; XDELEX k IDS 1 1; XTRIM k MAXLEN 1")]
    [InlineData("HSETEX k EX 0 FIELDS 1 f v; HSETEX k FIELDS 1 f v PX 0; HSETEX k EXAT 1 FIELDS 1 f v")]
    [InlineData("HSETEX k PXAT 1 FIELDS 1 f v")]
    [InlineData("XACK k g 1; XACKDEL k g IDS 1 1")]
    public void These_need_the_majority(string commands) =>
        Assert.All(commands.Split("; "), command => Assert.True(NeedsMajority(command)));

    [Theory]
    [InlineData("SET NX GET; SET k NX EX 5; MSETEX 1 k NX; ZADD NX 1 GT; SET k KEEPTTL; HSETEX k FIELDS 1 f KEEPTTL")]
    [InlineData("HSETEX k EX 5 FIELDS 1 f v; HSETEX k FIELDS 1 EX 0; HSETEX k FIELDS 1 PXAT 1; HSETEX k FIELDS 1 f v EX")]
    [InlineData("BITFIELD k GET u8 0; SORT k BY STORE; GEORADIUS k 1 1 1 m")]
    [InlineData("GET k; MGET k o; TOUCH k; GETEX k; XREAD STREAMS k 0; EVAL_RO return 1 k; KV.MEMBERS k 1; KV.EXEC 0")]
    public void These_do_not(string commands) =>
        Assert.All(commands.Split("; "), command => Assert.False(NeedsMajority(command)));

    private static bool NeedsMajority(string words)
    {
        var invocation = CommandSession.InvocationOf(words.Split(' '));
        Assert.True(CommandTable.TryParse(invocation, out var command, out var wrong), $"{wrong}");
        return command.NeedsMajority(invocation);
    }

    private static Task<List<string>> RunSerially(RedisConnection client, string prefix, int firstSide) =>
        Send(client, prefix, one => $"{one.Before}; {one.On(firstSide)}; {one.On(1 - firstSide)}; {one.Read}");

    /// <summary>Sends the commands of each case on its own key. Returns the replies to its reads.</summary>
    private static async Task<List<string>> Send(RedisConnection client, string prefix, Func<Case, string> commands)
    {
        var all = new List<string>();
        foreach (var (index, one) in Cases.Index())
        {
            var replies = new List<RedisReply>();
            foreach (var command in commands(one).Replace("#", $"{{t}}{prefix}{index}", StringComparison.Ordinal).Split("; "))
            {
                replies.Add(await client.Ask(command));
                Assert.False(replies[^1].Kind == '-', $"{command}: {replies[^1]}");
            }
            all.Add(string.Join(' ', replies.TakeLast(one.Read.Split("; ").Length)));
        }
        return all;
    }

    private sealed record Case(string Before, string Command, string Read)
    {
        public string On(int side) =>
            string.Concat(Command.Split('[', ']').Select((text, index) => index % 2 == 0 ? text : text.Split('|')[side]));
    }
}
