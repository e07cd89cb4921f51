using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using static KvStore.Redis.Commands.Tests.TestKeys;

namespace KvStore.Redis.Commands.Tests;

public sealed class CommandRightsSpec
{
    private static readonly PatternSet Own = new(["own*", "x?z"]);
    private static readonly Rights Writer = new(Role.Write, new PatternSet(["default"]), Own, Own);
    private static readonly Rights Reader = Writer with { Role = Role.Read };

    /// <summary>The Redis listener checks a command by its metadata, without parsing it.</summary>
    [Fact]
    public void The_metadata_of_a_generated_command_has_its_keys_and_its_role()
    {
        var random = new Random(40);
        Func<string[]>[] generators =
        [
            new GeneratedCommands(random).Next, new GeneratedTypeCommands(random, "t").Next,
            new GeneratedStreamCommands(random, "t", isLarge: false).Next,
        ];
        for (var i = 0; i < 30_000; i++)
        {
            var invocation = Read(generators[i % generators.Length]());
            if (!CommandTable.TryParse(invocation, out var command, out _)) continue;
            var definition = CommandTable.Find(invocation.Name)!;
            Assert.Empty(command.KeysIn(invocation).Except(definition.KeysAmong(invocation.Arguments), BytesComparer.Instance));
            var denial = CommandRights.Check(Rights.Of(Role.Read), BucketName.Default, command, invocation);
            Assert.True(definition.IsWrite || denial == Denial.None, invocation.Name);
        }
    }

    [Theory]
    [InlineData("own", "GET own", false, null)]
    [InlineData("other", "GET own", false, Denial.Key)]
    [InlineData("own", "GET other", false, Denial.Key)]
    [InlineData("own", "MGET own xyz", false, null)]
    [InlineData("own", "MGET own other", false, Denial.Key)]
    [InlineData("own", "DEL own own2", false, Denial.Role)]
    [InlineData("own", "KV.MEMBERS own 10", false, null)]
    [InlineData("own", "KV.WRITEIF own ABSENT 0 v", false, Denial.Role)]
    [InlineData("own", "KV.WRITEIF own ABSENT 0 v", true, null)]
    [InlineData("own", "KV.EXEC 1 other 0 0", true, Denial.Key)]
    [InlineData("own", "KV.AS 2 * * EVAL return 0", true, Denial.Role)]
    [InlineData("own", "KV.READS EVAL return 0", true, Denial.Role)]
    [InlineData("own", "GET", true, Denial.None)]
    public void A_client_s_command_needs_its_role_its_keys_and_the_key_that_routes_it(
        string routedBy, string line, bool writes, object? expected) =>
        Assert.Equal(expected, Authorize(writes ? Writer : Reader, routedBy, Read(line.Split(' ')), out _)?.Denial);

    [Theory]
    [InlineData("SET own v")]
    [InlineData("GET other")]
    [InlineData("KV.AS 2 * * EVAL return 0")]
    [InlineData("LATER own")]
    public void A_transaction_is_refused_for_any_of_its_steps(string step) =>
        Assert.NotNull(Authorize(Reader, "own", Transaction.Of([], [Read("GET", "own"), Read(step.Split(' '))]), out _));

    [Fact]
    public void Only_an_invocation_passes_whatever_the_rights() => Assert.NotNull(CommandRights.Authorize(
        Rights.All, "a", new BucketKey(BucketName.Default, Key.Of("k")), new byte[] { InvocationFormat.Command + 1 }, out _));

    [Fact]
    public void A_script_takes_its_rights_to_the_leader_also_in_a_transaction()
    {
        var script = Read(
            "EVAL",
            "return {redis.pcall('GET', KEYS[1]) or 0, redis.pcall('SET', KEYS[1], 1), redis.pcall('PUBLISH', 'own', 1), "
            + "redis.acl_check_cmd('get', 'own'), redis.acl_check_cmd('get', 'other'), redis.acl_check_cmd('set', 'own', 1)}",
            "1", "own");
        const string denied = "-ERR ACL failure in script: No permissions to run the";
        const string expected = $"*6 :0 {denied} 'set' command {denied} 'publish' command :1 $-1 $-1";
        var keys = new TestKeys();
        Assert.Null(Authorize(Reader, "own", script, out var alone));
        Assert.Null(Authorize(Reader, "own", Transaction.Of([new WatchedKey(Bytes("own"), 0, false)], [script]), out var queued));
        Assert.Equal(expected, Resp.Shown(Resp.Of(keys.Run(alone, At(0)))));
        Assert.Equal($"*1 {expected}", Resp.Shown(Resp.Of(keys.Run(queued, At(0)))));
        Assert.False(keys["own"].Exists);
    }

    [Theory]
    [InlineData("KV.AS 3 * * EVAL return 0")]
    [InlineData("KV.AS 2 * * KV.AS 2 * * EVAL return 0")]
    [InlineData("KV.AS 1 * * SET k v")]
    [InlineData("KV.AS 1 * * SORT k STORE j")]
    public void Attached_rights_cannot_be_nested_or_pass_off_a_write_as_a_read(string line) =>
        Assert.False(CommandTable.TryParse(Read(line.Split(' ')), out _, out _));

    [Fact]
    public void Rights_are_attached_only_where_the_leader_needs_them_and_within_the_size_limit()
    {
        var script = Read("EVAL", "return", "0");
        Assert.Equal(script, CommandRights.Restrict(Rights.Of(Role.Write) with { Buckets = Own }, script));
        var many = new PatternSet(Enumerable.Range(0, Account.MaxPatterns).Select(i => $"{i}".PadRight(200, 'x')));
        Assert.Null(CommandRights.Restrict(Writer with { Keys = many }, Transaction.Of([], Enumerable.Repeat(script, 2000))));
    }

    private static CommandRefusal? Authorize(Rights rights, string routedBy, Invocation invocation, out Invocation sent)
    {
        var refusal = CommandRights.Authorize(
            rights, "a", new BucketKey(BucketName.Default, Key.Of(routedBy)), InvocationCodec.Encode(invocation), out var bytes);
        Assert.True(InvocationCodec.TryRead(bytes, out sent));
        return refusal;
    }
}
