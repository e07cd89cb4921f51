using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Listeners.Tests.Redis.Announcements;
using KvStore.Listeners.Tests.Redis.Commands;
using KvStore.Ports.Keys;
using StackExchange.Redis;
using Role = KvStore.Core.Accounts.Role;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Tests logins at the Redis port, what limited accounts see, and what happens when their rights change.</summary>
public sealed partial class RedisAccountsSpec(AccountsFixture node) : IClassFixture<AccountsFixture>
{
    private const string NoKey = "-NOPERM No permissions to access a key";
    private const string WrongPassword = "-WRONGPASS invalid username-password pair or user is disabled.";

    private static readonly Rights Writer = Rights.Of(Role.Write);

    [Fact]
    public void A_connection_changes_its_account_with_AUTH_and_HELLO_and_loses_it_with_RESET()
    {
        using var redis = new RawRedis(node.RedisPort);
        Assert.Equal("+OK", redis.Run("AUTH", AccountsFixture.PortPassword));
        Assert.Equal("$default", redis.Say("ACL WHOAMI"));
        Assert.StartsWith("%[", redis.Run("HELLO", "3", "AUTH", "reader", "password of reader"), StringComparison.Ordinal);
        Assert.Equal(WrongPassword, redis.Run("AUTH", "admin", "password of reader"));
        Assert.Contains(" user=reader ", redis.Say("CLIENT INFO"), StringComparison.Ordinal);
        Assert.Equal("-NOPERM User reader has no permissions to run the 'config|set' command", redis.Say("CONFIG SET a b"));
        Assert.Equal("-ERR unknown subcommand 'NEW'. Try CLIENT HELP.", redis.Say("CLIENT NEW"));
        Assert.Equal("+RESET", redis.Say("RESET"));
        Assert.Equal("-NOAUTH Authentication required.", redis.Say("PING"));
    }

    [Fact]
    public async Task A_client_library_connects_with_a_limited_account()
    {
        await node.Create("library", new Rights(Role.Write, Set("default"), Set("lib:*"), PatternSet.None));
        var options = new ConfigurationOptions
        {
            User = "library", Password = AccountsFixture.PasswordOf("library"),
            AsyncTimeout = 60_000, SyncTimeout = 60_000, ConnectTimeout = 60_000,
        };
        options.EndPoints.Add("127.0.0.1", node.RedisPort);
        await using var connection = await ConnectionMultiplexer.ConnectAsync(options);
        var database = connection.GetDatabase();
        Assert.Equal(1, (int)await database.ScriptEvaluateAsync("return redis.call('INCR', KEYS[1])", ["lib:count"]));
        var denied = await Assert.ThrowsAsync<RedisServerException>(() => database.StringGetAsync("secret"));
        Assert.Equal(NoKey[1..], denied.Message);
    }

    [Fact]
    public void Listings_and_counts_have_only_what_the_account_may_read()
    {
        using RawRedis admin = node.Redis("admin"), keys = node.Redis("key-reader"), buckets = node.Redis("bucket-writer");
        Assert.All([admin, keys], redis => redis.Say("SELECT 5"));
        admin.Run(["MSET", .. Enumerable.Range(0, 200).SelectMany(i => new[] { $"other{i}", "v" })]);
        Assert.Equal("_$", keys.Say("RANDOMKEY"));
        admin.Say("SET own1 v");
        Assert.Equal(("*[$own1]", ":1", "$own1"), (keys.Say("KEYS *"), keys.Say("DBSIZE"), keys.Say("RANDOMKEY")));
        var found = new List<string>();
        var cursor = "0";
        do
        {
            var page = ReplyTree.Of(keys.Ask("SCAN", cursor));
            found.AddRange(page.Items[1].Items.Select(key => key.Text));
            cursor = page.Items[0].Text;
        }
        while (cursor != "0");
        Assert.Equal(["own1"], found);
        Assert.Contains("db5:keys=201", admin.Keyspace(), StringComparison.Ordinal);
        Assert.All([keys, buckets], redis => Assert.DoesNotContain("db5", redis.Keyspace(), StringComparison.Ordinal));
    }

    [Fact]
    public void Subscriptions_and_connections_of_others_are_hidden()
    {
        using RawRedis subscriber = node.Redis("reader"), limited = node.Redis("channel-writer"), keys = node.Redis("key-reader");
        var id = subscriber.Say("CLIENT ID")[1..];
        Assert.All(["own-news", "news", "__keyspace@0__:secret"], channel => subscriber.Say($"SUBSCRIBE {channel}"));
        Assert.Equal("*[$own-news]", limited.Say("PUBSUB CHANNELS"));
        Assert.Equal("*[$own-news :1 $news :0]", limited.Say("PUBSUB NUMSUB own-news news"));
        Assert.Equal("*0", keys.Say("PUBSUB CHANNELS __key*secret"));
        Assert.Equal("$", limited.Say($"CLIENT LIST ID {id}"));
        Assert.Contains(" user=channel-writer ", limited.Say("CLIENT LIST"), StringComparison.Ordinal);
        Assert.Equal("-ERR The client ID you want redirect to does not exist", limited.Say($"CLIENT TRACKING ON REDIRECT {id}"));
        using var admin = node.Redis("admin");
        Assert.Contains(" user=reader ", admin.Say($"CLIENT LIST ID {id}"), StringComparison.Ordinal);
        Assert.Equal("-ERR No such user 'nobody'", admin.Say("CLIENT KILL USER nobody"));
        Assert.Equal(":0", admin.Say($"CLIENT KILL ID {id} USER writer"));
        Assert.Equal(":1", admin.Say($"CLIENT KILL ID {id} USER reader"));
    }

    [Fact]
    public async Task Notifications_and_invalidations_name_only_keys_that_the_account_may_read()
    {
        await node.Create("watcher", new Rights(Role.Read, Set("default", "own"), Set("own*"), PatternSet.All));
        using RawRedis admin = node.Redis("admin"), events = node.Redis("watcher"), cache = node.Redis("watcher");
        admin.Say("CONFIG SET notify-keyspace-events KE$");
        events.Say("PSUBSCRIBE __key*");
        cache.Say("HELLO 3");
        cache.Say("CLIENT TRACKING ON BCAST");
        Assert.All(
            "SET hidden v;SELECT 1;SET own-db v;KV.USE other;SET own-other v;KV.USE own;SET own-a v;KV.USE default;SET own-b v"
                .Split(';'),
            line => Assert.Equal("+OK", admin.Say(line)));
        Assert.Equal(
            ["__keyevent@0__:set own-b", "__keyevent@own__:set own-a", "__keyspace@0__:own-b set", "__keyspace@own__:own-a set"],
            Enumerable.Range(0, 4).Select(_ => ReplyTree.Of(events.Receive(RedisLines.Patience)).Items)
                .Select(message => $"{message[2].Text} {message[3].Text}").Order(StringComparer.Ordinal));
        Assert.Equal([">[$invalidate *[$own-a]]", ">[$invalidate *[$own-b]]"], cache.Exchange("PING").Pushes);
        admin.Run("CONFIG", "SET", "notify-keyspace-events", "");
    }

    [Theory]
    [InlineData("default")]
    [InlineData("strong")]
    public async Task Scripts_functions_and_SORT_cannot_reach_other_keys(string bucket)
    {
        var strong = new BucketChange.Create(BucketName.Create(bucket), BucketPolicy.Strong, Quorum.OfMajorities(1, false));
        if (bucket == "strong") Assert.Null(await new BucketChanges(node.Node.RingOwner).Make(strong, default));
        using RawRedis admin = node.Redis("admin"), writer = node.Redis("key-writer"), reader = node.Redis("key-reader");
        Assert.All([admin, writer, reader], redis => redis.Say($"KV.USE {bucket}"));
        admin.Say("MSET other{s}a secret own{s}a mine");
        admin.Say("RPUSH own{s}list a");
        admin.Run("FUNCTION", "LOAD", "REPLACE",
            "#!lua name=any\nredis.register_function('any', function(_, words) return redis.pcall(unpack(words)) end)");
        const string inScript = "-ERR ACL failure in script: No permissions to";
        Assert.Equal($"{inScript} access a key", writer.Say("FCALL any 1 own{s}a GET other{s}a"));
        Assert.Equal($"{inScript} run the 'del' command", reader.Say("FCALL any 1 own{s}a DEL own{s}a"));
        Assert.Equal("$mine", reader.Say("FCALL any 0 GET own{s}a"));
        Assert.Equal("*[$mine]", reader.Say("SORT_RO own{s}list BY nosort GET own{s}*"));
        Assert.All(["BY", "GET"], option =>
        {
            var denied = $"-ERR {option} option of SORT denied due to insufficient ACL permissions.";
            Assert.Equal(denied, writer.Say($"SORT own{{s}}list ALPHA {option} other{{s}}* STORE own{{s}}copy"));
            Assert.Equal(denied, reader.Say($"FCALL any 0 SORT_RO own{{s}}list ALPHA {option} other{{s}}*"));
        });
        Assert.Equal(":0", admin.Say("EXISTS own{s}copy"));
    }

    [Fact]
    public void A_script_in_a_transaction_across_partitions_keeps_its_rights()
    {
        using var writer = node.Redis("key-writer");
        const string script = "return redis.pcall('SET', ARGV[1], 1)";
        writer.Say("MULTI");
        foreach (var tag in "abcd")
            writer.Run("EVAL", script, "1", $"own{{{tag}}}", tag == 'c' ? "other{c}" : $"own{{{tag}}}x");
        Assert.Equal("*[+OK +OK -ERR ACL failure in script: No permissions to access a key +OK]", writer.Say("EXEC"));
        using var admin = node.Redis("admin");
        Assert.Equal("*[$1 _$]", admin.Say("MGET own{d}x other{c}"));
    }

    [Fact]
    public async Task EXEC_checks_its_commands_and_watched_keys_again()
    {
        await node.Create("queuer", Writer);
        using RawRedis queuer = node.Redis("queuer"), watcher = node.Redis("queuer");
        Assert.All(["MULTI", "SET q-kept 1", "SET q-lost 1"], line => queuer.Say(line));
        Assert.All(["WATCH q-lost", "MULTI", "SET q-kept 2"], line => watcher.Say(line));
        await Limit("queuer", Writer with { Keys = Set("q-kept") });
        Assert.Equal(
            "*[+OK -NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. "
            + "This command is no longer allowed for the following reason: no permission to touch the specified keys]",
            queuer.Say("EXEC"));
        Assert.Equal("_*", watcher.Say("EXEC"));
        Assert.Equal([NoKey, "+OK", "+QUEUED", "_*"], "WATCH q-lost;MULTI;SET q-kept 3;EXEC".Split(';').Select(watcher.Say));
        Assert.Equal("$1", watcher.Say("GET q-kept"));
    }

    [Fact]
    public async Task Only_connections_whose_standing_request_has_lost_its_right_are_closed()
    {
        await node.Create("shrinking", Rights.All);
        var connections = Enumerable.Range(0, 8).Select(_ => node.Redis("shrinking")).ToArray();
        using var admin = node.Redis("admin");
        connections[0].Say("SUBSCRIBE lost");
        connections[1].Say("PSUBSCRIBE *");
        connections[2].Block(admin, "BLPOP kept lost 0");
        connections[3].Say("CLIENT TRACKING ON");
        connections[4].Say("SUBSCRIBE kept");
        connections[5].Block(admin, "BLPOP kept 0");
        connections[7].Say("MONITOR");
        await Limit("shrinking", Writer with { Keys = Set("kept"), Channels = Set("kept") });
        Assert.All([.. connections[..4], connections[7]], redis => redis.AssertClosed());
        // A connection's subscriptions end after its socket has closed, and PUBLISH counts them until then.
        Assert.True(SpinWait.SpinUntil(() => admin.Say("PUBSUB NUMPAT") == ":0", RedisLines.Patience));
        Assert.Equal((":1", ":1"), (admin.Say("RPUSH kept a"), admin.Say("PUBLISH kept m")));
        Assert.Equal(("*[$message $kept $m]", "*[$kept $a]"), (connections[4].Next(), connections[5].Next()));
        Assert.Equal(NoKey, connections[6].Say("GET lost"));

        await node.Change(new AccountChange.Drop(["shrinking"]));
        Assert.All(connections[4..7], redis => redis.AssertClosed());
        Array.ForEach(connections, redis => redis.Dispose());
    }

    [Fact]
    public void A_monitor_that_logs_in_as_another_account_is_closed()
    {
        using var monitor = node.Redis("admin");
        monitor.Say("MONITOR");
        monitor.Send("AUTH", "reader", "password of reader");
        monitor.AssertClosed(maxReplies: 2);
    }

    private static PatternSet Set(params string[] patterns) => new(patterns);

    private Task Limit(string name, Rights rights) =>
        node.Change(new AccountChange.Alter(name, account => account with { Rights = rights }));
}
