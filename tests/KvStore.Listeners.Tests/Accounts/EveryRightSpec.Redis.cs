using KvStore.Listeners.Tests.Redis;
using KvStore.Listeners.Tests.Redis.Announcements;
using KvStore.Listeners.Tests.Redis.Commands;
using KvStore.Redis.Commands;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Accounts;
using Microsoft.Extensions.DependencyInjection;
using static KvStore.Listeners.Tests.Accounts.RedisSamples;

namespace KvStore.Listeners.Tests.Accounts;

public sealed partial class EveryRightSpec
{
    private RespCommandTable RedisCommands => Fixture.Services.GetRequiredService<RespListener>().Commands;

    [Fact]
    public void Every_Redis_command_and_every_subcommand_with_its_own_rule_has_a_sample() => Assert.Empty(
        from command in RedisCommands.All
        from name in command.Rule!.Subcommands is null ? [""] : command.Subcommands.Select(one => one.Name)
        where !All.Any(sample => sample.Words[0] == command.Name && (name == "" || sample.Words[1] == name))
        select $"{command.Name} {name}");

    [Fact]
    public void A_Redis_command_or_subcommand_without_a_rule_cannot_be_registered()
    {
        var guard = new CommandGuard(TestAccounts.Open());
        var client = RedisCommands.Find("CLIENT")!;
        RespCommandInfo[] additions =
        [
            RespCommandGroup.Server.Sync("NEW", 1, CommandFlags.Reads, "", _ => RespReply.Ok),
            client with { Subcommands = client.Subcommands.Add(new Subcommand("NEW", 2)) },
        ];
        Assert.All(
            additions, added => Assert.Throws<ArgumentException>(() => new RespCommandTable([guard.Extend(added)], guard)));
    }

    [Fact]
    public void No_Redis_command_but_those_that_log_in_or_out_runs_without_a_login()
    {
        using var redis = new RawRedis(Fixture.RedisPort);
        Assert.All(
            All.Where(sample => sample.Words[0] is not ("AUTH" or "QUIT" or "RESET")),
            sample => Assert.StartsWith("-NOAUTH ", redis.Run(sample.Words), StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(AccountNames))]
    public void The_Redis_port_runs_exactly_what_an_account_may_do(string account) => CheckRedis(account, Fixture.RedisPort);

    [Theory]
    [InlineData("bucket-writer")]
    [InlineData("key-reader")]
    public void The_Redis_Cluster_port_runs_exactly_what_an_account_may_do(string account) =>
        CheckRedis(account, Fixture.RedisClusterPort);

    /// <summary>Each sample with only the account's own names, with each key or channel foreign, and in another bucket.</summary>
    private static IEnumerable<RedisUse> RedisUses(string account, bool hasDatabases) =>
        from sample in All
        let names = sample.Words.Count(word => word is "@" or "&")
        from foreign in Enumerable.Range(hasDatabases ? -2 : -1, names + (hasDatabases ? 2 : 1))
        let namesBucket = sample.Words.Contains("%")
        select new RedisUse(
            sample.Need, Filled(sample.Words, foreign), Database: foreign == -2 && !namesBucket ? 1 : 0,
            IsVariant: foreign != -1,
            IsRedisAllowed(account, sample.Need, hasForeignName: foreign >= 0, inForeignBucket: foreign == -2, hasDatabases));

    private static string[] Filled(string[] words, int foreign)
    {
        var next = 0;
        return Array.ConvertAll(words, word => word switch
        {
            "@" or "&" => $"{(next == foreign ? "other" : "own")}{{t}}{next++}",
            "%" => foreign == -2 ? "db1" : "default",
            _ => word,
        });
    }

    private static bool IsRedisAllowed(string account, Need need, bool hasForeignName, bool inForeignBucket, bool hasDatabases)
    {
        var writes = !account.EndsWith("reader", StringComparison.Ordinal);
        var allBuckets = account != "bucket-writer";
        var allKeys = account is not ("key-writer" or "key-reader");
        var bucket = allBuckets || !inForeignBucket;
        var channel = account != "channel-writer" || !hasForeignName;
        return need switch
        {
            Need.Account => true,
            Need.ReadKeys => bucket && (allKeys || !hasForeignName),
            Need.WriteKeys => writes && bucket && (allKeys || !hasForeignName),
            Need.ReadBucket => bucket,
            Need.Subscribe => channel,
            Need.Publish => writes && channel,
            Need.FlushBucket => writes && bucket && allKeys,
            Need.FlushDatabases => writes && allKeys && (allBuckets || !hasDatabases),
            Need.ReadDatabases => allKeys && (allBuckets || !hasDatabases),
            Need.ReadFunctions => allKeys && allBuckets,
            Need.ChangeScripts => account is "admin" or "writer",
            _ => account == "admin",
        };
    }

    private static void SeedRedis(RawRedis admin)
    {
        foreach (var database in (string[])["1", "0"])
        {
            admin.Run("SELECT", database);
            Assert.Equal("+OK", admin.Say("MSET own{t}0 1 own{t}1 2 other{t}0 3 other{t}1 4"));
        }
        Assert.Equal("$rights", admin.Run("FUNCTION", "LOAD", "REPLACE", Library.Replace('~', ' ')));
        Assert.Equal($"${Digest}", admin.Run("SCRIPT", "LOAD", "return 1"));
        Assert.Equal("+OK", admin.Say("CONFIG SET slowlog-max-len 128"));
    }

    private static List<string> RedisState(RawRedis admin)
    {
        List<string> state = [.. $"ACL LIST;CONFIG GET *;FUNCTION DUMP;SCRIPT EXISTS {Digest}".Split(';').Select(admin.Say)];
        foreach (var database in (string[])["1", "0"])
        {
            admin.Run("SELECT", database);
            foreach (var key in ReplyTree.Of(admin.Ask("KEYS", "*{t}*")).Items.Select(item => item.Text).Order())
                state.Add($"{database} {key} {admin.Run("DUMP", key)} {admin.Run("PEXPIRETIME", key)}");
        }
        return state;
    }

    /// <summary>Sends a use directly and, where that is possible, from a script and in a transaction.</summary>
    private static IEnumerable<string> RedisReplies(RawRedis redis, RedisUse use)
    {
        redis.Run("SELECT", $"{use.Database}");
        yield return redis.Run(use.Words);
        var isScriptable = use.Need == Need.Publish
            || (CommandTable.Find(use.Words[0]) is { } command && !command.Has(CommandFlags.Internal));
        if (!isScriptable || (use.Need == Need.Publish && use.Database != 0)) yield break;
        yield return redis.Run(["EVAL", "return redis.pcall(unpack(ARGV))", "0", .. use.Words]);
        redis.SendTogether(["MULTI"], use.Words, ["EXEC"]);
        _ = redis.Next();
        var queued = redis.Next();
        var executed = redis.Next();
        Assert.Equal(queued != "+QUEUED", executed.StartsWith("-EXECABORT", StringComparison.Ordinal));
        yield return queued == "+QUEUED" ? executed : queued;
    }

    private void CheckRedis(string account, int port)
    {
        using RawRedis admin = Fixture.Redis("admin"), bystander = Fixture.Redis("default");
        using var shared = Fixture.Redis(account, port);
        SeedRedis(admin);
        bystander.Say("PSUBSCRIBE *{t}*");
        bystander.Say("SSUBSCRIBE own{t}0");
        var before = RedisState(admin);
        var uses = RedisUses(account, port == Fixture.RedisPort).ToLookup(use => use.IsAllowed);
        Assert.Empty(uses[false].SelectMany(Surprises).ToList());
        Assert.Equal(before, RedisState(admin));
        Assert.Equal("*[$pong $]", bystander.Say("PING"));
        // What is allowed really runs, which takes longer: each sample runs once, and only some of its variants do.
        Assert.Empty(uses[true].Where((use, index) => !use.IsVariant || index % 7 == 0).SelectMany(Surprises).ToList());

        IEnumerable<string> Surprises(RedisUse use)
        {
            // These commands may change the state of their connection.
            using var own = use.Need is Need.Account or Need.Subscribe or Need.Admin || use.Words[0] is "WATCH" or "KV.USE"
                ? Fixture.Redis(account, port)
                : null;
            var forms = use.IsAllowed && !account.StartsWith("key-", StringComparison.Ordinal) ? 1 : int.MaxValue;
            return [.. RedisReplies(own ?? shared, use).Take(forms).Where(use.IsSurprise)
                .Select(reply => $"db {use.Database}: {string.Join(' ', use.Words)} -> {reply}")];
        }
    }

    private sealed record RedisUse(Need Need, string[] Words, int Database, bool IsVariant, bool IsAllowed)
    {
        public bool IsSurprise(string reply) =>
            IsAllowed == (Has(reply, "-NOPERM") || Has(reply, "-ERR ACL failure in script"))
            || Has(reply, "-ERR syntax error") || Has(reply, "-ERR wrong number") || Has(reply, "-ERR unknown");

        private static bool Has(string reply, string text) => reply.Contains(text, StringComparison.Ordinal);
    }
}
