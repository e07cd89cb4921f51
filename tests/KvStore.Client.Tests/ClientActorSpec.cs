using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit.Xunit2;
using KvStore.Client.Connection;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Client.Tests;

/// <summary>Tests the client against scripted nodes that stay silent, refuse, or return stale states or other rings.</summary>
public sealed class ClientActorSpec : TestKit, IAsyncLifetime
{
    /// <summary>No attempt times out on an overloaded machine, which would add attempts and make outcomes unknown.</summary>
    private static readonly KvClientOptions Options = new()
    {
        RequestTimeout = TimeSpan.FromMinutes(1),
        AttemptTimeout = TimeSpan.FromSeconds(30),
        HedgeReads = false,
    };

    private static readonly Incarnation Writer = Incarnation.Of(Rings.Node(1), 1, 1);
    private static readonly BucketKey NewKey = new(BucketName.Create("new"), Key.Of("k"));

    private readonly ScriptedNode[] _nodes = [new(), new(), new()];

    public ClientActorSpec()
        : base(ConfigurationFactory.ParseString(ShiftedClock.AheadBy(0)).WithFallback(KvClient.Configuration))
    {
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    [Fact]
    public async Task A_write_that_times_out_is_sent_to_another_node_under_the_same_id()
    {
        // Without a third attempt, the client waits for the second node's reply however late it is.
        var (ring, client) = Connected(Options with { AttemptTimeout = TimeSpan.FromSeconds(1), MaxAttempts = 2 });
        var order = ring.PreferenceList(Rings.SomeKey, 3).Primaries;
        NodeOf(order[1]).Answer = Stored;

        var result = await Write(client);

        Assert.Equal(WriteStatus.Done, result.Status);
        Assert.Equal(2, result.Attempts);
        await AwaitAssertAsync(() => Assert.NotEmpty(NodeOf(order[0]).Asked), Options.RequestTimeout);
        Assert.Equal(Assert.Single(NodeOf(order[0]).Asked), Assert.Single(NodeOf(order[1]).Asked));
    }

    [Fact]
    public async Task An_unanswered_write_has_an_unknown_outcome()
    {
        var (_, client) = Connected();

        var result = await Write(client, TimeSpan.FromMilliseconds(800));

        Assert.Equal(WriteStatus.Unknown, result.Status);
        Assert.Contains("The write may have been applied", result.Problem, StringComparison.Ordinal);
    }

    /// <summary>A slow connection changes the order of the nodes, so <see cref="RequestRunSpec"/> checks that.</summary>
    [Fact]
    public async Task A_busy_node_is_asked_again()
    {
        var (_, client) = Connected();
        foreach (var node in _nodes)
        {
            node.Answer = message =>
                node.Asked.Count > 1 ? Stored(message) : new ClientProtocol.Busy(((ClientProtocol.Put)message).Request);
        }

        var result = await Write(client);

        Assert.Equal(WriteStatus.Done, result.Status);
        Assert.Single(_nodes, node => node.Asked.Count == 2);
    }

    [Fact]
    public async Task A_strong_write_is_resent_as_a_repeat_once_an_attempt_may_have_applied_it()
    {
        var (_, client) = Connected();
        var repeats = new ConcurrentQueue<bool>();
        AllAnswer(message =>
        {
            var asked = (ClientProtocol.StrongKeyRequest)message;
            repeats.Enqueue(asked.IsRepeat);
            return repeats.Count switch
            {
                1 => new ClientProtocol.Busy(asked.Request),
                2 => new ClientProtocol.StrongKeyDone(asked.Request, new StrongOutcome.Unknown(StrongFailure.NoMajority)),
                _ => new ClientProtocol.StrongKeyDone(
                    asked.Request, new StrongOutcome.Unknown(StrongFailure.TooManyChangesSince)),
            };
        });

        var call = client.Call<StrongResult>(
            new StrongCall(Rings.SomeKey, new StrongOperation.Put(Encoding.UTF8.GetBytes("v")), Options.RequestTimeout));
        await EndAttempt(client, isSent: () => repeats.Count == 2);
        var result = await call;

        Assert.Equal([false, false, true], repeats);
        Assert.Equal((StrongStatus.Unknown, 3), (result.Status, result.Attempts));
    }

    [Fact]
    public async Task A_request_waits_for_nodes_that_have_not_yet_learned_of_a_new_bucket()
    {
        var (ring, client) = Connected();
        client.Tell(new ClientProtocol.RingReply(Rings.WithBucket(ring, NewKey.Bucket)));
        var asked = 0;
        AllAnswer(message => Interlocked.Increment(ref asked) <= 2 * Options.MaxAttempts ? NoBucket(message) : Stored(message));

        var result = await client.Call<WriteResult>(NewWrite(PutOptions.Default, TimeSpan.FromMinutes(1)) with { Key = NewKey });

        Assert.Equal((WriteStatus.Done, 2 * Options.MaxAttempts + 1), (result.Status, result.Attempts));
    }

    [Fact]
    public async Task An_unanswered_request_for_a_fresh_ring_is_repeated()
    {
        var (ring, client) = Connected();
        var fresh = new ClientProtocol.GetRing(RingEpoch.None);
        var asked = 0;
        foreach (var node in _nodes)
        {
            node.ServesRing = ask => ask == fresh && Interlocked.Increment(ref asked) > 2;
            node.Ring = ring;
        }

        var known = await client.Call<ClientActor.RingKnown>(ClientActor.AskRing.Instance, Options.RequestTimeout);

        Assert.Equal(ring.Epoch, known.Ring.Epoch);
    }

    [Fact]
    public async Task A_late_reply_to_one_request_for_a_fresh_ring_does_not_answer_the_next()
    {
        await using var silentContact = new ScriptedNode();
        var client = Sys.ActorOf(ClientActor.Props(Options, [Address.Parse($"akka.tcp://kv@{silentContact.HostAndPort}")]));
        var ring = Rings.Of(3, [.. _nodes.Select(node => node.HostAndPort)]);
        client.Tell(new ClientProtocol.RingReply(ring));
        using var nextQuestion = new ManualResetEventSlim();
        var asked = 0;
        foreach (var node in _nodes)
        {
            node.Ring = ring;
            node.ServesRing = ask => ask.Equals(new ClientProtocol.GetRing(RingEpoch.None)) && Serves();
        }

        await client.Call<ClientActor.RingKnown>(ClientActor.AskRing.Instance, Options.RequestTimeout);
        foreach (var node in _nodes) node.Ring = Rings.Later(ring);
        var next = client.Call<ClientActor.RingKnown>(ClientActor.AskRing.Instance, Options.RequestTimeout);
        nextQuestion.Set();

        Assert.Equal(Rings.Later(ring).Epoch, (await next).Ring.Epoch);

        // Each question asks two nodes. The first reply is held back, and the second question's requests are lost.
        bool Serves()
        {
            var number = Interlocked.Increment(ref asked);
            if (number == 1) nextQuestion.Wait();
            return number is <= 2 or > 4;
        }
    }

    [Fact]
    public async Task A_late_reply_to_a_repeated_request_for_a_fresh_ring_does_not_answer_the_next()
    {
        await using var silentContact = new ScriptedNode();
        var client = Sys.ActorOf(ClientActor.Props(Options, [Address.Parse($"akka.tcp://kv@{silentContact.HostAndPort}")]));
        var node = _nodes[0];
        var ring = Rings.Of(1, [node.HostAndPort]);
        client.Tell(new ClientProtocol.RingReply(ring));
        using var repeated = new ManualResetEventSlim();
        using var nextQuestion = new ManualResetEventSlim();
        var isHeld = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var asked = 0;
        node.Ring = ring;
        node.ServesRing = ask => ask.Equals(new ClientProtocol.GetRing(RingEpoch.None)) && Serves();

        var first = client.Call<ClientActor.RingKnown>(ClientActor.AskRing.Instance, Options.RequestTimeout);
        client.Tell(RingFollower.LookForRing.Instance);
        client.Tell(RingFollower.LookForRing.Instance);
        repeated.Set();
        await Task.WhenAll(first, isHeld.Task);
        node.Ring = Rings.Later(ring);
        var next = client.Call<ClientActor.RingKnown>(ClientActor.AskRing.Instance, Options.RequestTimeout);
        nextQuestion.Set();

        Assert.Equal(Rings.Later(ring).Epoch, (await next).Ring.Epoch);

        // The first question's own two requests are answered. The reply to their repetition is held back.
        bool Serves()
        {
            repeated.Wait();
            if (++asked < 3) return true;
            isHeld.TrySetResult();
            nextQuestion.Wait();
            return true;
        }
    }

    [Fact]
    public async Task After_a_bucket_change_the_client_does_not_rely_on_an_older_ring()
    {
        var (ring, client) = Connected();
        var created = Rings.WithBucket(ring, NewKey.Bucket);
        var asked = 0;
        AllAnswer(message => message is ClientProtocol.ChangeBucket change
            ? new ClientProtocol.BucketChanged(change.Request, ClientProtocol.BucketOutcome.Done, "", created.Epoch)
            : Interlocked.Increment(ref asked) == 1 ? NoBucket(message) : Stored(message));
        var create = new BucketChange.Create(NewKey.Bucket, BucketPolicy.Siblings, Quorum.OfMajorities(3));
        await client.Call<BucketResult>(new BucketCall(create, Options.RequestTimeout));

        var listed = client.Call<ClientActor.RingKnown>(ClientActor.AskRing.Instance, Options.RequestTimeout);
        client.Tell(new ClientProtocol.RingReply(ring));
        var result = await client.Call<WriteResult>(NewWrite(PutOptions.Default, Options.RequestTimeout) with { Key = NewKey });
        client.Tell(new ClientProtocol.RingReply(created));

        Assert.Equal((WriteStatus.Done, 2), (result.Status, result.Attempts));
        Assert.Equal(created.Epoch, (await listed).Ring.Epoch);
    }

    [Fact]
    public async Task A_request_fails_when_the_client_learns_that_its_bucket_was_dropped()
    {
        var (ring, client) = Connected();
        client.Tell(new ClientProtocol.RingReply(Rings.WithBucket(ring, NewKey.Bucket)));
        AllAnswer(message =>
        {
            foreach (var node in _nodes) node.Ring = Rings.Later(Rings.Later(ring));
            return NoBucket(message);
        });

        var result = await client.Call<WriteResult>(NewWrite(PutOptions.Default, TimeSpan.FromMinutes(1)) with { Key = NewKey });

        Assert.Equal(WriteStatus.NotDone, result.Status);
        Assert.StartsWith("There is no bucket 'new'", result.Problem, StringComparison.Ordinal);
        Assert.Null((await RingOf(client)).Buckets.Find(NewKey.Bucket));
    }

    [Fact]
    public async Task An_invalid_request_fails_at_once()
    {
        var (_, client) = Connected();
        AllAnswer(
            message => new ClientProtocol.BadRequest(((ClientProtocol.Put)message).Request, "No such bucket. Nothing was done."));

        var result = await Write(client);

        Assert.Equal(WriteStatus.NotDone, result.Status);
        Assert.Equal(1, result.Attempts);
        Assert.StartsWith("No such bucket", result.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_slow_read_is_answered_by_a_second_node()
    {
        var (_, client) = Connected(Options with
        {
            HedgeReads = true,
            AttemptTimeout = TimeSpan.FromSeconds(20),
            RequestTimeout = TimeSpan.FromSeconds(30),
        });
        var asked = 0;
        AllAnswer(message => Interlocked.Increment(ref asked) == 1 ? null : Got(message, 1));

        var result = await Read(client, session: null);

        Assert.Equal("v1", result.Text);
        Assert.Equal(2, result.Attempts);
    }

    [Fact]
    public async Task A_session_asks_all_replicas_where_fewer_have_forgotten_what_it_has_seen()
    {
        var (_, client) = Connected();
        var session = new KvSession();
        AllAnswer(message => Got(message, 2));
        Assert.Equal("v2", (await Read(client, session)).Text);

        // A late reply to the first quorum must not pass for the reply of all primaries.
        AllAnswer(message => ((ClientProtocol.Get)message).Quorum is { R: 3 } ? Got(message, 3) : Got(message, 1, primaries: 2));

        Assert.Equal("v3", (await Read(client, session)).Text);
        Assert.Equal("v1", (await Read(client, session: null)).Text);
    }

    [Fact]
    public async Task A_session_asks_one_replica_more_before_it_asks_all()
    {
        var (_, client) = Connected();
        var session = new KvSession();
        AllAnswer(message => Got(message, 2));
        await Read(client, session);

        // One replica has the state that the session has seen, and another is unreachable.
        AllAnswer(message => ((ClientProtocol.Get)message).Quorum switch
        {
            { R: 1 } => Got(message, 1, primaries: 1),
            { R: 2 } => Got(message, 2, primaries: 2),
            _ => Unreachable(message),
        });

        Assert.Equal("v2", (await Read(client, session, Quorum.Create(3, 1, 1))).Text);
    }

    [Fact]
    public async Task A_session_read_starts_over_when_some_primaries_do_not_answer()
    {
        var (_, client) = Connected();
        var session = new KvSession();
        AllAnswer(message => Got(message, 2));
        await Read(client, session);
        var asked = 0;
        AllAnswer(message => Interlocked.Increment(ref asked) > 6 ? Got(message, 2, primaries: 2)
            : ((ClientProtocol.Get)message).Quorum is { R: 3 } ? Unreachable(message) : Got(message, 1, primaries: 2));

        Assert.Equal("v2", (await Read(client, session)).Text);
    }

    [Fact]
    public async Task A_session_guarantee_that_cannot_be_met_fails_and_returns_no_stale_value()
    {
        var (_, client) = Connected();
        var session = new KvSession();
        AllAnswer(message => Got(message, 2));
        await Read(client, session);

        AllAnswer(message => Got(message, 1, primaries: 2));

        var result = await Read(client, session);
        Assert.Equal(ReadStatus.BehindSession, result.Status);
        Assert.Empty(result.Siblings);
    }

    [Fact]
    public async Task A_session_reads_its_own_writes()
    {
        var (_, client) = Connected();
        var session = new KvSession();
        AllAnswer(message => message is ClientProtocol.Put ? Stored(message) : Got(message, 1, primaries: 2));
        await client.Call<WriteResult>(NewWrite(new PutOptions { Session = session }, Options.RequestTimeout));

        Assert.Equal(ReadStatus.BehindSession, (await Read(client, session)).Status);
    }

    [Fact]
    public async Task A_write_of_unknown_outcome_is_not_required_by_later_session_reads()
    {
        var (_, client) = Connected();
        var session = new KvSession();
        AllAnswer(message => message is ClientProtocol.Put put
            ? new ClientProtocol.PutDone(
                put.Request, RequestResult.Unknown, PutReason.Timeout, Refusal.None, default, new Dot(Writer, 9))
            : Got(message, 1));
        var written = await client.Call<WriteResult>(NewWrite(new PutOptions { Session = session }, Options.RequestTimeout));

        Assert.Equal(WriteStatus.Unknown, written.Status);
        Assert.Equal("v1", (await Read(client, session)).Text);
    }

    [Fact]
    public async Task A_session_accepts_that_a_key_is_gone_when_all_primaries_agree()
    {
        var (_, client) = Connected();
        var session = new KvSession();
        AllAnswer(message => Got(message, 2));
        await Read(client, session);

        AllAnswer(message => new ClientProtocol.GetDone(
            ((ClientProtocol.Get)message).Request, GetResult.Done, SiblingSet.Empty, new OperationTally(3, 0, 0, 0, 0)));

        Assert.Equal(ReadStatus.Absent, (await Read(client, session)).Status);
        Assert.Equal(0, session.Count);
    }

    [Fact]
    public async Task A_newer_ring_is_followed_and_one_of_another_cluster_is_not()
    {
        var (ring, client) = Connected(Options with { RingRefresh = TimeSpan.FromMilliseconds(100) });
        var later = Rings.Later(ring);
        foreach (var node in _nodes) node.Ring = later;

        await AwaitAssertAsync(async () => Assert.Equal(later.Epoch, (await RingOf(client)).Epoch), Options.RequestTimeout);
        client.Tell(
            new ClientProtocol.RingReply(new Ring(new ClusterId(9, 9), later.Epoch.Next(), 3, later.Members, later.Owners)));

        Assert.Equal(later.Epoch, (await RingOf(client)).Epoch);
    }

    [Fact]
    public async Task A_request_beyond_the_in_flight_limit_fails_at_once()
    {
        var (_, client) = Connected(Options with { MaxInFlight = 1 });
        var waiting = Write(client);

        var second = await Write(client);

        Assert.Equal(WriteStatus.NotDone, second.Status);
        Assert.Contains("MaxInFlight", second.Problem, StringComparison.Ordinal);
        client.Tell(ClientActor.End.Instance);
        Assert.Equal(WriteStatus.Unknown, (await waiting).Status);
    }

    [Fact]
    public async Task A_restarted_client_never_reuses_a_request_id()
    {
        var (ring, client) = Connected();
        AllAnswer(Stored);
        Assert.Equal(WriteStatus.Done, (await Write(client)).Status);
        Fail(client);

        var early = await Write(client, TimeSpan.FromMilliseconds(100));
        Assert.Equal(WriteStatus.NotDone, early.Status);
        Assert.Contains("not connected", early.Problem, StringComparison.Ordinal);
        var waiting = Write(client);
        client.Tell(new ClientProtocol.RingReply(ring));
        Assert.Equal(WriteStatus.Done, (await waiting).Status);

        var asked = _nodes.SelectMany(node => node.Asked).ToList();
        Assert.Equal(2, asked.Distinct().Count());
    }

    [Fact]
    public async Task Requests_in_flight_when_a_client_restarts_have_an_unknown_outcome()
    {
        var (_, client) = Connected();
        var waiting = Write(client);
        Fail(client);

        Assert.Equal(WriteStatus.Unknown, (await waiting).Status);
    }

    [Fact]
    public async Task A_command_that_may_have_run_is_resent_as_a_repeat_and_never_reported_as_not_done()
    {
        var client = ClientOf([.. _nodes.Select(node => node.HostAndPort)]);
        var asked = new ConcurrentQueue<ClientProtocol.RunCommand>();
        AllAnswer(message =>
        {
            if (message is not ClientProtocol.RunCommand run) return null;
            asked.Enqueue(run);
            return new ClientProtocol.CommandDone(
                run.Request, run.IsRepeat ? RequestResult.NotDone : RequestResult.Unknown, CommandFailure.StaleRing, default);
        });

        foreach (var sequence in (ulong[])[1, 2])
        {
            var call = Run(client);
            await EndAttempt(client, isSent: () => asked.Any(run => run.Request.Sequence == sequence));
            Assert.Equal(WriteStatus.Unknown, (await call).Status);
        }

        Assert.Equal([1UL, 2UL], asked.Where(run => !run.IsRepeat).Select(run => run.Request.Sequence));
        Assert.Contains(asked, run => run.IsRepeat);
        Assert.All(asked, run => Assert.Equal(run.Request.Sequence - 1, run.Settled));
    }

    [Fact]
    public async Task A_command_for_a_node_that_cannot_be_connected_to_is_reported_as_not_done()
    {
        var addresses = _nodes.Select(node => node.HostAndPort).ToArray();
        foreach (var node in _nodes) await node.DisposeAsync();
        var client = ClientOf(addresses);

        Assert.Equal(WriteStatus.NotDone, (await Run(client, seconds: 0.3)).Status);
    }

    [Fact]
    public async Task Nothing_is_sent_to_a_cluster_of_an_earlier_release()
    {
        var (ring, client) = Connected();
        client.Tell(new ClientProtocol.RingReply(ring.Next(level: ClusterVersion.Lowest - 1)));

        var refused = await Run(client);

        Assert.Equal(WriteStatus.NotDone, refused.Status);
        Assert.Contains("Upgrade all nodes", refused.Problem, StringComparison.Ordinal);
        Assert.All(_nodes, node => Assert.Empty(node.Asked));
    }

    /// <summary>After an unknown outcome, the client waits until the attempt can no longer start. This skips that time.</summary>
    private async Task EndAttempt(IActorRef client, Func<bool> isSent)
    {
        await AwaitAssertAsync(() => Assert.True(isSent()), Options.RequestTimeout);
        ((ShiftedClock)Sys.Scheduler).Skip(Options.AttemptTimeout);
        client.Tell(WakeTimer.Wake.Instance);
    }

    private IActorRef ClientOf(string[] addresses)
    {
        var client = Sys.ActorOf(ClientActor.Props(
            Options with { MaxAttempts = 3 }, [Address.Parse($"akka.tcp://kv@{addresses[0]}")]));
        client.Tell(new ClientProtocol.RingReply(Rings.Of(3, addresses)));
        return client;
    }

    private static Task<CommandOutcome> Run(IActorRef client, double seconds = 60) =>
        client.Call<CommandOutcome>(new CommandCall(Rings.SomeKey, new byte[1], TimeSpan.FromSeconds(seconds)));

    /// <summary>Sends an invalid message, which makes the actor fail.</summary>
    private static void Fail(IActorRef client) => client.Tell(new ClientProtocol.RingReply(null!));

    private (Ring Ring, IActorRef Client) Connected(KvClientOptions? options = null)
    {
        var contact = Address.Parse($"akka.tcp://kv@{_nodes[0].HostAndPort}"); // It has no receptionist.
        var client = Sys.ActorOf(ClientActor.Props(options ?? Options, [contact]));
        var ring = Rings.Of(3, [.. _nodes.Select(node => node.HostAndPort)]);
        client.Tell(new ClientProtocol.RingReply(ring));
        return (ring, client);
    }

    private ScriptedNode NodeOf(NodeId id) => _nodes[(int)id.Low - 1];

    private void AllAnswer(Func<IWireMessage, IWireMessage?> answer)
    {
        foreach (var node in _nodes) node.Answer = answer;
    }

    private static Task<WriteResult> Write(IActorRef client, TimeSpan? timeout = null) =>
        client.Call<WriteResult>(NewWrite(PutOptions.Default, timeout ?? Options.RequestTimeout));

    private static WriteCall NewWrite(PutOptions options, TimeSpan timeout) =>
        new(Rings.SomeKey, Encoding.UTF8.GetBytes("v"), options, timeout) { Mode = WriteMode.Overwrite };

    private static Task<ReadResult> Read(IActorRef client, KvSession? session, Quorum? quorum = null) =>
        client.Call<ReadResult>(
            new ReadCall(Rings.SomeKey, new GetOptions { Session = session, Quorum = quorum }, Options.RequestTimeout));

    private static async Task<Ring> RingOf(IActorRef client) =>
        (await client.Call<ClientActor.RingKnown>(ClientActor.AwaitRing.Instance, Options.RequestTimeout)).Ring;

    private static ClientProtocol.PutDone Stored(IWireMessage message) => new(
        ((ClientProtocol.Put)message).Request, RequestResult.Done, PutReason.None, Refusal.None, default, new Dot(Writer, 9));

    private static ClientProtocol.BadRequest NoBucket(IWireMessage message) =>
        new(((ClientProtocol.Put)message).Request, BadRequestCodec.NoBucket(NewKey.Bucket));

    private static ClientProtocol.GetDone Unreachable(IWireMessage message) => new(
        ((ClientProtocol.Get)message).Request, GetResult.QuorumImpossible, SiblingSet.Empty, default);

    /// <summary>Returns the state after the given number of writes.</summary>
    private static ClientProtocol.GetDone Got(IWireMessage message, ulong writes, int primaries = 3)
    {
        var dot = new Dot(Writer, writes);
        var state = SiblingSet.Of(VersionVector.Of(dot), [Sibling.OfValue(dot, Encoding.UTF8.GetBytes($"v{writes}"))]);
        return new(((ClientProtocol.Get)message).Request, GetResult.Done, state, new OperationTally(primaries, 0, 0, 0, 0));
    }
}
