using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.Links;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Event sequences in which a simpler failover goes wrong. A, B and C are the primaries of a key, and A leads.</summary>
public sealed class FailoverSpec : IDisposable
{
    private const int A = 0, B = 1, C = 2;

    /// <summary>Instants after the start of a request that cover each of its steps.</summary>
    private static readonly TimeSpan[] Instants = [.. Enumerable.Range(0, 12).Select(i => TimeSpan.FromMicroseconds(i * i * 50))];

    private readonly World _world = new(new SimulationOptions { MaxSteps = 5_000_000 });
    private SimulatedCluster _cluster = null!;
    private SingleAttempts _client = null!;
    private int _keys;

    public enum Fault
    {
        Freeze,
        CannotSend,
        CannotReceive,
    }

    private long Elections => Enumerable.Range(0, _cluster.Count).Sum(node => _cluster.Node(node)?.Requests.Elections ?? 0);

    [Theory]
    [InlineData(Fault.Freeze)]
    [InlineData(Fault.CannotSend)]
    [InlineData(Fault.CannotReceive)]
    public void Requests_in_flight_at_a_failover_take_effect_once_although_the_old_leader_resumes(Fault fault) => Run(async () =>
    {
        var keys = new List<(BucketKey Value, BucketKey Deleted, BucketKey Counter, BucketKey Text)>();
        foreach (var instant in Instants)
        {
            var value = KeyOfA();
            var deleted = KeyOfA();
            var counter = KeyOfA();
            var text = KeyOfA();
            keys.Add((value, deleted, counter, text));
            foreach (var key in new[] { value, deleted, counter, text }) (await _client.Run(B, key, "STRLEN")).Done();
            var inFlight = Task.WhenAll(
                _client.Set(B, value, "1"), _client.Set(C, deleted, "1"), _client.Run(B, counter, "INCR"),
                _client.Run(C, text, "APPEND", "a"));
            await _world.Delay(instant);
            Inflict(fault);
            Assert.Equal([[], [], ["1"], ["1"]], (await inFlight).Select(attempt => attempt.Done()));
            (await _client.Set(B, value, "2")).Done();
            Assert.Equal(["1"], (await _client.Run(B, deleted, "DEL")).Done());
            Assert.Equal(["2"], (await _client.Run(B, text, "APPEND", "b")).Done());
            Heal();
            await Wait(1);
            await RestartA();
        }

        Assert.Empty(await Convergence.Check(
            _world, _cluster, keys.SelectMany(set => new[] { set.Value, set.Deleted, set.Counter, set.Text })));
        foreach (var (value, deleted, counter, text) in keys)
        {
            Assert.Equal(["2"], (await _client.Get(A, value)).Done());
            Assert.Empty((await _client.Get(A, deleted)).Done());
            Assert.Equal(["1"], (await _client.Run(A, counter, "INCRBY", "0")).Done());
            Assert.Equal(["ab"], (await _client.Get(A, text)).Done());
        }
    });

    /// <summary>The first attempt reaches only the leader and the primary at one position of the preference list.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_command_survives_a_failover_after_an_earlier_conflict_on_its_key(int reached) => Run(async () =>
    {
        var key = KeyOfA();
        int[] primaries = [.. _cluster.Ring(A)!.PreferenceList(key, 3).Primaries.Select(IndexOf)];
        (await _client.Set(A, key, "1")).Done();
        var sibling = new ClientProtocol.Put(new RequestId(99, 1), key, "1"u8.ToArray(), TimeSpan.FromSeconds(5));
        await _cluster.Coordinator(A)!.Ask(sibling with { Mode = WriteMode.WithContext }, Timeout.InfiniteTimeSpan);
        Assert.Equal(["1", "1"], (await _client.Get(A, key)).Done());
        Assert.Equal(["2"], (await _client.Run(B, key, "APPEND", "a")).Done());
        await Wait(5);

        var missed = primaries.Skip(1).Where(node => node != primaries[reached]).Select(_cluster.Machine);
        _world.Network.CutOneWay(_cluster.Machine(A), [.. missed]);
        _cluster.Machine(A).SyncDelay = TimeSpan.FromSeconds(3);
        var repeated = await _client.Run(B, key, "APPEND", "b");
        Assert.Equal(["3"], repeated.Done());
        Assert.NotEqual(A, IndexOf((await PromisedBy(B, key)).Leader));
        Assert.Equal(["1ab"], (await _client.Get(B, key)).Done());
    });

    [Fact]
    public void A_deposed_leader_does_not_reply_from_its_own_copy() => Run(async () =>
    {
        var list = KeyOfA();
        Assert.Empty((await _client.Run(A, list, "LPOP")).Done());
        _cluster.Isolate(A);
        Assert.Equal(["1"], (await _client.Run(B, list, "RPUSH", "job")).Done());

        var pop = _client.Run(A, list, "LPOP");
        await Wait(0.2);
        _cluster.HealAll();
        Assert.Equal(["job"], (await pop).Done());
    });

    [Fact]
    public void A_promise_survives_a_restart() => Run(async () =>
    {
        var key = KeyOfA();
        (await _client.Set(A, key, "0")).Done();
        _cluster.Machine(A).Pause();
        (await _client.Set(B, key, "1")).Done();
        _cluster.Crash(C, CrashKind.Silent);
        await _cluster.Start(C);

        Assert.NotEqual(A, IndexOf((await PromisedBy(C, key)).Leader));
    });

    /// <summary>A discards a change that C may have, so only C can prove that it had no effect.</summary>
    [Fact]
    public void A_repeated_command_waits_for_the_proof_of_a_paused_primary() => Run(async () =>
    {
        var key = KeyOfA();
        (await _client.Run(A, key, "INCR")).Done();
        Inflict(Fault.CannotSend);
        var increment = _client.Run(A, key, "INCR");
        Assert.Equal(["2"], (await _client.Run(B, key, "INCR")).Done());

        _cluster.Machine(C).Pause();
        _cluster.HealAll();
        await Wait(2.5);
        _cluster.Machine(C).Resume();

        Assert.Equal(["3"], (await increment).Done());
    });

    [Fact]
    public void A_write_that_waits_for_an_election_until_its_deadline_reports_a_timeout() => Run(async () =>
    {
        for (var node = A; node <= C; node++) _cluster.Machine(node).SyncDelay = TimeSpan.FromSeconds(3);
        var put = new ClientProtocol.Put(new RequestId(99, 1), KeyOfA(), "1"u8.ToArray(), TimeSpan.FromSeconds(1));

        var done = await _cluster.Coordinator(A)!.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan);

        Assert.Equal((RequestResult.NotDone, PutReason.Timeout), (done.Result, done.Reason));
    });

    [Fact]
    public void A_repeated_write_stops_waiting_for_a_primary_that_turns_out_to_be_slow() => Run(async () =>
    {
        var key = KeyOfA();
        var budget = TimeSpan.FromSeconds(5);
        (await _client.Set(A, key, "0")).Done();
        var term = await PromisedBy(A, key);
        var put = new ClientProtocol.Put(new RequestId(99, 1), key, "1"u8.ToArray(), budget);
        _world.Network.Partition([_cluster.Machine(A)], [_cluster.Machine(B)]);

        var sentAt = _world.Now;
        var done = await _cluster.Coordinator(A)!.Ask<ClientProtocol.PutDone>(
            FromRouter(new LeaderProtocol.RoutedRequest(term, [term.Leader], budget, budget, put)), Timeout.InfiniteTimeSpan);
        Assert.Equal(RequestResult.Done, done.Result);
        Assert.InRange((_world.Now - sentAt).TotalSeconds, 0.2, 0.5);
    });

    [Fact]
    public void A_repeated_write_does_not_undo_a_later_one_that_the_new_leader_has_missed() => Run(async () =>
    {
        var key = KeyOfA();
        var budget = TimeSpan.FromSeconds(5);
        var next = IndexOf(_cluster.Ring(A)!.PreferenceList(key, 3).Primaries[1]);
        var put = new ClientProtocol.Put(new RequestId(99, 1), key, "1"u8.ToArray(), budget);
        await _cluster.Stop(next);
        await Wait(5);
        var first = await _cluster.Coordinator(A)!.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan);
        (await _client.Set(A, key, "2")).Done();
        var earlier = await PromisedBy(A, key);
        await _cluster.Stop(A);
        await _cluster.Start(next);
        await Wait(5);
        (await _client.Run(next, key, "STRLEN")).Done();

        var repeat = new LeaderProtocol.RoutedRequest(await PromisedBy(next, key), [earlier.Leader], budget, budget, put);
        var second = await _cluster.Coordinator(next)!.Ask<ClientProtocol.PutDone>(FromRouter(repeat), Timeout.InfiniteTimeSpan);
        Assert.Equal((RequestResult.Done, first.Dot), (second.Result, second.Dot));
        Assert.Equal(["2"], (await _client.Get(next, key)).Done());
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeated_write_is_not_applied_if_the_primaries_have_forgotten_their_requests(bool byFlush) => Run(async () =>
    {
        var key = KeyOfA();
        var budget = TimeSpan.FromSeconds(5);
        var put = new ClientProtocol.Put(new RequestId(99, 1), key, "1"u8.ToArray(), budget);
        var sentAt = _world.Now;
        await _cluster.Coordinator(A)!.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan);
        Assert.Equal(["1"], (await _client.Run(B, key, "DEL")).Done());
        if (byFlush) await _cluster.Flush(A, BucketName.Default);
        for (var node = A; node <= C && !byFlush; node++)
        {
            await _cluster.Stop(node);
            await _cluster.Start(node);
        }
        await _cluster.Connected();
        await Wait(1);
        (await _client.Run(A, key, "STRLEN")).Done();

        var term = await PromisedBy(A, key);
        var repeat = new LeaderProtocol.RoutedRequest(term, [term.Leader], _world.Now - sentAt + budget, budget, put);
        var second = await _cluster.Coordinator(A)!.Ask<ClientProtocol.PutDone>(FromRouter(repeat), Timeout.InfiniteTimeSpan);
        Assert.Empty((await _client.Get(A, key)).Done());
        Assert.Equal(RequestResult.NotDone, second.Result);
    });

    [Fact]
    public void A_delete_with_a_context_leaves_an_unseen_write_of_the_previous_leader_in_an_lww_bucket() => Run(
        async () =>
        {
            var key = KeyOfA();
            var budget = TimeSpan.FromSeconds(5);
            (await _client.Set(B, key, "seen")).Done();
            var get = new ClientProtocol.Get(new RequestId(99, 1), key, budget) { WantsContext = true };
            var read = await _cluster.Coordinator(B)!.Ask<ClientProtocol.GetDone>(get, Timeout.InfiniteTimeSpan);
            (await _client.Set(B, key, "unseen")).Done();
            await _cluster.Stop(A);

            var delete = new ClientProtocol.Put(new RequestId(99, 2), key, Value: null, budget)
            {
                Mode = WriteMode.WithContext,
                Context = read.Context,
            };
            var done = await _cluster.Coordinator(B)!.Ask<ClientProtocol.PutDone>(delete, Timeout.InfiniteTimeSpan);

            Assert.Equal(RequestResult.Done, done.Result);
            Assert.Equal(["unseen"], (await _client.Run(B, key, "GET")).Done());
        },
        settings: "kv-store.cluster.policy = lww");

    [Fact]
    public void A_bucket_that_needs_no_majority_is_writable_on_a_single_node() => Run(
        async () =>
        {
            _cluster.Isolate(B);
            await Wait(10);
            Assert.Equal(["1"], (await _client.Run(B, KeyOfA(), "INCR")).Done());
            Assert.Equal(0, Elections);
        },
        settings: "kv-store.quorum { r = 1, w = 1 }");

    [Fact]
    public void The_minority_side_of_a_sloppy_bucket_stays_writable() => Run(
        async () =>
        {
            var key = KeyOfA();
            (await _client.Set(A, key, "0")).Done();
            var fallback = IndexOf(_cluster.Ring(A)!.PreferenceList(key, 3).Fallbacks[0]);
            await Wait(5);
            _cluster.Split([A, fallback]);

            // The write waits while the majority is only silent, which may have stored it. Later writes use the fallback.
            await Wait(2);
            var write = _client.Set(fallback, key, "1");
            Assert.True(_cluster.Node(A)!.IsReachable(_cluster.Id(B)));
            Assert.Equal(RequestResult.Unknown, (await write).Result);
            Assert.False(_cluster.Node(A)!.IsReachable(_cluster.Id(B)));
            (await _client.Set(fallback, key, "2")).Done();
            await Wait(10);
            (await _client.Set(A, key, "3")).Done();
            Assert.Equal(["3"], (await _client.Run(fallback, key, "GET")).Done());
        },
        nodes: 5);

    [Fact]
    public void A_leader_that_has_promised_a_higher_term_does_not_continue_with_a_fallback() => Run(
        async () =>
        {
            var key = KeyOfA();
            (await _client.Set(A, key, "0")).Done();
            var nodes = _cluster.Ring(A)!.PreferenceList(key, 3);
            var fallback = IndexOf(nodes.Fallbacks[0]);
            await Wait(5);
            _cluster.Split([A, fallback]);
            await Wait(2);
            var write = _client.Set(fallback, key, "1");
            await Wait(0.1);

            var higher = new Term((await PromisedBy(A, key)).Number + 1, nodes.Primaries[1]);
            var request = new LeaderProtocol.PromiseTerm(nodes.Partition, higher);
            foreach (var primary in nodes.Primaries.Select(IndexOf))
                await _cluster.Replicas(primary).Ask<LeaderProtocol.TermPromised>(request, Timeout.InfiniteTimeSpan);

            Assert.Equal(RequestResult.Unknown, (await write).Result);
            _cluster.HealAll();
            Assert.Empty(await Convergence.Check(_world, _cluster, [key]));
            Assert.Equal(["0"], (await _client.Get(A, key)).Done());
        },
        nodes: 5);

    [Fact]
    public void One_lost_link_starts_no_duel_and_the_third_primary_relays() => Run(async () =>
    {
        var counter = KeyOfA();
        (await _client.Run(B, counter, "INCR")).Done();
        _world.Network.Partition([_cluster.Machine(A)], [_cluster.Machine(B)]);
        Assert.Equal(["2"], (await _client.Run(B, counter, "INCR")).Done());
        var elections = Elections;

        for (var count = 3; count < 60; count++)
        {
            Assert.Equal([$"{count}"], (await _client.Run(count % 3, counter, "INCR")).Done());
            await Wait(0.2);
        }
        Assert.Equal(elections, Elections);
        Assert.Equal(0, _cluster.Node(B)!.Requests.Elections);
    });

    [Fact]
    public void When_all_disks_stall_no_node_is_slow_and_the_leader_stays() => Run(async () =>
    {
        var counter = KeyOfA();
        (await _client.Run(B, counter, "INCR")).Done();
        await Wait(1);
        for (var node = A; node <= C; node++) _cluster.Machine(node).SyncDelay = TimeSpan.FromSeconds(1);

        for (var count = 2; count < 6; count++) Assert.Equal([$"{count}"], (await _client.Run(B, counter, "INCR")).Done());
        Assert.Equal(1, Elections);
        Assert.Equal(SlowReason.None, _cluster.Node(B)!.SlowReasonOf(_cluster.Node(A)!.Settings.Id));
    });

    [Fact]
    public void Leadership_returns_after_a_period_of_good_health() => Run(async () =>
    {
        var counter = KeyOfA();
        (await _client.Run(B, counter, "INCR")).Done();
        _cluster.Machine(A).Pause();
        (await _client.Run(B, counter, "INCR")).Done();
        _cluster.Machine(A).Resume();

        await KeepBusy(counter, NodeHealth.MinRecovery - TimeSpan.FromSeconds(1));
        Assert.Equal(1, _cluster.Node(A)!.Requests.Elections);
        await KeepBusy(counter, TimeSpan.FromSeconds(3));
        Assert.Equal(2, _cluster.Node(A)!.Requests.Elections);
        Assert.Equal(3, Elections);
    });

    public void Dispose() => _world.Dispose();

    private void Run(Func<Task> test, int nodes = 3, string settings = "")
    {
        _cluster = new SimulatedCluster(_world, nodes, settings);
        _client = new SingleAttempts(_world, _cluster);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await Wait(2);
            await test();
        });
    }

    private Task Wait(double seconds) => _world.Delay(TimeSpan.FromSeconds(seconds));

    private int IndexOf(NodeId node) => Enumerable.Range(0, _cluster.Count).Single(i => _cluster.Node(i)!.Settings.Id == node);

    /// <summary>Returns a new key whose first primary is A.</summary>
    private BucketKey KeyOfA()
    {
        while (true)
        {
            var key = SingleAttempts.KeyOf($"key{++_keys}");
            if (IndexOf(_cluster.Ring(B)!.PreferenceList(key, 3).Primaries[0]) == A) return key;
        }
    }

    private async Task<Term> PromisedBy(int node, BucketKey key)
    {
        var oldest = new LeaderProtocol.PromiseTerm(_cluster.Ring(node)!.PartitionOf(key), new Term(1, NodeId.None));
        return (await _cluster.Replicas(node).Ask<LeaderProtocol.TermPromised>(oldest, Timeout.InfiniteTimeSpan)).Term;
    }

    /// <summary>A new process has no record of being slow, so it leads again at once.</summary>
    private async Task RestartA()
    {
        await _cluster.Stop(A);
        await _cluster.Start(A);
        await _cluster.Connected();
        await Wait(2);
    }

    private async Task KeepBusy(BucketKey counter, TimeSpan time)
    {
        for (var end = _world.Now + time; _world.Now < end; await Wait(0.1)) (await _client.Run(B, counter, "INCR")).Done();
    }

    private void Inflict(Fault fault)
    {
        var a = _cluster.Machine(A);
        var others = new[] { _cluster.Machine(B), _cluster.Machine(C) };
        if (fault == Fault.Freeze) a.Pause();
        else if (fault == Fault.CannotSend) _world.Network.CutOneWay(a, others);
        else foreach (var other in others) _world.Network.CutOneWay(other, [a]);
    }

    private void Heal()
    {
        _cluster.Machine(A).Resume();
        _cluster.HealAll();
    }

    private static PeerRequest FromRouter(LeaderProtocol.RoutedRequest attempt) => new(RequestOrigin.ThisNode, attempt);
}
