using System.Globalization;
using System.Text.RegularExpressions;
using KvStore.Listeners.Tests.Redis.Announcements;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Replies that clients parse have the fields of a real redis-server, with values of the same types.</summary>
[Trait("Run", "Release")]
public sealed partial class ReplyFieldsSpec(RespNode node) : IClassFixture<RespNode>, IAsyncLifetime, IDisposable
{
    private readonly RawRedis _ours = new(node.Port.Port);
    private RedisServer _server = null!;
    private RawRedis _theirs = null!;

    public async Task InitializeAsync()
    {
        _server = await RedisServer.Start();
        _theirs = new RawRedis(_server.Port);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose()
    {
        _ours.Dispose();
        _theirs.Dispose();
        _server.Dispose();
    }

    [Theory]
    [InlineData("INFO")]
    [InlineData("INFO default")]
    [InlineData("INFO everything")]
    [InlineData("INFO commandstats cpu")]
    public void INFO_has_every_section_and_field(string command)
    {
        foreach (var setup in new[] { "PING", "SET k v", "INCR k", "CLIENT ID" }) Both(setup);
        // Counts the keys with the longer timeout, so that the count is ready for the next command.
        Ask(_ours, "INFO keyspace");
        var (theirs, ours) = Both(command);
        Assert.Equal(Sections(theirs), Sections(ours));
        var fields = InfoFields(ours.Text);
        Assert.All(InfoFields(theirs.Text).Where(field => !OmittedInfoField().IsMatch(field.Key)), field =>
        {
            Assert.Contains(field.Key, fields.Keys);
            // An identifier in hexadecimal may look like a number.
            if (field.Key is not ("redis_build_id" or "redis_git_sha1"))
                Assert.Equal(TypeOf(field.Value), TypeOf(fields[field.Key]));
        });

        // Keyspace depends on a timeout; KeySpaceSpec covers it. The last three are sections of Redis 8.
        static string[] Sections(ReplyTree info) =>
        [
            .. info.Text.Split("\r\n").Where(line => line.StartsWith('#'))
                .Except(["# KvStore", "# Keyspace", "# Threads", "# Hotkeys", "# Keysizes"]),
        ];
    }

    [Fact]
    public void INFO_counts_commands_errors_bytes_and_scripts()
    {
        var before = InfoFields(Ask(_ours, "INFO stats").Text);
        Ask(_ours, $"SET long {new string('x', 50_000)}");
        string[] commands = ["GET long", "HLEN none", "HLEN long", "HLEN", "SCRIPT FLUSH"];
        foreach (var command in commands) Ask(_ours, command);
        _ours.Ask("EVAL", "return {err='OWN code'}", "0");
        _ours.Ask("FUNCTION", "LOAD", "REPLACE", "#!lua name=one\nredis.register_function('f', function() end)");
        var after = InfoFields(Ask(_ours, "INFO all").Text);

        Assert.Matches("^calls=2,.*,rejected_calls=1,failed_calls=1$", after["cmdstat_hlen"]);
        Assert.Equal(("count=1", "1"), (after["errorstat_OWN"], after["number_of_cached_scripts"]));
        Assert.Equal(3, Increase("total_error_replies"));
        Assert.InRange(Increase("total_net_input_bytes"), 50_000, 51_000);
        Assert.InRange(Increase("total_net_output_bytes"), 50_000, 55_000);
        Assert.Equal($"{node.Port.Port}", after["tcp_port"]);

        long Increase(string name) =>
            long.Parse(after[name], CultureInfo.InvariantCulture) - long.Parse(before[name], CultureInfo.InvariantCulture);
    }

    [Theory]
    [InlineData("CLIENT INFO")]
    [InlineData("CLIENT LIST TYPE normal", "bucket")]
    public void A_client_has_the_fields_of_Redis_in_its_order(string command, params string[] additional)
    {
        var (theirs, ours) = Both(command);
        var expected = ClientFields(theirs);
        var actual = ClientFields(ours);
        // Redis 8 has added the fields after lib-ver, and two in between.
        string[] names = [.. expected.Keys.TakeWhile(name => name != "io-thread").Except(["omem-shared", "omem-unshared"])];
        Assert.Equal([.. names, .. additional], actual.Keys);
        Assert.All(names, name => Assert.Equal(TypeOf(expected[name]), TypeOf(actual[name])));
        Assert.All("flags db multi cmd user redir resp".Split(' '), name => Assert.Equal(expected[name], actual[name]));
        Assert.Equal($"{node.Port}", actual["laddr"]);
        Assert.NotEqual("-1", actual["fd"]);
    }

    [Fact]
    public void CLIENT_LIST_shows_the_transaction_of_another_connection()
    {
        using var other = new RawRedis(node.Port.Port);
        var id = Ask(other, "CLIENT ID").Text;
        foreach (var command in new[] { "MULTI", "SET a 1", "GET a" }) Ask(other, command);
        var fields = ClientFields(Ask(_ours, $"CLIENT LIST ID 999999 {id}"));
        Assert.Equal((id, "x", "2", "get"), (fields["id"], fields["flags"], fields["multi"], fields["cmd"]));
        Assert.NotEqual("0", fields["multi-mem"]);
    }

    [Theory]
    [InlineData("CLIENT LIST TYPE pubsub; CLIENT LIST TYPE replica; CLIENT LIST TYPE x; CLIENT LIST TYPE normal x")]
    [InlineData("CLIENT LIST ID 999999; CLIENT LIST ID x; CLIENT LIST ID; CLIENT LIST x")]
    [InlineData("COMMAND LIST FILTERBY PATTERN HGETA*; COMMAND LIST FILTERBY MODULE x; COMMAND LIST FILTERBY ACLCAT x")]
    [InlineData("COMMAND LIST FILTERBY x y; COMMAND LIST x; COMMAND INFO get client|none; ROLE; INFO none")]
    public void Filters_and_fixed_replies_are_identical(string commands) => Assert.All(
        commands.Split("; ").Select(Both), replies => Assert.Equal($"{replies.Theirs}", $"{replies.Ours}"));

    [Theory]
    [InlineData("2")]
    [InlineData("3")]
    public void HELLO_and_FUNCTION_have_the_same_structure(string protocol)
    {
        var (theirs, ours) = Both($"HELLO {protocol}");
        // The last item lists the modules, and Redis 8 has one built in.
        Assert.Equal(theirs.Items[..^1].Select(WithoutNumbers), ours.Items[..^1].Select(WithoutNumbers));
        Assert.Equal((theirs.Type, "*0"), (ours.Type, $"{ours.Items[^1]}"));
        foreach (var redis in new[] { _theirs, _ours })
            redis.Ask("FUNCTION", "LOAD", "REPLACE", "#!lua name=one\nredis.register_function('f', function() end)");
        string[] commands = ["FUNCTION LIST WITHCODE", "FUNCTION STATS", "COMMAND INFO get"];
        Assert.All(commands.Select(Both), replies => Assert.Equal($"{replies.Theirs}", $"{replies.Ours}"));
        // INFO repeats its previous number if reading the libraries takes 250 ms.
        Assert.True(SpinWait.SpinUntil(
            () => InfoFields(Ask(_ours, "INFO memory").Text)["number_of_functions"] == "1", RedisLines.Patience));

        static string WithoutNumbers(ReplyTree reply) => Digits().Replace($"{reply}", "0");
    }

    [Fact]
    public void COMMAND_has_the_arities_tips_and_key_specifications_of_Redis()
    {
        var (theirs, ours) = Both("COMMAND");
        var expected = WithSubcommands(theirs).ToDictionary(entry => entry[0].Text);
        var refused = Ask(_ours, "COMMAND DOCS").Items.Chunk(2)
            .Where(docs => docs[1].Items[1].Text.StartsWith("Not ", StringComparison.Ordinal));
        var skipped = refused.Select(docs => docs[0].Text).ToHashSet();
        var shared = WithSubcommands(ours)
            .Where(entry => expected.ContainsKey(entry[0].Text) && !skipped.Contains(entry[0].Text));
        Assert.All(shared, entry =>
        {
            var redis = expected[entry[0].Text];
            // Libraries and accounts are stored once for the cluster, so a second node might reject the same change.
            var isShared = entry[0].Text is "function|load" or "function|restore" or "acl|setuser" or "acl|deluser";
            var tips = isShared ? "*0" : $"{redis[7]}";
            Assert.Equal($"{redis[0]} {redis[1]} {tips}", $"{entry[0]} {entry[1]} {entry[7]}");
            if (redis[8].Items.Length > 0) Assert.NotEmpty(entry[8].Items);
            Assert.NotEmpty(entry[6].Items);
        });

        static IEnumerable<ReplyTree[]> WithSubcommands(ReplyTree all) =>
            all.Items.SelectMany(entry => entry.Items[9].Items.Prepend(entry)).Select(entry => entry.Items);
    }

    [Fact]
    public void A_full_bucket_refuses_only_commands_that_Redis_refuses()
    {
        var (theirs, ours) = Both("COMMAND");
        var known = DeniesByName(theirs);
        // Subscriptions and functions take no space in a bucket.
        string[] elsewhere = ["subscribe", "psubscribe", "ssubscribe", "function|load", "function|restore"];
        Assert.Empty(
            from command in DeniesByName(ours)
            where known.TryGetValue(command.Key, out var isDenied) && isDenied != command.Value
            where !elsewhere.Contains(command.Key)
            select command.Key);

        static Dictionary<string, bool> DeniesByName(ReplyTree all) =>
            all.Items.SelectMany(entry => entry.Items[9].Items.Prepend(entry))
                .ToDictionary(entry => entry.Items[0].Text, entry => entry.Items[2].Items.Any(flag => flag.Text == "denyoom"));
    }

    private static ReplyTree Ask(RawRedis redis, string command) => ReplyTree.Of(redis.Ask(command.Split(' ')));

    private (ReplyTree Theirs, ReplyTree Ours) Both(string command) => (Ask(_theirs, command), Ask(_ours, command));

    private static Dictionary<string, string> InfoFields(string text) => text.Split("\r\n")
        .Select(line => line.Split(':', 2)).Where(parts => parts.Length == 2).ToDictionary(parts => parts[0], parts => parts[1]);

    /// <summary>The fields of the newest connection.</summary>
    private static OrderedDictionary<string, string> ClientFields(ReplyTree reply) => new(
        reply.Text.TrimEnd('\n').Split('\n')[^1].Split(' ')
            .Select(field => field.Split('=')).Select(p => KeyValuePair.Create(p[0], p[1])));

    private static string TypeOf(string value) =>
        value.Contains('=')
            ? string.Join(',', value.Split(',').Select(part => part.Split('=')).Select(p => $"{p[0]}={TypeOf(p[1])}"))
        : Number().Match(value) is not { Success: true } number ? "text"
        : number.Groups["unit"].Success ? "size"
        : $"{(number.Groups["fraction"].Success ? "fraction" : "integer")}{number.Groups["percent"]}";

    /// <summary>The key counts, and the fields that Redis has added since 7.0 for internals that KvStore lacks.</summary>
    [GeneratedRegex(
        "^(db0|listener0|module$|active_clients|total_blocking_keys|used_memory_peak_time"
        + "|allocator_muzzy|mem_(replica_full_sync|clients_normal_|cluster_slot_migration|overhead_db_hashtable)|io_thread_"
        + "|rdb_saves_consecutive|expired_subkeys|expired_keys_active|evicted_scripts|io_threaded_total|total_client_processing"
        + "|client_query_buffer_limit|(instantaneous_)?eventloop_|avg_pipeline|slowlog_commands|acl_access_denied)")]
    private static partial Regex OmittedInfoField();

    [GeneratedRegex(@"^-?\d+(?<fraction>\.\d+)?((?<unit>[BKMGT])|(?<percent>%))?$")]
    private static partial Regex Number();

    [GeneratedRegex(@"\d+")]
    private static partial Regex Digits();
}
