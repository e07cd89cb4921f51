using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Transactions;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Wire;
using static KvStore.Simulator.CrossPartitionSession;

namespace KvStore.Simulator.Tests;

/// <summary>
/// Event sequences in which a simpler protocol for transactions across partitions, or undeclared keys, goes wrong.
/// </summary>
public sealed class CrossPartitionSpec : IDisposable
{
    private const int A = 0, B = 1, C = 2;

    /// <summary>Instants after the start of a transaction that cover each of its steps.</summary>
    private static readonly TimeSpan[] Instants =
        [.. Enumerable.Range(0, 12).Select(i => TimeSpan.FromMicroseconds(i * i * 250))];

    private readonly World _world = new(new SimulationOptions { MaxSteps = 10_000_000 });
    private SimulatedCluster _cluster = null!;
    private SingleAttempts _client = null!;
    private CrossPartitionSession _session = null!;
    private int _prefixes;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_transaction_is_atomic_whenever_its_coordinator_fails(bool crashes) => Run(async () =>
    {
        var applied = new HashSet<int>();
        foreach (var instant in Instants)
        {
            var keys = await NewKeys(3);
            var transaction = Send(A, [.. keys.Select(key => (string[])["RPUSH", key, "x"])]);
            await _world.Delay(instant);
            if (crashes) _cluster.Crash(A, CrashKind.Reset);
            else _cluster.Machine(A).Pause();
            var lengths = await LengthsOf(keys);

            // The paused coordinator continues after the others have decided without it, and repeats an aborted attempt.
            if (crashes) await _cluster.Start(A);
            else _cluster.Machine(A).Resume();
            var result = await transaction;
            await Wait(6);
            Assert.Empty(ReservationsLeft.In(_cluster));
            var final = Assert.Single(await LengthsOf(keys));
            Assert.True(final == Assert.Single(lengths) || (final == 1 && !crashes), $"{lengths.First()}, then {final}");
            Assert.NotEqual(final == 1 ? RequestResult.NotDone : RequestResult.Done, result);
            applied.UnionWith(lengths);
        }

        Assert.Equal([0, 1], applied.Order());
    });

    /// <summary>If recovery ran the part again under a new dot, the two increments would merge as concurrent ones.</summary>
    [Fact]
    public void A_part_is_applied_once_if_the_only_primary_with_its_commit_is_unreachable_during_recovery() => Run(async () =>
    {
        var keys = await CrashLeaderAfterOneCopy(part: 1, reached: B, missed: C);
        _cluster.HealAll();
        _cluster.Isolate(B);
        await _cluster.Start(A);
        while (HasReservation(A) || HasReservation(C)) await Wait(0.1);
        Assert.Equal(["2", "2", "2", "2"], await Values());

        _cluster.HealAll();
        Assert.Empty(await Convergence.Check(_world, _cluster, keys.Select(KeyOf)));
        Assert.Equal(["2", "2", "2", "2"], await Values());

        async Task<IEnumerable<string>> Values() =>
            (await Task.WhenAll(keys.Select(key => _client.Run(A, KeyOf(key), "GET")))).SelectMany(read => read.Done());
    });

    [Fact]
    public void A_plain_write_does_not_pass_between_the_check_of_a_watched_key_and_the_commit() => Run(async () =>
    {
        var results = new HashSet<RequestResult>();
        foreach (var instant in Instants)
        {
            var keys = await NewKeys(3);
            (await _client.Set(B, KeyOf(keys[2]), "old")).Done();
            var read = (ClientProtocol.GetDone)(await _client.Get(B, KeyOf(keys[2]))).Reply!;
            var watched = new WatchedKey(KeyOf(keys[2]).Key.Memory, ObjectView.StampOf(read.State), Exists: true);
            var write = SetAfter(instant, keys[2]);
            // The first writes get a head start, because all parts are reserved at once.
            await Wait(0.002);
            results.Add(await Send(A, [.. keys.Select(key => (string[])["SET", key, "transaction"])], watched));
            await write;

            // Either the write came first and the transaction did not run, or the write came last.
            Assert.Equal(["plain"], (await _client.Get(C, KeyOf(keys[2]))).Done());
        }

        Assert.Equal([RequestResult.Done, RequestResult.NotDone], results.Order());

        async Task SetAfter(TimeSpan delay, string key)
        {
            await _world.Delay(delay);
            (await _client.Set(B, KeyOf(key), "plain")).Done();
        }
    });

    [Fact]
    public void A_client_that_sees_one_part_sees_the_others() => Run(async () =>
    {
        for (var round = 0; round < 20; round++)
        {
            var keys = await NewKeys(2);
            var (queue, job) = round % 2 == 0 ? (keys[0], keys[1]) : (keys[1], keys[0]);
            var slow = _cluster.Machine(round % 3);
            slow.SyncDelay = TimeSpan.FromMilliseconds(20);
            var transaction = Send(A, [["SET", job, "work"], ["RPUSH", queue, job]]);
            while ((await _client.Run(B, KeyOf(queue), "LPOP")).Done() is []) Assert.False(transaction.IsFaulted);

            Assert.Equal(["work"], (await _client.Get(C, KeyOf(job))).Done());
            Assert.Equal(RequestResult.Done, await transaction);
            slow.SyncDelay = TimeSpan.Zero;
        }
    });

    [Fact]
    public void Transactions_on_the_same_keys_neither_deadlock_nor_abort() => Run(async () =>
    {
        var keys = await NewKeys(4);
        var results = await Task.WhenAll(Enumerable.Range(0, 60).Select(
            i => _session.Send(i % 3, [["INCR", keys[i % 4]], ["INCR", keys[(i + 1 + i / 4 % 3) % 4]]])));

        Assert.All(results, result => Assert.Equal(RequestResult.Done, result.Result));
        foreach (var key in keys) Assert.Equal(["30"], (await _client.Run(A, KeyOf(key), "INCRBY", "0")).Done());
    });

    [Fact]
    public void Overlapping_transactions_on_many_partitions_commit_on_slow_disks() => Run(async () =>
    {
        var keys = await NewKeys(60);
        for (var node = 0; node < 3; node++) _cluster.Machine(node).SyncDelay = TimeSpan.FromMilliseconds(50);
        var results = await Task.WhenAll(Enumerable.Range(0, 3).Select(
            node => _session.Send(node, [.. keys.Where((_, i) => i % 3 != node).Select(key => (string[])["INCR", key])])));

        Assert.All(results, result => Assert.Equal(RequestResult.Done, result.Result));
        foreach (var key in keys) Assert.Equal(["2"], (await _client.Run(A, KeyOf(key), "INCRBY", "0")).Done());
    });

    [Fact]
    public void A_plain_write_succeeds_while_transactions_keep_reserving_its_key() => Run(async () =>
    {
        var keys = await NewKeys(2);
        var isWriting = true;
        var transactions = Task.WhenAll(Enumerable.Range(0, 6).Select(async client =>
        {
            while (isWriting) await _session.Send(client % 3, [["INCR", keys[0]], ["INCR", keys[1]]]);
        }));
        for (var i = 0; i < 10; i++)
            Assert.InRange((await _client.Set(i % 3, KeyOf(keys[1]), "0")).Took, TimeSpan.Zero, TimeSpan.FromMilliseconds(200));
        isWriting = false;
        await transactions;
    });

    [Fact]
    public void A_repeated_script_replicates_its_undeclared_keys_before_it_is_answered() => Run(async () =>
    {
        var ring = _cluster.Ring(A)!;
        var tag = Enumerable.Range(0, 100).Select(i => $"{{{i}}}")
            .First(key => ring.PreferenceList(KeyOf(key), 3).Primaries[0] == _cluster.Node(A)!.Settings.Id);
        (await _client.Run(B, KeyOf(tag), "LLEN")).Done();
        _world.Network.CutOneWay(_cluster.Machine(A), [_cluster.Machine(C)]);
        _cluster.Machine(B).SyncDelay = TimeSpan.FromMilliseconds(100);
        var script = Eval(client: B, "return redis.call('INCR', KEYS[1] .. ARGV[1])", tag, "undeclared");
        await Wait(0.05);
        _cluster.Crash(A, CrashKind.Reset);
        Assert.Equal(RequestResult.Done, (await script).Result);

        Assert.Equal(ReadReplyKind.Found, (await CopyOn(C, $"{tag}undeclared")).Kind);
    });

    [Fact]
    public void Reservations_survive_an_outage_of_all_nodes() => Run(async () =>
    {
        var outagesWithReservations = 0;
        foreach (var instant in Instants[3..9])
        {
            var keys = await NewKeys(3);
            _ = _session.Send(A, [.. keys.Select(key => (string[])["RPUSH", key, "x"])]);
            await _world.Delay(instant);
            if (ReservationsLeft.In(_cluster).Any()) outagesWithReservations++;
            for (var node = 0; node < 3; node++) _cluster.Crash(node, CrashKind.Reset);
            for (var node = 0; node < 3; node++) await _cluster.Start(node);

            // No client touches the keys, so the replicas must find the reservations by themselves.
            await Wait(30);
            Assert.Empty(ReservationsLeft.In(_cluster));
            Assert.Single(await LengthsOf(keys));
        }

        Assert.NotEqual(0, outagesWithReservations);
    });

    [Fact]
    public void A_committed_transaction_is_completed_after_an_outage_of_a_month() => Run(async () =>
    {
        var keys = await CrashLeaderAfterOneCopy(part: 0, reached: A, missed: C);
        _cluster.Crash(B, CrashKind.Reset);
        _cluster.Crash(C, CrashKind.Reset);
        _cluster.HealAll();
        for (var node = 0; node < 3; node++) _cluster.Machine(node).ClockOffset += TimeSpan.FromDays(30);
        for (var node = 0; node < 3; node++) await _cluster.Start(node);
        Assert.True(HasReservation(B));

        await Wait(30);
        foreach (var key in keys) Assert.Equal(["2"], (await _client.Get(B, KeyOf(key))).Done());
    });

    [Fact]
    public void Scripts_that_each_discover_the_key_of_the_other_both_finish() => Run(async () =>
    {
        const string script = "redis.call('INCR', KEYS[1]) return redis.call('INCR', ARGV[1])";
        var results = await Task.WhenAll(
            Enumerable.Range(0, 40).Select(i => Eval(i, script, $"{{t}}{i % 2}", $"{{t}}{1 - i % 2}")));

        Assert.All(results, result => Assert.Equal(RequestResult.Done, result.Result));
        Assert.Equal(["40"], (await _client.Run(A, KeyOf("{t}0"), "INCRBY", "0")).Done());
        Assert.Equal(["40"], (await _client.Run(A, KeyOf("{t}1"), "INCRBY", "0")).Done());
    });

    [Fact]
    public void Scripts_that_derive_a_key_from_a_counter_need_few_batches() => Run(async () =>
    {
        const string script = "local id = redis.call('INCR', KEYS[1]) redis.call('SET', '{q}job:' .. id, ARGV[1]) return id";
        (await _client.Run(A, KeyOf("{q}id"), "STRLEN")).Done();
        var before = Batches;
        var results = await Task.WhenAll(Enumerable.Range(0, 100).Select(i => Eval(i, script, "{q}id", $"{i}")));

        Assert.InRange(Batches - before, 2, 30);
        for (var i = 0; i < results.Length; i++)
            Assert.Equal(
                [$"{i}"], (await _client.Get(B, KeyOf($"{{q}}job:{((Reply.Integer)results[i].Answers![0]).Value}"))).Done());
    });

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("ReadIgnoresReservation")]
    public void A_planted_bug_is_found(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Throws<SimulationException>(A_client_that_sees_one_part_sees_the_others);
    }

    public void Dispose() => _world.Dispose();

    private long Batches => Enumerable.Range(0, _cluster.Count).Sum(node => _cluster.Node(node)!.Requests.Started);

    private void Run(Func<Task> test)
    {
        _cluster = new SimulatedCluster(_world, nodes: 3);
        _client = new SingleAttempts(_world, _cluster);
        _session = new CrossPartitionSession(_world, _cluster);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await Wait(2);
            await test();
        });
    }

    private async Task<RequestResult> Send(int node, IReadOnlyList<string[]> commands, params WatchedKey[] watched) =>
        (await _session.Send(node, commands, watched)).Result;

    private bool HasReservation(int node) =>
        ReservationsLeft.In(_cluster).Any(found => found.StartsWith($"n{node + 1} ", StringComparison.Ordinal));

    private async Task<ReadReply> CopyOn(int node, string key)
    {
        var ring = _cluster.Ring(node)!;
        var read = new ReplicaProtocol.ReadReplica(ring.Epoch, ring.PartitionOf(KeyOf(key)), KeyOf(key), TimeSpan.FromSeconds(1));
        return (await _cluster.Replicas(node).Ask<ReplicaProtocol.ReplicaRead>(read, Timeout.InfiniteTimeSpan)).Answer;
    }

    private Task Wait(double seconds) => _world.Delay(TimeSpan.FromSeconds(seconds));

    private Task<(RequestResult Result, IReadOnlyList<Reply>? Answers)> Eval(
        int client, string script, string key, string argument) =>
        new CommandSession(_world, _cluster, 1000 + (ulong)client) { Node = client % 3 }
            .Send(KeyOf(key), ["EVAL", script, "1", key, argument]);

    /// <summary>
    /// Increments two keys in each of two partitions from 1 to 2. Their leader is also the coordinator, and crashes as soon as
    /// one primary has the change of the given part. Returns the keys.
    /// </summary>
    private async Task<string[]> CrashLeaderAfterOneCopy(int part, int reached, int missed)
    {
        var ring = _cluster.Ring(A)!;
        var leader = _cluster.Node(A)!.Settings.Id;
        string[] keys =
        [
            .. KeysApart(ring, "key", 20).Where(key => ring.PreferenceList(KeyOf(key), 3).Primaries[0] == leader).Take(2)
                .SelectMany(key => (string[])[key, $"{{{key}}}2"]),
        ];
        foreach (var key in keys) (await _client.Run(A, KeyOf(key), "INCR")).Done();
        await Wait(1);
        var before = (await CopyOn(reached, keys[2 * part])).Set;
        _world.Network.CutOneWay(_cluster.Machine(A), [_cluster.Machine(missed)]);
        // The acknowledgment must be slower than the polling, or the leader may store the change too. If only the leader
        // shall have it, the network must be slower than its disk.
        _world.Network.ExtraDelay = TimeSpan.FromMilliseconds(reached == A ? 15 : 1);
        _ = Send(A, [.. keys.Select(key => (string[])["INCR", key])]);
        while ((await CopyOn(reached, keys[2 * part])).Set.StateEquals(before)) await Wait(0.00001);
        _cluster.Crash(A, CrashKind.Silent);
        _world.Network.ExtraDelay = TimeSpan.Zero;
        return keys;
    }

    /// <summary>Returns keys in different partitions, whose leaders are elected already.</summary>
    private async Task<string[]> NewKeys(int count)
    {
        var keys = KeysApart(_cluster.Ring(B)!, $"key{++_prefixes}-", count);
        foreach (var key in keys) (await _client.Run(A, KeyOf(key), "LLEN")).Done();
        return keys;
    }

    /// <summary>Returns the distinct lengths of lists, read in one transaction. Its first attempts may meet a failover.</summary>
    private async Task<HashSet<int>> LengthsOf(string[] keys)
    {
        for (var attempt = 1; ; attempt++)
        {
            if (await _session.Send(B, [.. keys.Select(key => (string[])["LLEN", key])]) is (_, { } replies))
                return [.. replies.Select(reply => (int)((Reply.Integer)reply).Value)];
            Assert.True(attempt < 3, "The keys stay reserved.");
        }
    }
}
