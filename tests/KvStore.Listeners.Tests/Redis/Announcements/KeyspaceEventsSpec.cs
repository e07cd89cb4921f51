using KvStore.Listeners.Tests.Redis.Commands;

namespace KvStore.Listeners.Tests.Redis.Announcements;

/// <summary>Compares the keyspace events of a node with those of a real redis-server.</summary>
public sealed class KeyspaceEventsSpec(RespNode node) : IClassFixture<RespNode>
{
    private static readonly int Seeds = TestLength.Of(6, 200);

    private static readonly string[] Script =
    [
        "SET {s}a 1", "SET {s}a 1 EX 1000", "SETEX {s}b 1000 1", "SET {s}a 2 KEEPTTL", "SET {s}a 2 NX", "MSET {s}a 1 {s}c 2",
        "MSET apart 1 elsewhere 2", "GETEX {s}a EX 1000", "GETEX {s}a PERSIST", "EXPIRE {s}a 1000", "PERSIST {s}a",
        "EXPIRE {s}a -1", "DEL {s}a {s}b {s}c", "MSETNX {s}a 1 {s}b 1", "UNLINK {s}a", "DECR {s}b", "RPUSH {s}l 1 2 3 4 5",
        "BLPOP {s}none {s}l 0", "BRPOP {s}l 0", "BLMPOP 0 1 {s}l RIGHT", "BLMOVE {s}l {s}m LEFT RIGHT 0",
        "BRPOPLPUSH {s}l {s}m 0", "ZADD {s}z 1 a 2 b 3 c", "BZPOPMIN {s}z 0", "BZPOPMAX {s}z 0", "BZMPOP 0 1 {s}z MAX COUNT 2",
        "SADD {s}s a", "SPOP {s}s", "XGROUP CREATE {s}x g $ MKSTREAM", "XADD {s}x 1 f v", "XADD {s}x MAXLEN 5 2 f v",
        "XADD {s}x MAXLEN 2 3 f v", "XREADGROUP GROUP g c STREAMS {s}x >", "XREADGROUP GROUP g c STREAMS {s}x 0",
        "XCLAIM {s}x g d 0 2", "XAUTOCLAIM {s}x g e 0 0", "XACK {s}x g 2", "XGROUP CREATECONSUMER {s}x g f",
        "XGROUP DELCONSUMER {s}x g f", "XGROUP SETID {s}x g 0", "XSETID {s}x 9", "XDEL {s}x 2", "XTRIM {s}x MAXLEN 0",
        "XGROUP DESTROY {s}x g", "DEL {s}x", "MULTI", "INCR {s}n", "LPUSH {s}q a", "LPOP {s}q", "EXEC",
        "EVAL redis.call('INCR',KEYS[1]);redis.call('DEL',KEYS[1]) 1 {s}n", "MOVE {s}m 5", "COPY {s}b {s}m DB 5 REPLACE",
        "SELECT 5", "DEL {s}m", "SELECT 0", "XADD {s}x 1 f v", "XDELEX {s}x IDS 1 1", "XADD {s}x IDMP p i * f v",
        "XADD {s}x IDMP p i * f v", "HSETEX {s}h EX 1000 FIELDS 1 a b", "HSETEX {s}h EX 0 FIELDS 1 a b",
    ];

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default", "KEA", 0)]
    [InlineData(RespNode.Strong, "KEAnoc", 1000)]
    [InlineData(RespNode.Together, "Eg$no", 2000)]
    public async Task Commands_have_the_events_that_they_have_in_redis_server(string bucket, string classes, int firstSeed)
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        using RawRedis theirEvents = Subscribe(server.Port, classes), ourEvents = Subscribe(node.Port.Port, classes);
        ours.Ask("KV.USE", bucket);
        var generated = Enumerable.Range(firstSeed, Seeds).SelectMany(seed =>
            new GeneratedTypeCommands(new Random(seed), $"{seed}") is var commands
                ? commands.Fill(isLarge: seed % 5 == 0).Concat(Enumerable.Range(0, 150).Select(_ => commands.Next()))
                : []);
        var prepared = generated.SelectMany(command => GeneratedTypeCommands.Before(command).Append(command));
        var differences = new List<string>();
        foreach (var command in Script.Select(line => line.Split(' ')).Concat(prepared))
        {
            var expected = Events(theirs, theirEvents, command);
            var found = Events(ours, ourEvents, command);
            if (bucket != "default") found = found.Replace($"@{bucket}__", "@0__", StringComparison.Ordinal);
            // Each database publishes its own events.
            if (command[0] == "MOVE")
            {
                expected = Sorted(expected);
                found = Sorted(found);
            }
            // Redis has an event for an LTRIM that removes nothing, and none for a BITFIELD that only pads its string.
            var isKnown = (command[0] == "LTRIM" && found == "")
                || (command[0] == "BITFIELD" && expected == string.Join(' ', found.Split(' ').Where(one => !IsSetBit(one))));
            if (expected != found && !isKnown)
                differences.Add($"{string.Join(' ', command.Take(12))}\n  redis-server: {expected}\n  here:         {found}");
        }
        Assert.Contains("__:set=last", Events(ours, ourEvents, ["SET", "last", "1"]), StringComparison.Ordinal);
        Assert.True(differences.Count == 0, string.Join('\n', differences.Take(20)));

        static string Sorted(string events) => string.Join(' ', events.Split(' ').Order(StringComparer.Ordinal));

        static bool IsSetBit(string announced) => announced.Contains("setbit", StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task The_setting_is_shown_as_by_redis_server_and_key_misses_are_refused()
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        foreach (var classes in new[] { "KEA", "AKEn", "nEg$", "xE", "Kdt", "ehlsz", "Econ", "" })
            Assert.Equal(Shown(theirs, classes), Shown(ours, classes));
        Assert.StartsWith("-ERR CONFIG SET failed", Shown(ours, "KQ"), StringComparison.Ordinal);
        Assert.Contains("not offered", Shown(ours, "Km"), StringComparison.Ordinal);

        static string Shown(RawRedis redis, string classes) =>
            redis.Ask("CONFIG", "SET", "notify-keyspace-events", classes) + redis.Ask("CONFIG", "GET", "notify-keyspace-events");
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public void A_transaction_across_partitions_has_events_only_if_it_commits(string bucket)
    {
        using RawRedis client = new(node.Port.Port), subscriber = Subscribe(node.Port.Port, "E$");
        string[] keys = ["part-1", "part-2", "part-3", "part-4"];
        client.Ask("KV.USE", bucket);
        client.Ask("WATCH", "watched");
        Events(client, subscriber, ["SET", "watched", "1"]);

        Assert.Empty(Execute());
        Assert.Equal(keys, Execute().Split(' ').Select(one => one.Split('=')[1]).Order(StringComparer.Ordinal));

        string Execute()
        {
            client.Ask("MULTI");
            foreach (var key in keys) client.Ask("SET", key, "1");
            return Events(client, subscriber, ["EXEC"]);
        }
    }

    private static RawRedis Subscribe(int port, string classes)
    {
        var subscriber = new RawRedis(port);
        Assert.Equal("+OK\r\n", subscriber.Ask("CONFIG", "SET", "notify-keyspace-events", classes));
        subscriber.Say("PSUBSCRIBE __key*");
        return subscriber;
    }

    /// <summary>On one node, the events of a command precede its reply, and so the subscriber's next PING.</summary>
    private static string Events(RawRedis client, RawRedis subscriber, string[] command)
    {
        client.Ask(command);
        var events = new List<string>();
        for (var next = ReplyTree.Of(subscriber.Ask("PING")); next.Items.Length == 4; next = ReplyTree.Of(subscriber.Receive()))
            events.Add($"{next.Items[2].Text}={next.Items[3].Text}");
        // The keys of a command that spans partitions change in any order.
        if (command.Contains("apart")) events.Sort(StringComparer.Ordinal);
        return string.Join(" ", events);
    }
}
