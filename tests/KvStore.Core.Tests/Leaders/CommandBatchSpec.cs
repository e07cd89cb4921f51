using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;
using KvStore.Core.Tests.Transactions;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Leaders;

/// <summary>Tests batches as a replica runs them, using an increment function.</summary>
public sealed class CommandBatchSpec
{
    private static readonly RingEpoch Epoch = new(1, 1);
    private static readonly BucketDefinition Bucket = new(BucketName.Default, Epoch, BucketPolicy.Siblings, Quorum.Default, null);

    private readonly List<ReplicaEffect> _effects = [];
    private readonly Dictionary<Replica, SiblingSet> _held = [];
    private readonly Mandate _mandate = new(new Term(1, A), Placement.SitedRings.Of("abc", 3).PreferenceList(Partition, 3));
    private long _calls;

    private ReplicaTime Now { get; set; } = new(TimeSpan.FromSeconds(1), 1_000_000);

    [Fact]
    public void All_commands_of_a_batch_are_one_write_and_each_sees_the_one_before()
    {
        var batch = Run(Ready(A), Calls(1, 2, 3));
        Assert.Equal([1, 2, 3], batch.Calls.Select(call => call.Answer.Span[0]));
        Assert.Single(_effects.OfType<ReplicaEffect.Store>());
        Assert.Equal(3, Assert.Single(Minted().Siblings.ToArray()).Value.Span[0]);
    }

    [Fact]
    public void The_state_of_other_primaries_is_merged_before_the_commands_run()
    {
        var elsewhere = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(Dot(B, 1), new byte[] { 41 }));
        var batch = new CommandBatch([new(SomeKey) { PeerStates = [elsewhere] }], Bucket, Calls(1));
        Run(Ready(A), batch);
        Assert.Equal(42, batch.Calls[0].Answer.Span[0]);
        Assert.Single(Minted().Siblings.ToArray());
    }

    /// <summary>The first leader died after one other primary, the next leader, had stored its change.</summary>
    [Fact]
    public void A_replica_that_stored_a_change_replays_its_replies_and_does_not_rerun_the_commands()
    {
        var first = Run(Ready(A), Calls(7));
        var stored = Minted();
        var answers = first.Answers;
        _effects.Clear();

        var next = Ready(B);
        next.OnMerge(new CallId(++_calls), Epoch, SomeKey, stored, null, Now, _effects, new Replicated(Term.None, answers));
        Carry(next);
        var again = Run(next, [new BatchCall(new RequestId(1, 7), Count.One, TimeSpan.MaxValue) { IsRepeat = true }]);
        Assert.Equal((RequestResult.Done, 1), (again.Calls[0].Result, again.Calls[0].Answer.Span[0]));
        Assert.True(again.Keys[0].NeedsRepair);
        Assert.Equal(2, Run(next, Calls(8)).Calls[0].Answer.Span[0]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_reply_of_a_script_that_only_publishes_needs_one_state_and_marks_no_key(bool changesOtherKey)
    {
        var other = SomeKey with { Key = Key.Of("other") };
        var script = new BatchCall(new RequestId(1, 1), new NoChange { Publishes = true }, TimeSpan.MaxValue);
        var write = new BatchCall(new RequestId(1, 2), Count.One, TimeSpan.MaxValue) { KeyIndexes = [1] };
        var batch = new CommandBatch([new(SomeKey), new(other)], Bucket, changesOtherKey ? [script, write] : [script]);
        Run(Ready(A), batch);

        Assert.Equal(changesOtherKey ? other : SomeKey, Assert.Single(batch.States).Key);
        Assert.Equal(script.Request, batch.Answers[0].Request);
        Assert.False(batch.Keys[0].NeedsRepair);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(2, false)]
    public void A_script_that_only_publishes_takes_effect_only_if_another_primary_accepts_it(int keys, bool isAccepted)
    {
        var replica = Ready(A);
        var script = new NoChange { Publishes = true };
        Run(replica, new CommandBatch(
            [.. Enumerable.Range(0, keys).Select(key => new BatchKey(SomeKey with { Key = Key.Of($"{key}") }))], Bucket,
            [new BatchCall(new RequestId(1, 1), script, TimeSpan.MaxValue) { Mandate = _mandate }]));
        Assert.Empty(_effects.OfType<ReplicaEffect.Stored>());

        var proposal = Assert.Single(_effects.OfType<ReplicaEffect.Minted>()).Proposal!;
        _effects.Clear();
        replica.OnVerdict(proposal, isAccepted ? ProposalVerdict.Accepted : ProposalVerdict.Rejected, Now, _effects);
        Carry(replica);
        Assert.Equal((isAccepted ? 1 : 0, 0), (replica.CachedReplies.Count, replica.PendingCalls));
    }

    [Fact]
    public void A_change_that_the_next_leader_skipped_is_not_answered_as_done()
    {
        var third = Ready(C);
        Merge(third, Run(Ready(A), Calls(7)));
        Merge(third, Run(Ready(B), Calls(8)));
        Run(third, Calls(9));
        var again = Run(third, [new BatchCall(new RequestId(1, 7), Count.One, TimeSpan.MaxValue) { IsRepeat = true }]);
        Assert.Equal(RequestResult.Unknown, again.Calls[0].Result);
    }

    [Fact]
    public void The_last_change_of_a_dead_leader_whose_clock_was_ahead_does_not_hide_those_of_the_next()
    {
        var first = Ready(A);
        var next = Ready(B);
        At(second: 1, ahead: 10);
        var known = Run(first, Calls(1));
        At(second: 1, ahead: 0);
        Merge(next, known);
        At(second: 2, ahead: 10);
        var unsent = Run(first, Calls(2));

        At(second: 3, ahead: 0);
        Run(next, Calls(3, 4, 5));
        Merge(next, unsent);
        Assert.Equal(5, Run(next, Calls(6)).Calls[0].Answer.Span[0]);

        void At(int second, int ahead) => Now = new ReplicaTime(TimeSpan.FromSeconds(second), 1_000_000 + 1000 * (second + ahead))
        {
            Majority = new MajorityTime { Reached = 1_000_000 + 1000 * second },
        };
    }

    [Fact]
    public void A_leader_that_has_read_no_other_clock_yet_changes_nothing()
    {
        var leader = Ready(A);
        Now = Now with { Majority = MajorityTime.Unknown };
        Run(leader, [new BatchCall(new RequestId(1, 1), Count.One, TimeSpan.MaxValue) { Mandate = _mandate }]);
        Assert.Equal(Refusal.NotReady, Assert.Single(_effects.OfType<ReplicaEffect.Refused>()).Refusal);
        Assert.Empty(_effects.OfType<ReplicaEffect.Minted>());
    }

    [Fact]
    public void A_reply_cached_by_another_primary_is_replayed_too()
    {
        var batch = new CommandBatch(
            [new(SomeKey)], Bucket, [new BatchCall(new RequestId(1, 7), Count.One, TimeSpan.MaxValue) { IsRepeat = true }]);
        batch.Keys[0].PeerReplies.Add(new CachedReply(new RequestId(1, 7), new byte[] { 9 }));
        Run(Ready(A), batch);
        Assert.Equal((RequestResult.Done, 9), (batch.Calls[0].Result, batch.Calls[0].Answer.Span[0]));
    }

    [Fact]
    public void A_repeated_command_with_no_cached_reply_is_unknown_and_changes_nothing()
    {
        var batch = Run(Ready(A), [new BatchCall(new RequestId(1, 7), Count.One, TimeSpan.MaxValue) { IsRepeat = true }]);
        Assert.Equal((RequestResult.Unknown, CommandFailure.Forgotten), (batch.Calls[0].Result, batch.Calls[0].Failure));
        Assert.Empty(_effects.OfType<ReplicaEffect.Store>());
    }

    [Fact]
    public void A_plain_write_between_two_batches_is_visible_to_the_second()
    {
        var replica = Ready(A);
        Run(replica, Calls(1));
        replica.OnCoordinate(
            new CallId(++_calls), Epoch, SomeKey, new WriteRequest { Value = new byte[] { 100 }, Mode = WriteMode.Overwrite },
            null, Now, _effects);
        Carry(replica);
        Assert.Equal(101, Run(replica, Calls(2)).Calls[0].Answer.Span[0]);
    }

    [Fact]
    public void A_reply_without_effect_is_cached_only_once_it_is_acknowledged()
    {
        var replica = Ready(A);
        var batch = Run(replica, [new BatchCall(new RequestId(1, 7), new NoChange(), TimeSpan.MaxValue)]);
        Assert.Equal(0, replica.CachedReplies.Count);
        batch.OnAcknowledged();
        Assert.Equal(1, replica.CachedReplies.Count);
    }

    [Fact]
    public void A_reply_without_effect_is_not_cached_if_its_term_ends_before_it_is_acknowledged()
    {
        var replica = Ready(A);
        var batch = Run(replica, [new BatchCall(new RequestId(1, 7), new NoChange(), TimeSpan.MaxValue) { Mandate = _mandate }]);
        replica.OnPromise(default, new Term(2, B), []);
        batch.OnAcknowledged();
        Assert.Equal(0, replica.CachedReplies.Count);
    }

    [Fact]
    public void A_reply_without_effect_is_not_replayed_in_a_later_term()
    {
        var replica = Ready(A);
        RequestId[] requests = [new(1, 1), new(1, 2), new(1, 3), new(1, 4)];
        Run(replica, Calls(1, 2));
        Run(replica, [new BatchCall(requests[2], new NoChange(), TimeSpan.MaxValue)]).OnAcknowledged();
        replica.OnPromise(default, new Term(1, B), []);
        Run(replica, [new BatchCall(requests[3], new NoChange(), TimeSpan.MaxValue)]).OnAcknowledged();
        replica.CachedReplies.Settle(session: 1, upTo: 1);
        Assert.Equal([requests[1], requests[3]], replica.CachedReplies.FindAll([.. requests]).Select(reply => reply.Request));
    }

    [Theory]
    [InlineData(true, new byte[] { 1 })]
    [InlineData(false, new byte[0])]
    public void A_reply_without_effect_never_replaces_that_of_a_later_attempt(bool hasChange, byte[] reply)
    {
        var first = Ready(A);
        var request = new RequestId(1, 7);
        Run(first, [new BatchCall(request, new NoChange(), TimeSpan.MaxValue)]).OnAcknowledged();
        var applied = Run(Ready(B), Calls(7));
        if (hasChange) Merge(first, applied);

        var repeat = new BatchCall(request, Count.One, TimeSpan.MaxValue) { IsRepeat = true };
        var batch = new CommandBatch([new(SomeKey)], Bucket, [repeat]);
        batch.Keys[0].PeerReplies.AddRange(applied.Answers);
        Run(first, batch);
        Assert.Equal(hasChange ? RequestResult.Done : RequestResult.Unknown, repeat.Result);
        Assert.Equal(reply, repeat.Answer.ToArray());
    }

    [Fact]
    public void Only_a_majority_of_the_primaries_confirms_the_term_of_unchanged_keys()
    {
        var replica = Ready(A);
        Run(replica, Calls(1));
        var call = new BatchCall(new RequestId(1, 2), new NoChange(), TimeSpan.MaxValue) { Mandate = _mandate };
        var batch = Run(replica, new CommandBatch([new(SomeKey)], Bucket, [call]) { HasSites = true });
        Assert.True(batch.IsUnconfirmed(acknowledged: 1, primaries: 3));
        Assert.False(batch.IsUnconfirmed(acknowledged: 2, primaries: 3));
    }

    [Fact]
    public void A_repeated_read_runs_again_without_a_cached_reply()
    {
        var read = new BatchCall(new RequestId(1, 1), new NoChange { OnlyReads = true }, TimeSpan.MaxValue) { IsRepeat = true };

        Run(Ready(A), [read]);

        Assert.Equal(RequestResult.Done, read.Result);
    }

    [Fact]
    public void A_script_that_misses_a_key_postpones_all_calls_and_nothing_is_stored()
    {
        var script = new NoChange { MissingKeys = [SomeKey with { Key = Key.Of("undeclared") }] };

        var batch = Run(Ready(A), [CallOf(script), .. Calls(2)]);

        Assert.All(batch.Calls, call => Assert.NotNull(call.Postponement));
        Assert.Empty(_effects.OfType<ReplicaEffect.Store>());
    }

    [Fact]
    public void A_reply_without_effect_is_not_cached_after_its_mandate_is_revoked()
    {
        var replica = Ready(A);
        var pop = new BatchCall(new RequestId(1, 1), new NoChange(), TimeSpan.MaxValue) { Mandate = _mandate };
        var batch = Run(replica, [pop]);

        _mandate.Revoke();
        batch.OnAcknowledged();

        Assert.False(replica.CachedReplies.TryFind(pop.Request, out _));
    }

    [Fact]
    public void Unchanged_keys_above_the_size_limit_go_to_a_second_site_one_at_a_time()
    {
        var replica = Ready(A);
        var large = Sibling.OfValue(Dot(B, 1), new byte[BatchLimits.MaxWrittenBytes]);
        _held[replica] = SiblingSet.Empty.Update(VersionVector.Empty, large);
        var other = SomeKey with { Key = Key.Of("other") };
        var call = new BatchCall(new RequestId(1, 1), new NoChange(), TimeSpan.MaxValue) { KeyIndexes = [0, 1] };

        var batch = Run(replica, new CommandBatch([new(SomeKey), new(other)], Bucket, [call]) { HasSites = true });

        Assert.Equal(SomeKey, Assert.Single(batch.States).Key);
    }

    [Fact]
    public void A_command_whose_change_is_too_large_is_refused_and_stores_nothing()
    {
        var tooLarge = CallOf(new TestPart(_ => new KeyContent(true, new byte[BatchLimits.MaxWrittenBytes], 0)));

        Run(Ready(A), [tooLarge]);

        Assert.Equal(RequestResult.NotDone, tooLarge.Result);
        Assert.Equal(CommandFailure.OverBudget, tooLarge.Failure);
        Assert.Empty(_effects.OfType<ReplicaEffect.Store>());
    }

    [Fact]
    public void The_default_time_to_live_applies_to_a_key_but_not_to_the_record_of_a_transaction()
    {
        var expiring = Bucket with { DefaultTtl = TimeSpan.FromSeconds(1) };
        var record = TestPart.Prepare(1, TestPart.Increment).Record;

        Run(Ready(A), new CommandBatch([new(SomeKey)], expiring, Calls(1)));
        Assert.Equal(Now.WallMilliseconds + 1000, Minted().Siblings[0].ExpiresAt);

        Run(Ready(A), new CommandBatch([new(record)], expiring, Calls(2)));
        Assert.Equal(0, Minted().Siblings[0].ExpiresAt);
    }

    private static BatchCall CallOf(IKeyFunction function) => new(new RequestId(1, 1), function, TimeSpan.MaxValue);

    private static BatchCall[] Calls(params ulong[] numbers) =>
        [.. numbers.Select(number => new BatchCall(new RequestId(1, number), Count.One, TimeSpan.MaxValue))];

    private CommandBatch Run(Replica replica, IReadOnlyList<BatchCall> calls) =>
        Run(replica, new CommandBatch([new(SomeKey)], Bucket, calls));

    private CommandBatch Run(Replica replica, CommandBatch batch)
    {
        _effects.Clear();
        replica.OnBatch(new CallId(++_calls), Epoch, batch, Now, _effects);
        Carry(replica);
        return batch;
    }

    private void Merge(Replica replica, CommandBatch batch)
    {
        _effects.Clear();
        replica.OnMerge(
            new CallId(++_calls), Epoch, SomeKey, batch.States[0].Set, null, Now, _effects,
            new Replicated(Term.None, batch.Answers));
        Carry(replica);
    }

    private SiblingSet Minted() => _effects.OfType<ReplicaEffect.Minted>().Last().Set;

    /// <summary>Creates a primary of an empty partition, with an incarnation.</summary>
    private Replica Ready(NodeId node)
    {
        var replica = new Replica(
            Partition, ReplicaMeta.New with { Fence = Epoch }, stoppedCleanly: false, new HashTree(1), new ReplicaOptions());
        replica.Start(_effects);
        replica.OnIncarnationBegun(FirstOf(node), 1000, Now, _effects);
        _effects.Clear();
        return replica;
    }

    /// <summary>Performs the effects against a disk that starts empty and stores immediately.</summary>
    private void Carry(Replica replica)
    {
        for (var i = 0; i < _effects.Count; i++)
        {
            if (_effects[i] is ReplicaEffect.Load load)
                replica.OnLoaded(load.Key, new LoadResult(_held.GetValueOrDefault(replica, SiblingSet.Empty)), Now, _effects);
            if (_effects[i] is not ReplicaEffect.Store store) continue;
            _held[replica] = store.Set;
            replica.OnStored(store.Ticket, Now, _effects);
        }
    }

    /// <summary>A write that finds nothing to do, like a pop from an empty list.</summary>
    private sealed class NoChange : IKeyFunction
    {
        public bool Publishes { get; init; }

        public bool OnlyReads { get; init; }

        public ImmutableArray<BucketKey> MissingKeys { get; init; } = [];

        public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> made, ReplicaTime time) => new byte[1];
    }

    /// <summary>Increments a one-byte number and returns it.</summary>
    private sealed class Count : IKeyFunction
    {
        public static readonly Count One = new();

        public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> made, ReplicaTime time)
        {
            byte[] after = [(byte)(found[0].Exists ? found[0].Bytes.Span[0] + 1 : 1)];
            made[0] = new KeyContent(true, after, 0);
            return after;
        }
    }
}
