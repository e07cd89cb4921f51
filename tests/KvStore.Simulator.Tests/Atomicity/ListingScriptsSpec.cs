using System.Globalization;
using KvStore.Core.Calls;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Atomicity;

/// <summary>Scripts that call KEYS or SCAN are isolated from each other and from other writes.</summary>
public sealed class ListingScriptsSpec
{
    private const string Keys = "local all = redis.call('KEYS', ARGV[1]) ";

    private const string Scan = "local all, cursor = {}, '0' repeat "
        + "local page = redis.call('SCAN', cursor, 'MATCH', ARGV[1]) cursor = page[1] "
        + "for _, key in ipairs(page[2]) do all[#all + 1] = key end until cursor == '0' ";

    private const string SetIfNone = "if #all > 0 then return 0 end redis.call('SET', ARGV[2], 1) return 1";

    private const string Clear = "for _, key in ipairs(all) do redis.call('DEL', key) end return #all";

    /// <summary>The number of moments during a script at which a competitor is tried.</summary>
    private const int Moments = 8;

    [Theory]
    [InlineData(RedisCluster.Default, Keys + SetIfNone)]
    [InlineData(RedisCluster.Strong, Keys + SetIfNone)]
    [InlineData(RedisCluster.Default, Scan + SetIfNone)]
    [InlineData(RedisCluster.Strong, Keys + "ARGV[2] = ARGV[2] .. redis.call('TIME')[2] " + SetIfNone)]
    public void Exactly_one_script_takes_a_free_slot(string bucket, string script) => Run(async (_, cluster) =>
    {
        var clients = await Task.WhenAll(Enumerable.Range(0, 6).Select(client => cluster.Connect(client % 3, bucket)));

        var replies = await Task.WhenAll(clients.Select((client, i) => client.Ask(Eval(script, $"slot:* slot:{i}:"))));

        Assert.Equal([":0", ":0", ":0", ":0", ":0", ":1"], Sorted(replies));
        Assert.Single((await cluster.Ask(bucket, "KEYS slot:*")).Texts);
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Only_one_script_deletes_its_key_if_another_must_remain(string bucket) => Run(async (_, cluster) =>
    {
        const string script = Keys + "if #all < 2 then return 0 end return redis.call('DEL', ARGV[2])";
        await cluster.Ask(bucket, "MSET on:a 1 on:b 1");

        var replies = await Task.WhenAll(
            cluster.Ask(bucket, Eval(script, "on:* on:a")), cluster.Ask(bucket, Eval(script, "on:* on:b")));

        Assert.Equal([":0", ":1"], Sorted(replies));
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_script_does_not_miss_a_key_whose_creator_has_read_what_it_changes(string bucket) =>
        Run(async (world, cluster) =>
        {
            const string enter = "if redis.call('GET', ARGV[1]) then return 0 end redis.call('SET', ARGV[2], 1) return 1";
            var duration = await TimeOf(cluster, bucket, Eval(Keys + SetIfNone, "none:* closed"));
            for (var i = 0; i < Moments; i++)
            {
                var closing = cluster.Ask(bucket, Eval(Keys + SetIfNone, $"guest{i}:* closed{i}"));
                await world.Delay(duration * i / Moments);
                var entering = cluster.Ask(bucket, Eval(enter, $"closed{i} guest{i}:a"));

                Assert.Equal([":0", ":1"], Sorted(await Task.WhenAll(closing, entering)));
            }
        });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default, Clear)]
    [InlineData(RedisCluster.Strong, Clear)]
    [InlineData(RedisCluster.Default, "return #all")]
    public void A_script_finds_a_key_that_is_renamed_meanwhile_once(string bucket, string script) => Run(async (world, cluster) =>
    {
        var duration = await TimeOf(cluster, bucket, "KEYS *");
        for (var i = 0; i < Moments; i++)
        {
            var names = Enumerable.Range(0, 200).Select(number => $"cache{i}:{number}")
                .OrderBy(name => PartitionOf(cluster, name)).ToList();
            await cluster.Ask(bucket, $"SET {names[^1]} 1");
            var client = await cluster.Connect(bucket: bucket);

            var listing = cluster.Ask(bucket, Eval(Keys + script, $"cache{i}:*"));
            await world.Delay(2 * duration * i / Moments);
            await client.Ask($"RENAME {names[^1]} {names[0]}");

            Assert.Equal(":1", $"{await listing}");
        }
    });

    [Theory]
    [InlineData(RedisCluster.Strong, Keys, "RENAME own:{0} own:{1}")]
    [InlineData(RedisCluster.Default, Keys, "SET own:{1} 1;DEL own:{0}")]
    public void A_script_finds_a_key_whose_name_keeps_changing(string bucket, string listing, string change) =>
        Run(async (_, cluster) =>
        {
            await cluster.Ask(bucket, "SET own:0 1");
            var number = 0;
            var looking = Look();
            await cluster.Repeat(looking, bucket, Change);
            await looking;
            Assert.InRange(number, Moments, int.MaxValue);

            async Task Change(RedisConnection client)
            {
                var commands = string.Format(CultureInfo.InvariantCulture, change, number, number + 1);
                foreach (var command in commands.Split(';')) Assert.Equal(RequestResult.Done, (await client.Ask(command)).Result);
                number++;
            }

            async Task Look()
            {
                for (var i = 0; i < Moments; i++)
                    Assert.Equal(":0", $"{await cluster.Ask(bucket, Eval(listing + SetIfNone, "own:* own:second"))}");
            }
        });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default, Scan, "RENAME own:{0} own:{1}")]
    [InlineData(RedisCluster.Strong, Scan, "SET own:{1} 1;DEL own:{0}")]
    [InlineData(RedisCluster.Strong, Keys, "MULTI;SET own:{1} 1;DEL own:{0};EXEC")]
    public void So_does_a_script_that_scans_or_meets_other_commands(string bucket, string listing, string change) =>
        A_script_finds_a_key_whose_name_keeps_changing(bucket, listing, change);

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_script_lists_no_key_without_those_that_were_written_before_it(string bucket) => Run(async (_, cluster) =>
    {
        var written = 0;
        var looking = Look();
        await cluster.Repeat(looking, bucket, client => client.Expect($"SET n:{written++} 1", "+OK"));
        await looking;

        async Task Look()
        {
            for (var i = 0; i < Moments; i++)
            {
                var listed = (await cluster.Ask(bucket, Eval(Keys + "return all", "n:*"))).Texts;
                Assert.Equal(Enumerable.Range(0, listed.Length).Select(number => $"n:{number}").ToHashSet(), [.. listed]);
            }
        }
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Reads_and_writes_of_other_keys_do_not_wait_for_a_listing(string bucket) => Run(async (world, cluster) =>
    {
        await cluster.Ask(bucket, "MSET cache:a 1 other 1");
        await cluster.Ask(bucket, "KEYS *");
        var client = await cluster.Connect(bucket: bucket);
        world.Network.ExtraDelay = Second / 20;
        var listing = cluster.Ask(bucket, Eval(Keys + "return #all", "cache:*"));
        await world.Delay(Second);

        client.Send("INCR other", "STRLEN cache:a");

        Assert.Equal([":1", ":2"], Sorted(await client.Receive(2)));
        Assert.False(listing.IsCompleted);
        await client.Expect("SET cache:b 1", "+OK");
        Assert.Equal(":1", $"{await listing}");
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_script_does_not_list_while_a_node_that_it_cannot_reach_serves_writes() => Run(async (world, cluster) =>
    {
        await cluster.Ask(RedisCluster.Default, "KEYS *");
        var client = await cluster.Connect(0);
        world.Network.Partition([cluster.Nodes.Machine(0)], [cluster.Nodes.Machine(2)]);
        await world.Delay(15 * Second);

        var refusal = await client.Ask(Eval(Keys + SetIfNone, "slot:* slot:a"));

        Assert.StartsWith("-TRYAGAIN the script lists keys", $"{refusal}", StringComparison.Ordinal);
        cluster.Nodes.Isolate(2);
        await world.Delay(15 * Second);
        await client.Expect(Eval(Keys + SetIfNone, "slot:* slot:a"), ":1");
    });

    [Fact]
    [Trait("Run", "Release")]
    public void Writes_resume_if_the_node_of_a_script_fails() => Run(async (world, cluster) =>
    {
        await cluster.Ask(RedisCluster.Default, "KEYS *");
        var failing = await cluster.Connect(0);
        var writer = await cluster.Connect(1);
        world.Network.ExtraDelay = Second / 20;
        failing.Send(Eval(Keys + Clear, "cache:*"));
        await world.Delay(Second);

        cluster.Nodes.Crash(0, CrashKind.Reset);
        world.Network.ExtraDelay = TimeSpan.Zero;

        Assert.InRange(await world.Time(writer.Expect("SET cache:a 1", "+OK")), Second, 4 * Second);
        await writer.Expect(Eval(Keys + Clear, "cache:*"), ":1");
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_slow_listing_does_not_show_both_names_of_a_renamed_key(string bucket) => Run(async (world, cluster) =>
    {
        var names = Enumerable.Range(0, 200).Select(number => $"k{number}").OrderBy(name => PartitionOf(cluster, name)).ToList();
        await cluster.Ask(bucket, $"MSET {names[0]} 1 kept 1");
        var client = await cluster.Connect(bucket: bucket);
        await cluster.Ask(bucket, "KEYS *");
        world.Network.ExtraDelay = Second / 20;
        var duration = await world.Time(cluster.Ask(bucket, "KEYS *"));
        Assert.InRange(duration, Second, TimeSpan.MaxValue);

        var listing = cluster.Ask(bucket, Eval(Keys + "return all", "k*"));
        await world.Delay(duration / 4);
        await client.Expect($"RENAME {names[0]} {names[^1]}", "+OK");

        var listed = (await listing).Texts;
        Assert.Contains("kept", listed);
        Assert.InRange(listed.Length, 1, 2);
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Clearing_a_cache_takes_at_most_three_times_a_listing(string bucket) => Run(async (world, cluster) =>
    {
        await cluster.Ask(bucket, "MSET cache:a 1 cache:b 1 cache:c 1");
        var listing = await TimeOf(cluster, bucket, "KEYS cache:*");

        Assert.InRange(await world.Time(cluster.Ask(bucket, Eval(Keys + Clear, "cache:*"))), TimeSpan.Zero, 3 * listing);
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default, Keys + Clear, false)]
    [InlineData(RedisCluster.Strong, Scan + Clear, false)]
    [InlineData(RedisCluster.Default, Keys + "redis.call('INCR', 'clears') " + Clear, false)]
    [InlineData(RedisCluster.Strong, Keys + Clear, true)]
    [InlineData(RedisCluster.Strong, Keys + "redis.call('INCR', 'clears') " + Clear, true)]
    public void Scripts_clear_a_cache_to_which_clients_keep_adding(string bucket, string script, bool addsInTransactions) =>
        Run(async (world, cluster) =>
        {
            await cluster.Ask(bucket, "MSET cache:a 1 cache:b 1 cache:hot 1");
            await cluster.Ask(bucket, "KEYS *");
            var added = 0;
            var clear = Eval(script, "cache:*");
            var clearing = Task.WhenAll(cluster.Ask(bucket, clear), cluster.Ask(bucket, clear));
            var adding = Task.WhenAll(cluster.Repeat(clearing, bucket, Add), cluster.Repeat(clearing, bucket, Add));

            Assert.InRange(await world.Time(clearing), TimeSpan.Zero, 3 * Second);

            await adding;
            Assert.Equal(":0", $"{await cluster.Ask(bucket, "EXISTS cache:a cache:b")}");

            async Task Add(RedisConnection client)
            {
                added++;
                await client.Expect(addsInTransactions ? $"MSET cache:hot 1 cache:{added} 1" : $"SET cache:{added} 1", "+OK");
                await cluster.Think(5);
            }
        });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_script_gives_way_to_a_transaction_that_waits_for_its_key(string bucket) => Run(async (world, cluster) =>
    {
        var names = Enumerable.Range(0, 200).Select(number => $"k{number}").OrderBy(name => PartitionOf(cluster, name)).ToList();
        var script = Eval(Keys + "return redis.call('INCR', ARGV[2])", $"none:* {names[0]}");
        var duration = await TimeOf(cluster, bucket, script);
        var client = await cluster.Connect(bucket: bucket);
        for (var i = 0; i < Moments; i++)
        {
            var counting = cluster.Ask(bucket, script);
            await world.Delay(duration * i / Moments);
            client.Send("MULTI", $"INCR {names[0]}", $"INCR {names[^1]}", "EXEC");

            Assert.InRange(await world.Time(Task.WhenAll(counting, client.Receive(4))), TimeSpan.Zero, Second);
        }
        await client.Expect($"INCR {names[0]}", $":{(2 * Moments) + 2}");
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_script_succeeds_although_its_listing_outlasts_a_reservation(string bucket) => Run(async (world, cluster) =>
    {
        await cluster.Ask(bucket, "KEYS *");
        world.Network.ExtraDelay = Second / 20;
        const string script = Keys + "for i = 1, 3 do redis.call('KEYS', i) end " + SetIfNone;
        Assert.InRange(4 * await world.Time(cluster.Ask(bucket, "KEYS *")), 4 * Second, TimeSpan.MaxValue);

        Assert.Equal(":1", $"{await cluster.Ask(bucket, Eval(script, "slot:* slot:a"))}");
    });

    [Theory]
    [InlineData(RedisCluster.Default, "SET cache:a 1 PX 500")]
    [InlineData(RedisCluster.Default, "KV.PUT cache:a 1 PX 500")]
    [InlineData(RedisCluster.Strong, "KV.PUT cache:a 1 PX 500")]
    public void A_time_to_live_begins_after_the_pause(string bucket, string write) => Run(async (world, cluster) =>
    {
        await cluster.Ask(bucket, "KEYS *");
        var client = await cluster.Connect(bucket: bucket);
        world.Network.ExtraDelay = Second / 20;
        var listing = cluster.Ask(bucket, Eval(Keys + "return #all", "cache:*"));
        await world.Delay(Second);

        var writing = client.Ask(write);
        await world.Delay(Second);
        Assert.False(writing.IsCompleted);
        world.Network.ExtraDelay = TimeSpan.Zero;

        Assert.Equal(RequestResult.Done, (await writing).Result);
        await client.Expect("EXISTS cache:a", ":1");
        await listing;
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void A_script_lists_and_deletes_keys_while_all_disks_are_full(string bucket) => Run(async (world, cluster) =>
    {
        await cluster.Ask(bucket, "MSET cache:a 1 cache:b 1 cache:c 1");
        for (var node = 0; node < 3; node++) cluster.Nodes.ReportFullDisk(node);
        await world.Delay(5 * Second);
        var client = await cluster.Connect(bucket: bucket);

        await client.Expect(Eval(Keys + Clear, "cache:*"), ":3");
    });

    [Theory]
    [InlineData(Keys)]
    [InlineData(Scan)]
    public void A_script_deletes_a_key_whose_latest_sibling_has_expired(string listing) => Run(async (world, cluster) =>
    {
        await cluster.Ask(RedisCluster.Default, "KV.PUT cache:a older");
        await cluster.Ask(RedisCluster.Default, "KV.PUT cache:a newer PX 100");
        await world.Delay(5 * Second);

        Assert.Equal(":1", $"{await cluster.Ask(RedisCluster.Default, Eval(listing + Clear, "cache:*"))}");

        Assert.Empty((await cluster.Ask(RedisCluster.Default, "KEYS *")).Texts);
    });

    /// <summary>The connection splits a command at spaces.</summary>
    private static string Eval(string script, string arguments) => $"EVAL {script.Replace(' ', '\t')} 0 {arguments}";

    private static IEnumerable<string> Sorted(RedisReply[] replies) =>
        replies.Select(reply => $"{reply}").Order(StringComparer.Ordinal);

    private static int PartitionOf(RedisCluster cluster, string key) =>
        cluster.Nodes.Ring(0)!.PartitionOf(CrossPartitionSession.KeyOf(key)).Value;

    /// <summary>The first listing elects the leaders, and is not timed.</summary>
    private static async Task<TimeSpan> TimeOf(RedisCluster cluster, string bucket, string command)
    {
        await cluster.Ask(bucket, "KEYS *");
        return await cluster.World.Time(cluster.Ask(bucket, command));
    }
}
