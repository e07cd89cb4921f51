using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Transactions;
using static KvStore.Redis.Commands.Tests.TestKeys;

namespace KvStore.Redis.Commands.Tests.Copies;

/// <summary>Runs commands on copies of keys in memory, which the last byte of their names assigns to partitions.</summary>
public sealed class CopyEvaluationSpec
{
    private const string Call = "return redis.pcall(unpack(ARGV))";

    private readonly TestKeys _leaders = new();
    private CommandContext _at = new(Now: 1000, Random: 1, MaxValueBytes: 1 << 20);
    private KeyCopies _copies = null!;
    private CopyEvaluation _evaluation = null!;

    [Fact]
    public void Generated_commands_give_the_same_replies_and_state_as_in_one_partition() => Compare(firstSeed: 0, seeds: 4);

    [Fact]
    [Trait("Run", "Release")]
    public void More_generated_commands_give_the_same_replies_and_state_as_in_one_partition() => Compare(firstSeed: 4, seeds: 28);

    [Theory]
    [InlineData(ObjectType.List, "RPOPLPUSH long other", 2)]
    [InlineData(ObjectType.List, "LSET long 5000 x", 4)]
    [InlineData(ObjectType.Hash, "HINCRBY long 5000 1", 2)]
    [InlineData(ObjectType.SortedSet, "ZADD long 1e9 5000x", 2)]
    public void A_script_on_one_member_ships_a_few_pages(ObjectType type, string command, int rounds)
    {
        Fill("long", type, 10_000);
        var commit = Assert.IsType<CopyStep.Commit>(Evaluate(Read(["EVAL", Call, "0", .. command.Split(' ')])));
        Assert.InRange(_copies.FetchedBytes, 1, 16 * 1024);
        Assert.InRange(_copies.Rounds, 1, rounds);
        Assert.InRange(commit.Bytes, 1, 256);
    }

    [Theory]
    [InlineData("ZINTER 2 few long")]
    [InlineData("ZDIFF 2 few long")]
    public void Combining_a_small_set_with_a_large_one_ships_only_the_pages_of_its_members(string command)
    {
        Fill("long", ObjectType.SortedSet, 30_000);
        _leaders.Run(Read(["SADD", "few", .. Enumerable.Range(0, 50).Select(i => $"{i * 700}")]), _at);
        Assert.IsType<CopyStep.Commit>(Evaluate(Read(command.Split(' '))));
        Assert.Equal(2, _copies.Rounds);
        Assert.InRange(_copies.FetchedBytes, 1, 100 * 1024);
    }

    [Fact]
    [Trait("Run", "Release")]
    public void A_whole_collection_is_fetched_in_few_rounds()
    {
        Fill("long", ObjectType.Hash, 10_000);
        Assert.True(TryCommit(Evaluate(Read("RENAME", "long", "other"))));
        Assert.InRange(_copies.Rounds, 2, 10);
        Assert.Equal((false, 10_000L), (_leaders["long"].Exists, _leaders["other"].Members!.Count));
    }

    [Fact]
    public void Members_with_a_long_common_prefix_are_fetched_in_little_more_than_their_size()
    {
        var bytes = FillWithLongMembers("long", count: 1000);
        Assert.True(TryCommit(Evaluate(Read("RENAME", "long", "other"))));
        Assert.InRange(_copies.FetchedBytes, bytes, bytes * 3 / 2);
    }

    [Fact]
    public void A_collection_is_read_ahead_until_the_limit_is_reached()
    {
        var large = KeyValue.Value(new byte[1 << 20]);
        for (var i = 1; i <= 30; i++) _leaders[$"{i}"] = large;
        FillWithLongMembers("long", count: 1000);
        var script = "for i = 1, 30 do redis.call('STRLEN', i) end return #redis.call('SMEMBERS', 'long')";
        Assert.True(TryCommit(Evaluate(Read("EVAL", script, "0"))));
        Assert.InRange(_copies.Rounds, 2, 12);
    }

    [Theory]
    [InlineData("SET a 2", false)]
    [InlineData("SET b 2", false)]
    [InlineData("SET b 2; DEL b", false)]
    [InlineData("SET c 2", true)]
    public void A_result_is_stored_only_if_the_keys_that_were_used_are_unchanged(string meanwhile, bool commits)
    {
        var step = Evaluate(Read("EVAL", "return redis.call('SET', 'a', redis.call('EXISTS', 'b'))", "1", "c"));
        foreach (var command in meanwhile.Split("; ")) _leaders.Run(Read(command.Split(' ')), _at);
        Assert.Equal(commits, TryCommit(step));
    }

    [Fact]
    public void A_key_does_not_expire_by_the_clock_of_another_leader()
    {
        _leaders["b"] = KeyValue.Value(Bytes("lock"), expiresAt: 1005);
        Begin([Read("EXISTS", "a", "b")]);
        Assert.True(_copies.TryAdd(
            [.. _copies.Fetches().Select((part, i) => (Reply.List)_leaders.Run(part.Commands, At(1010 - (10 * i))))]));
        Assert.False(TryCommit(_evaluation.Advance(_at)));
    }

    [Fact]
    public void Pages_of_a_later_version_are_refused()
    {
        Fill("long", ObjectType.Hash, 1000);
        Begin([Read("HGET", "long", "500")]);
        Assert.True(Fetch());
        Assert.IsType<CopyStep.Fetch>(_evaluation.Advance(_at));
        _leaders.Run(Read("HSET", "long", "500", "new"), _at);
        Assert.False(Fetch());
    }

    [Fact]
    public void An_increment_reaches_its_leader_as_an_increment()
    {
        _leaders["a"] = KeyValue.Value(Bytes("5"));
        Assert.True(TryCommit(Evaluate(Read("DECRBY", "a", "7"), Read("EXPIRE", "a", "9"))));
        Assert.Equal((new ValueHistory(IsReplaced: false, -7), 10_000L), (_leaders["a"].History, _leaders["a"].ExpiresAt));
    }

    [Theory]
    [InlineData("for i = 1, 33 do redis.call('STRLEN', i) end", "too much data")]
    [InlineData("for i = 1, 16 do redis.call('COPY', 1, -i) end", "too much data")]
    [InlineData("for i = 1, 50001 do redis.call('EXISTS', -i, 'a' .. i) end", "too many keys")]
    [InlineData("local s = ('x'):rep(2000) for i = 1, 5000 do redis.call('GET', s .. i) end", "too many keys")]
    public void A_command_beyond_a_limit_is_refused(string script, string error)
    {
        var large = KeyValue.Value(new byte[1 << 20]);
        for (var i = 1; i <= 33; i++) _leaders[$"{i}"] = large;
        var refusal = Assert.IsType<CopyStep.Refuse>(Evaluate(Read("EVAL", script, "0")));
        Assert.Contains(error, refusal.Error.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Many_keys_are_fetched_in_pieces_and_committed_together()
    {
        _leaders["k4999"] = KeyValue.Value(Bytes("1"));
        var commit = Evaluate(Read("EVAL", "for i = 1, 5000 do redis.call('DEL', 'k' .. i) end", "0"));
        Assert.Equal(1, _copies.Rounds);
        Assert.True(TryCommit(commit));
        Assert.False(_leaders["k4999"].Exists);
    }

    [Fact]
    public void A_key_without_the_right_is_not_even_fetched()
    {
        var rights = new Rights(Role.Write, PatternSet.All, new PatternSet(["own*"]), PatternSet.All);
        _leaders.Run(Read("RPUSH", "own", "1"), _at);
        Evaluate(
            RestrictedCommand.Of(rights, Read("EVAL", Call, "1", "own", "GET", "secret")),
            RestrictedCommand.Of(rights, Read("SORT", "own", "GET", "secret*")));
        Assert.Equal(2, _evaluation.Results.Count(result => Resp.Of(result.Reply).Contains("ACL", StringComparison.Ordinal)));
        Assert.Single(_copies.Names);
        var patch = PatchKey.Of(Bytes("own"), KeyValue.Nothing, KeyValue.Nothing);
        Assert.Equal(Denial.Role, CommandRights.Check(rights, BucketName.Default, Parse(patch)!, patch));
    }

    [Fact]
    public void Damaged_fetches_and_patches_throw_nothing()
    {
        var random = new Random(1);
        Fill("k", ObjectType.SortedSet, 200);
        for (var i = 0; i < 1000; i++)
        {
            var bytes = random.GetItems<byte>([0, 0, 1, 1, 2, 3, 4, 5, 12, 200], random.Next(12));
            Assert.NotNull(new TestKeys(_leaders).Run(new(i % 2 == 0 ? "KV.FETCH" : "KV.PATCH", [Bytes("k"), bytes]), _at));
        }
    }

    private void Compare(int firstSeed, int seeds)
    {
        for (var seed = firstSeed; seed < firstSeed + seeds; seed++)
        {
            var random = new Random(seed);
            var isLarge = seed % 2 == 1;
            var isStream = seed % 4 == 3;
            var types = new GeneratedTypeCommands(random, $"{seed}");
            var streams = new GeneratedStreamCommands(random, $"{seed}", isLarge);
            foreach (var command in isStream ? streams.Fill() : types.Fill(isLarge)) _leaders.Run(Read(command), _at);
            var together = new TestKeys(_leaders);
            for (var round = 0; round < 40; round++)
            {
                _at = _at with { Now = _at.Now + 1, Random = (ulong)random.NextInt64() };
                var lines = Enumerable.Range(0, random.Next(1, 6)).Select(_ => isStream ? streams.Next() : types.Next())
                    .Where(line => line.Length > 0 && Parse(Read(line)) is not null).ToList();
                var commands = lines.ConvertAll(line => InAnyForm(line, random));
                var shown = $"seed {seed}: {string.Join("; ", lines.Select(line => string.Join(' ', line)))}";
                Assert.True(TryCommit(Evaluate([.. commands])), shown);
                foreach (var (index, result) in _evaluation.Results.Index())
                {
                    var at = _at with { Random = new SplitMix64(_at.Random + (ulong)index).Next() };
                    var expected = Resp.Of(together.Run(commands[index], at));
                    var found = Resp.Of(result.Reply);
                    Assert.True(expected == found, $"{shown}\ncommand {index}: {Resp.Shown(expected)} != {Resp.Shown(found)}");
                }
                foreach (var key in isStream ? streams.Keys : types.Keys)
                    Assert.True(ContentOf(together[key]) == ContentOf(_leaders[key]), $"{shown}\n{key} differs");
            }
        }
    }

    private static Invocation InAnyForm(string[] line, Random random)
    {
        var command = Read(line);
        var keys = Parse(command)!.KeysIn(command).ToList();
        return random.Next(3) switch
        {
            0 => new Invocation("EVAL", [Bytes(Call), Bytes($"{keys.Count}"), .. keys, .. line.Select(Bytes)]),
            1 => Transaction.Of([], [command, command]),
            _ => command,
        };
    }

    private string ContentOf(KeyValue value) => !value.Exists || value.IsPast(_at.Now) ? "" : $"{value.Type} {value.ExpiresAt} "
        + Convert.ToBase64String(value.Members is { } members ? MembersCodec.Encode(members) : value.Bytes.ToArray());

    private static ParsedCommand? Parse(Invocation invocation) =>
        CommandTable.TryParse(invocation, out var one, out _) ? one : null;

    private void Fill(string key, ObjectType type, int count)
    {
        var name = type switch { ObjectType.List => "RPUSH", ObjectType.Hash => "HSET", _ => "ZADD" };
        var words = Enumerable.Range(0, count).SelectMany(i => Enumerable.Repeat($"{i}", type == ObjectType.List ? 1 : 2));
        _leaders.Run(Read([name, key, .. words]), _at);
    }

    /// <summary>Adds members in order, which leaves pages half full. Returns their total size.</summary>
    private long FillWithLongMembers(string key, int count)
    {
        var members = Enumerable.Range(0, count).Select(i => $"{new string('p', 330)}{i:D7}").ToList();
        foreach (var member in members) _leaders.Run(Read("SADD", key, member), _at);
        return members.Sum(member => member.Length);
    }

    private void Begin(Invocation[] commands)
    {
        _copies = new KeyCopies(key => new PartitionId(key.Span[^1] % 8));
        _evaluation = new CopyEvaluation([.. commands.Select(command => (Parse(command)!, command))], _copies, _ => false);
        foreach (var key in commands.SelectMany(command => Parse(command)!.KeysIn(command))) _copies.Use(key);
    }

    private CopyStep Evaluate(params Invocation[] commands)
    {
        Begin(commands);
        while (true)
        {
            Assert.True(!_copies.IsIncomplete || Fetch());
            var step = _evaluation.Advance(_at);
            if (step is not CopyStep.Fetch) return step;
        }
    }

    private bool Fetch() => _copies.TryAdd(_copies.Fetches().ConvertAll(part => (Reply.List)_leaders.Run(part.Commands, _at)));

    private bool TryCommit(CopyStep step)
    {
        var commit = Assert.IsType<CopyStep.Commit>(step);
        return commit.Checks.Concat(commit.Writes)
            .All(part => _leaders.Run(part.Commands, _at) is Reply.List replies && replies.Items.All(Reply.Ok.Equals));
    }
}
