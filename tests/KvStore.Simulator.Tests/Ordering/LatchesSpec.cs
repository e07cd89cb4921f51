using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Latches;
using KvStore.Node.Transactions;
using KvStore.Redis.Commands;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;
using KvStore.Wire;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Ordering;

/// <summary>Every kind of client sees a pipeline in order, and neither a failure nor a hot key makes that costly.</summary>
public sealed class LatchesSpec
{
    private const int Rounds = 20;

    /// <summary>This many commands on one key finish well after a single one that starts with them.</summary>
    private const int Slow = 6;

    private const int SlowLines = 1 + (3 * Slow);

    private static readonly TimeSpan Failover = 0.6 * Second;
    private static readonly TimeSpan SlowSync = Second / 20;
    private static readonly string[] TwoPartitions = ["MULTI", "SET a 1", "SET b 1", "EXEC"];

    [Fact]
    public void A_woken_worker_finds_the_data_of_its_job() => Run(async (_, cluster) =>
    {
        var producer = await cluster.Connect(0);
        var worker = await cluster.Connect(1);
        for (var job = 0; job < Rounds; job++)
        {
            var popped = worker.Ask("BRPOP jobs 0");
            producer.Send([.. SlowWrites($"order{job}"), $"LPUSH jobs {job}"]);

            await popped;
            await worker.Expect($"LLEN order{job}", $":{Slow}");
            await producer.Receive(SlowLines + 1);
        }
    });

    [Fact]
    public void A_blocked_move_follows_the_commands_before_its_push() => Run(async (_, cluster) =>
    {
        var producer = await cluster.Connect(0);
        var worker = await cluster.Connect(1);
        for (var job = 0; job < Rounds; job++)
        {
            var moved = worker.Ask($"BLMOVE jobs taken{job} RIGHT RIGHT 0");
            producer.Send([.. SlowWrites($"taken{job}"), "LPUSH jobs last"]);

            await moved;
            await producer.Receive(SlowLines + 1);
            await worker.Expect($"LINDEX taken{job} -1", "$last");
        }
    });

    [Fact]
    public void A_script_that_finds_its_keys_late_sees_a_prefix() => Run(async (_, cluster) =>
    {
        const string script = "local\tn=redis.call('GET','flag')\treturn\tn\tand\tredis.call('LLEN','order'..n)\tor\t-1";
        var producing = Produce(cluster);
        await cluster.Repeat(producing, RedisCluster.Default, Look, node: 1);
        await producing;

        async Task Look(RedisConnection reader) => Assert.Contains($"{await reader.Ask($"EVAL {script} 0")}", Lengths());

        static string[] Lengths() => [":-1", $":{Slow}"];
    });

    [Fact]
    public void A_listing_has_the_keys_that_precede_one_that_an_earlier_listing_had() => Run(async (_, cluster) =>
    {
        var producer = await cluster.Connect(0);
        var reader = await cluster.Connect(1);
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = Second / 10;

        producer.Send([.. SlowWrites("key:late", "DEL {0}"), "SET key:late 1", "SET key:flag 1"]);
        var seen = false;
        while (!seen) seen = (await reader.Ask("KEYS key:flag")).Texts.Length > 0;

        Assert.Equal(2, (await reader.Ask("KEYS key:*")).Texts.Length);
    });

    [Fact]
    public void A_client_of_another_port_sees_a_prefix() => Run(async (world, cluster) =>
    {
        var producer = await cluster.Connect(0);
        var requests = 0UL;
        for (var round = 0; round < Rounds; round++)
        {
            producer.Send([.. SlowWrites($"data{round}", "DEL {0}"), $"SET data{round} 1", $"SET flag{round} 1"]);

            while (!await Exists($"flag{round}")) await world.Delay(Second / 5000);

            Assert.True(await Exists($"data{round}"));
            await producer.Receive(SlowLines + 2);
        }

        async Task<bool> Exists(string key)
        {
            var get = new ClientProtocol.Get(new RequestId(9, ++requests), new(BucketName.Default, Key.Of(key)), 5 * Second);
            var read = await cluster.Nodes.Coordinator(1)!.Ask<ClientProtocol.GetDone>(get, Timeout.InfiniteTimeSpan);
            return KeyValue.Of(read.State, ConflictPolicy.Siblings, now: 0, out _).Exists;
        }
    });

    [Fact]
    public void A_put_of_another_port_that_waits_for_a_pipeline_keeps_its_time_to_live() => Run(async (world, cluster) =>
    {
        var producer = await ConnectWithSlowSyncs(world, cluster);
        producer.Send([.. SlowWrites("slow"), "SET session 1"]);
        await world.Delay(SlowSync);
        var key = new BucketKey(BucketName.Default, Key.Of("session"));
        var put = new ClientProtocol.Put(new RequestId(9, 1), key, "2"u8.ToArray(), 5 * Second)
        {
            ExpiresAt = cluster.Nodes.Listener(1)!.Spaces.Gateway.Now + (long)(3 * SlowSync).TotalMilliseconds,
            HasRelativeExpiry = true,
        };

        await cluster.Nodes.Coordinator(1)!.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan);

        await producer.Receive(SlowLines + 1);
        await producer.Expect("GET session", "$2");
    });

    [Fact]
    public void A_long_chain_of_slow_moves_precedes_the_write_behind_it() => Run(async (world, cluster) =>
    {
        const int Moves = 100;
        var producer = await cluster.Connect(0);
        var reader = await cluster.Connect(1);
        await producer.Ask($"RPUSH from {string.Join(' ', Enumerable.Range(0, Moves))}");
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = Second / 20;

        producer.Send(["SET begun 1", .. Enumerable.Repeat("LMOVE from to LEFT RIGHT", Moves), "SET done 1"]);
        while ((await reader.Ask("GET done")).Kind != '$') await world.Delay(Second / 10);

        await reader.Expect("LLEN to", $":{Moves}");
    });

    [Fact]
    public void Commands_that_were_read_are_executed_after_their_client_has_left() => Run(async (world, cluster) =>
    {
        const int Writes = 40;
        var producer = await cluster.Connect(0);
        await producer.Ask("SET n 0");
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = Second / 20;
        producer.Send(Enumerable.Repeat<string[]>(["INCR n", "PUBLISH changed n"], Writes).SelectMany(lines => lines));
        await producer.Receive();

        producer.Abort();
        await world.Delay(10 * Second);

        await (await cluster.Connect(1)).Expect("GET n", $"${Writes}");
    });

    [Fact]
    public void A_client_that_has_closed_its_sending_side_gets_all_replies() => Run(async (_, cluster) =>
    {
        const int Writes = 40;
        var producer = await cluster.Connect(0);
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = Second / 20;
        producer.Send(Enumerable.Repeat<string[]>(["INCR n", "PUBLISH changed n"], Writes).SelectMany(lines => lines));

        producer.Close();

        Assert.Equal($":{Writes}", $"{(await producer.Receive(2 * Writes))[^2]}");
    });

    [Fact]
    public void A_read_of_several_keys_that_keep_changing_needs_no_transaction() => Run(async (_, cluster) =>
    {
        var reader = await cluster.Connect(0);
        await reader.Ask("MSET a 0 b 0");
        var steps = 0;
        cluster.Nodes.Machine(0).Process.Observer = message => steps += message is TransactionsActor.Run ? 1 : 0;
        var reading = Read();

        await Task.WhenAll(
            "abab".Select(key => cluster.Repeat(reading, RedisCluster.Default, writer => writer.Ask($"INCR {key}"))));

        await reading;
        Assert.Equal(0, steps);

        async Task Read()
        {
            for (var i = 0; i < Rounds; i++) Assert.Equal(2, (await reader.Ask("MGET a b")).Texts.Length);
        }
    });

    [Fact]
    public void A_lost_connection_leaves_a_prefix_of_its_pipeline() => Run(async (world, cluster) =>
    {
        var reader = await cluster.Connect(1);
        for (var round = 0; round < Rounds; round++)
        {
            var producer = await cluster.Connect(0);
            producer.Send([.. SlowWrites($"order{round}"), $"SET flag{round} 1"]);
            await world.Delay(round * Second / 2000);

            producer.Abort();
            await world.Delay(Second);

            if ((await reader.Ask($"GET flag{round}")).Kind == '$') await reader.Expect($"LLEN order{round}", $":{Slow}");
        }

        await reader.Expect($"GET flag{Rounds - 1}", "$1");
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_that_fails_with_latches_delays_the_others_only_for_a_failover(
        bool crashes) => Run(async (world, cluster) =>
    {
        var failing = await cluster.Connect(2);
        var lone = await cluster.Connect(0);
        var pipelining = await cluster.Connect(1);
        await lone.Ask("MSET b 0 c 0");
        await world.Delay(5 * Second);
        failing.Send([.. SlowWrites("a"), "SET b 1"]);
        while (!cluster.Nodes.Node(0)!.Latches.HasRuns) await world.Delay(Second / 20_000);

        if (crashes) cluster.Nodes.Crash(2, CrashKind.Silent);
        else cluster.Nodes.Machine(2).Pause();
        pipelining.Send("GET b", "SET c 1");
        Task<RedisReply[]>[] replies = [pipelining.Receive(2), Task.WhenAll(lone.Ask("GET b"))];

        Assert.InRange(await world.Time(Task.WhenAll(replies)), TimeSpan.Zero, Failover);
        Assert.All((await Task.WhenAll(replies)).SelectMany(all => all), reply => Assert.Equal(RequestResult.Done, reply.Result));
        pipelining.Send("GET b", "GET c");
        Assert.InRange(await world.Time(pipelining.Receive(2)), TimeSpan.Zero, Second / 20);
    });

    [Fact]
    public void A_link_that_reconnects_leaves_no_latch_behind() => Run(async (world, cluster) =>
    {
        var producer = await cluster.Connect(0);
        var reader = await cluster.Connect(1);
        producer.Send("SET a 1", "SET b 1", "SET c 1");
        while (!cluster.Nodes.Node(1)!.Latches.HasRuns) await world.Delay(Second / 20_000);

        cluster.Nodes.BreakConnections();
        await producer.Receive(3);
        await cluster.Nodes.Connected();

        Assert.InRange(await world.Time(SendTogether(reader, "SET a 2", "SET b 2", "SET c 2")), TimeSpan.Zero, Failover);
    });

    [Fact]
    public void A_read_that_returns_to_its_port_for_memory_keeps_its_position() => Run(async (_, cluster) =>
    {
        var large = new string('x', 60_000);
        var client = await cluster.Connect(0);
        for (var part = 0; part < 25; part++) await client.Ask($"RPUSH large {large}");

        client.Send("SET begun 1", "LRANGE large 0 -1", "DEL large", "SET done 1");

        Assert.Equal(25, (await client.Receive(4))[1].Texts.Length);
    });

    [Fact]
    public void Commands_that_share_a_transaction_each_apply_the_default_time_to_live() => Run(async (_, cluster) =>
    {
        await CreateCache(cluster);
        var clients = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => cluster.Connect(0, "cache")));

        await Task.WhenAll(clients.Select((client, number) => client.Expect($"MSET common 1 own{number} 1", "+OK")));

        foreach (var key in (string[])["common", "own0", "own3"]) await clients[0].Expect($"TTL {key}", ":100");
    });

    [Fact]
    public void A_stuck_command_delays_pipelines_only_until_its_latch_expires() => Run(async (world, cluster) =>
    {
        var pipelining = await cluster.Connect(1);
        await pipelining.Ask("MSET a 0 b 0");
        var neverReleased = cluster.Nodes.Node(0)!.Latches.AddLone(
            [LatchKey.OfRuns(BucketName.Default).AsExclusive()], holder: null!);
        Assert.NotNull(neverReleased);

        var waited = await world.Time(SendTogether(pipelining, "SET a 1", "SET b 1", "SET c 1", "SET d 1"));

        Assert.InRange(waited, LatchTable.MaxIdle, LatchTable.MaxIdle + (Second / 5));
    });

    [Theory]
    [InlineData(RedisCluster.Default, "INCR hot")]
    [InlineData("cache", "SET hot 1")]
    [InlineData(RedisCluster.Default, "MULTI;INCR hot;EXPIRE hot 100;EXEC")]
    [InlineData(RedisCluster.Default, "EVAL return\tredis.call('INCR',KEYS[1]) 1 hot")]
    public void Pipelines_on_a_hot_key_do_not_run_one_by_one(string bucket, string hot) => Run(async (world, cluster) =>
    {
        const int Clients = 60;
        var sync = Second / 100;
        await CreateCache(cluster);
        var clients = await Task.WhenAll(Enumerable.Range(0, Clients).Select(i => cluster.Connect(i % 3, bucket)));
        foreach (var (number, client) in clients.Index()) await SendTogether(client, PipelineOf(number));
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = sync;

        var all = await world.Time(Task.WhenAll(clients.Select((client, number) => SendTogether(client, PipelineOf(number)))));

        Assert.InRange(all, TimeSpan.Zero, sync * Clients / 4);

        string[] PipelineOf(int client) => [$"SET own{client} 1", .. hot.Split(';')];
    });

    [Fact]
    public void A_write_shares_a_sync_with_the_decision_of_the_transaction_before_it() => Run(async (world, cluster) =>
    {
        var client = await ConnectWithSlowSyncs(world, cluster);
        client.Send(TwoPartitions);
        await world.Delay(SlowSync / 2);

        client.Send("SET other 1");

        Assert.InRange(await world.Time(client.Receive(TwoPartitions.Length + 1)), SlowSync, 2 * SlowSync);
    });

    [Fact]
    public void A_message_is_published_after_the_decision_of_the_transaction_before_it() => Run(async (world, cluster) =>
    {
        var subscriber = await cluster.Connect(0);
        await subscriber.Ask("SUBSCRIBE done");
        var client = await ConnectWithSlowSyncs(world, cluster);

        client.Send([.. TwoPartitions, "PUBLISH done 1"]);

        Assert.InRange(await world.Time(subscriber.Receive()), 2 * SlowSync, 3 * SlowSync);
    });

    [Fact]
    public void A_shared_request_applies_the_default_time_to_live() => Run(async (_, cluster) =>
    {
        await CreateCache(cluster);
        var client = await cluster.Connect(bucket: "cache");
        await client.Expect("SET k 0 EX 5", "+OK");

        await SendTogether(client, "GET k", "SET k 1", "GET k", "SET k 2", "GET k");

        await client.Expect("TTL k", ":100");
    });

    /// <summary>The leaders of the keys are elected first, which takes syncs too.</summary>
    private static async Task<RedisConnection> ConnectWithSlowSyncs(World world, RedisCluster cluster)
    {
        var client = await cluster.Connect(0);
        await SendTogether(client, [.. TwoPartitions, "SET other 0"]);
        await world.Delay(Second);
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = SlowSync;
        return client;
    }

    private static Task CreateCache(RedisCluster cluster)
    {
        var cache = new BucketChange.Create(BucketName.Create("cache"), BucketPolicy.Siblings, Quorum.OfMajorities(3));
        return cluster.Create(cache with { DefaultTtl = 100 * Second });
    }

    /// <summary>
    /// Transactions share no request, so each waits for the one before. They join the run of the first command, and would
    /// otherwise run alone.
    /// </summary>
    private static IEnumerable<string> SlowWrites(string key, string command = "RPUSH {0} line")
    {
        string[] transaction = ["MULTI", command.Replace("{0}", key, StringComparison.Ordinal), "EXEC"];
        return Enumerable.Repeat(transaction, Slow).SelectMany(lines => lines).Prepend("SET begun 1");
    }

    private static async Task SendTogether(RedisConnection client, params string[] commands)
    {
        client.Send(commands);
        Assert.All(await client.Receive(commands.Length), reply => Assert.Equal(RequestResult.Done, reply.Result));
    }

    private static async Task Produce(RedisCluster cluster)
    {
        var producer = await cluster.Connect(0);
        for (var job = 0; job < Rounds; job++) await SendTogether(producer, [.. SlowWrites($"order{job}"), $"SET flag {job}"]);
    }
}
