using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Core.Tests.Objects;
using KvStore.Core.Tests.Replication;
using KvStore.Core.Transactions;
using static KvStore.Core.Tests.Nodes;
using static KvStore.Core.Tests.Transactions.TestPart;

namespace KvStore.Core.Tests.Transactions;

/// <summary>Tests one part on three replicas. Usually A prepares it, B stores it, and C misses it.</summary>
public sealed class PreparedPartSpec
{
    private readonly PartReplica _a = new(A), _b = new(B), _c = new(C);

    [Fact]
    public void A_commit_is_not_taken_for_a_reaped_write()
    {
        var commit = PrepareOnTwo(Increment);
        _a.PushAll(_b);
        Assert.True(_a.State.IsEmpty);
        _b.Receive(_a.Finish(1, commit).States);
        Assert.Equal((1, 1), (CountIn(_a.State), CountIn(_b.State)));
        Assert.Equal(SomeKey, Assert.Single(_b.Keys));
        Assert.True(_a.Replica.Origins.Covers(_a.State.Context));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_restarted_replica_claims_no_reserved_dot(bool isClean)
    {
        PrepareOnTwo(Increment);
        _a.Restart(isClean);
        var first = Assert.Single(_a.Replica.Reserved.CheckOverdue()).Part.FirstDot;
        var claim = _a.Replica.SeenClaim;
        Assert.False(_a.Replica.Seen.Covers(first) || claim.Origins.Covers(first) || claim.Watermarks.Covers(first));
        Assert.False(_a.Replica.OnSeenRequest(PartReplica.Epoch, [])!.Value.Seen.Covers(first));
    }

    [Fact]
    public void A_former_primary_never_claims_its_reserved_dots()
    {
        PrepareOnTwo(Increment);
        var part = _a.Parts[0];
        _a.Step(() => _a.Replica.OnFence(CallId.None, new RingEpoch(1, 2), ReplicaRole.Fallback, _a.Effects));
        _a.Receive(PartRecords.EndOf(part, TransactionDecision.Expired(floor: 1)));
        Assert.Empty(_a.Parts);
        Assert.False(_a.Replica.Seen.Covers(part.FirstDot) || _a.Replica.ToRetire.Covers(part.FirstDot));
    }

    [Fact]
    public void Two_leaders_that_commit_apart_count_once()
    {
        var commit = PrepareOnTwo(Increment);
        _b.Finish(1, commit);
        _c.Finish(1, commit, reads: _a);
        Assert.Equal(1, CountIn(_c.State));
        Assert.True(_b.State.StateEquals(_c.State));
    }

    [Fact]
    public void A_replica_gives_up_a_committed_part_only_with_its_result()
    {
        var commit = PrepareOnTwo(Increment);
        var end = _b.Finish(1, commit).States[0];
        _a.Push(end.Key, _b);
        Assert.NotEqual(Refusal.None, _a.Receive([end]));
        _a.Receive(PartRecords.EndOf(Assert.Single(_a.Parts), commit));
        Assert.Equal((1, 0, 0), (CountIn(_a.State), _a.Parts.Length, _b.Parts.Length));
    }

    [Fact]
    public void Only_the_evaluation_that_the_decision_names_commits()
    {
        _b.Prepare(1, Increment);
        var commit = CommitOf(_a.Prepare(1, Increment, round: 2));
        _a.Finish(1, commit);
        _b.Finish(1, commit);
        _a.PushAll(_b);
        Assert.Equal((1, 0), (CountIn(_b.State), _b.Parts.Length));
    }

    [Fact]
    public void Late_steps_and_copies_of_an_earlier_round_change_nothing()
    {
        var first = _a.Prepare(1, Increment);
        _b.Receive(_a.Prepare(1, Increment, round: 3).States);
        _b.Receive(first.States);
        _b.Run(Finish(1, TransactionDecision.Abort, round: 2));
        Assert.Equal(StepOutcome.ReplyLost, ResultOf(_b.Prepare(1, Increment, round: 3)).Outcome);
        Assert.Equal(3, Assert.Single(_b.Parts).Round);
    }

    [Fact]
    public void A_reserved_object_is_not_reaped_when_it_expires()
    {
        _a.Run(new TestPart(found => WithFields(found, 0, 2) with { ExpiresAt = 1_000_001 }));
        var commit = CommitOf(_a.Prepare(1, found => WithFields(found, 2, 1)));
        _a.Now = new(TimeSpan.FromSeconds(100), 1_100_000);
        Assert.True(_a.Replica.CanReap(_a.State, _a.Now));
        Assert.False(_a.Replica.CanReap(SomeKey, _a.State, _a.Now));
        _a.Step(() => _a.Replica.OnReap(CallId.None, PartReplica.Epoch, SomeKey, _a.State.Hash, _a.Now, _a.Effects));
        _a.Finish(1, commit);
        Assert.Equal(3, _a.State.Cells.CountOf(ObjectType.Hash));
    }

    [Fact]
    public void A_leader_refuses_a_plain_write_of_a_reserved_key()
    {
        var commit = PrepareOnTwo(Increment);
        var write = new WriteRequest { Request = new RequestId(7, 1), Value = "5"u8.ToArray(), Mode = WriteMode.Overwrite };
        void Write() => _a.Replica.OnCoordinate(CallId.None, PartReplica.Epoch, SomeKey, write, null, _a.Now, _a.Effects);

        Assert.Equal(Refusal.Reserved, _a.Step(Write));
        _a.Finish(1, commit);
        Assert.Equal(Refusal.None, _a.Step(Write));
    }

    [Fact]
    public void A_primary_refuses_the_plain_write_of_a_leader_that_missed_the_part()
    {
        PrepareOnTwo(_ => null);
        Assert.Equal(Refusal.Reserved, _b.Receive([new(SomeKey, Single(C, 1))], new Term(2, C)));
        Assert.Equal(Refusal.None, _b.Receive([new(SomeKey, Single(C, 1))]));
    }

    [Fact]
    public void A_leader_waits_for_a_reported_part_until_it_has_the_result()
    {
        var commit = PrepareOnTwo(Increment);
        Assert.NotNull(_c.Run(new TestPart(Increment), reads: _b).Calls[0].Postponement);
        Assert.Equal(CommandFailure.Contention, ResultOf(_c.Run(Prepare(2, Increment, kind: StepKind.Read), _b)).Failure);
        Assert.Empty(_c.Finish(1, commit).States);
        Assert.NotNull(_c.Prepare(2, Increment, reads: _b).Calls[0].Postponement);
        _c.Finish(1, commit, reads: _b);
        _c.Run(new TestPart(Increment), reads: _b);
        Assert.Equal(2, CountIn(_c.State));
    }

    [Fact]
    public void A_leader_that_may_have_lost_a_result_waits_for_the_part_again()
    {
        _a.Finish(1, PrepareOnTwo(Increment));
        _a.Step(() => _a.Replica.OnDamageFound(SomeKey, _a.Effects));
        Assert.NotNull(_a.Run(new TestPart(Increment), reads: _b).Calls[0].Postponement);
    }

    [Fact]
    public void The_part_of_a_large_object_holds_its_change_and_is_stored_only_with_its_base()
    {
        _b.Receive(_a.Run(new TestPart(found => WithFields(found, 0, 2000))).States);
        var prepared = _a.Prepare(1, found => WithFields(found, 2000, 1));
        Assert.InRange(prepared.States.Sum(state => state.Set.ValueBytes()), 1, 1000);
        _b.Receive(prepared.States);
        _c.Receive(prepared.States);
        Assert.Empty(_c.Parts);
        Assert.Single(_c.Effects.OfType<ReplicaEffect.Fetch>());
        _a.Receive(_b.Finish(1, CommitOf(prepared)).States);
        Assert.Equal(2001, _a.State.Cells.On(_a, SomeKey).All(ObjectType.Hash).Count());
        Assert.Equal(_a.State.Hash, _b.State.Hash);
    }

    [Fact]
    public void A_commit_does_not_reach_an_emptied_bucket()
    {
        var commit = PrepareOnTwo(Increment);
        _a.Bucket = _a.Bucket with { CreatedAt = new RingEpoch(1, 2) };
        _b.Receive(_a.Finish(1, commit).States);
        Assert.Empty(_a.Keys.Concat(_b.Keys));
    }

    [Fact]
    public void A_repaired_result_does_not_reach_the_disk_before_lower_dots()
    {
        var leader = new ReplicaInTerm();
        var earlier = leader.Put(0, ReplicaInTerm.First);
        var batch = PrepareInTerm(leader);
        var result = PreparedPart.In(batch.States[0].Set)[0].Results()[0].Set;
        leader.Step(id => leader.Replica.OnMerge(id, ReplicaInTerm.Epoch, SomeKey, result, null, leader.Now, leader.Effects));
        Assert.Empty(leader.Of<ReplicaEffect.Store>());
        leader.Decide(earlier, ProposalVerdict.Accepted);
        Assert.Equal(SomeKey, leader.Of<ReplicaEffect.Store>()[2].Key);
    }

    [Fact]
    public void A_fetched_state_that_waits_behind_a_part_still_removes_the_mark_of_its_fetch()
    {
        var (_, pages, source) = new TestReplicaSet();
        source.Run(found => WithFields(found, from: 0, count: 10_000));
        var leader = new ReplicaInTerm(pages: pages);
        var earlier = leader.Put(0, ReplicaInTerm.First);
        PrepareInTerm(leader);
        var large = source.State;
        leader.Step(id => leader.Replica.OnMerge(id, ReplicaInTerm.Epoch, SomeKey, large, null, leader.Now, leader.Effects));
        var fetch = Assert.Single(leader.Of<ReplicaEffect.Fetch>()).Cells;
        pages.Drive(fetch);
        leader.Step(_ => leader.Replica.OnFetched(fetch, leader.Now, leader.Effects));
        Assert.True(fetch.HasStagedPages);
        Assert.Empty(leader.Of<ReplicaEffect.Store>());

        leader.Decide(earlier, ProposalVerdict.Accepted);

        Assert.True(leader.Of<ReplicaEffect.Store>()[2].Pages!.EndsStaging, "the mark stays");
    }

    [Fact]
    public void Calls_wait_for_a_prepared_key_in_order_and_only_its_own_steps_overtake_them()
    {
        var queues = new LeaderQueues();
        var effects = new List<LeaderEffect>();
        var first = Prepare(1, Increment);
        var waiting = Prepare(2, Increment);
        var again = Prepare(1, Increment, round: 2);
        var finish = Finish(1, TransactionDecision.Abort);
        first.Receipt = new PartReceipt(stamp: 1, changes: []);
        again.Receipt = new PartReceipt(stamp: 2, changes: []);
        Assert.Same(first, RunAfter(first));
        Assert.Null(RunAfter(waiting));
        Assert.Same(again, RunAfter(again));
        Assert.Same(finish, RunAfter(finish));
        Assert.Same(waiting, RunAfter(Prepare(3, Increment, kind: StepKind.TryPrepare)));
        Assert.Equal(CommandFailure.Contention, Assert.IsType<LeaderEffect.Refuse>(Assert.Single(effects)).Failure);

        PartStep? RunAfter(PartStep step)
        {
            queues.Add(step.Keys, BucketDefinition.Default(3), new BatchCall(new RequestId(9, 1), step, TimeSpan.MaxValue));
            if (queues.Next(generation: 1, TimeSpan.Zero, effects) is not { } batch) return null;
            queues.End(batch, freshUntil: null);
            return batch.Part;
        }
    }

    [Fact]
    public void A_plain_write_takes_its_turn_between_two_reservations_and_joins_no_batch()
    {
        var queues = new LeaderQueues();
        var effects = new List<LeaderEffect>();
        var first = Prepare(1, Increment);
        var second = Prepare(2, Increment);
        first.Receipt = new PartReceipt(stamp: 1, changes: []);
        Add(first.Keys, first);
        queues.End(Next()!, freshUntil: null);
        Assert.True(queues.IsInUse(SomeKey));
        Add([SomeKey], PlainWrite.Instance);
        Add(second.Keys, second);
        Assert.Null(Next());
        Assert.Empty(effects);

        queues.EndHold(first.Record);

        Assert.Same(second, Next()!.Part);
        Assert.Same(PlainWrite.Instance, Assert.IsType<LeaderEffect.StartWrite>(Assert.Single(effects)).Call.Function);

        void Add(BucketKey[] keys, IKeyFunction function) =>
            queues.Add(keys, BucketDefinition.Default(3), new BatchCall(new RequestId(9, 1), function, TimeSpan.MaxValue));

        CommandBatch? Next() => queues.Next(generation: 1, TimeSpan.Zero, effects);
    }

    [Theory]
    [InlineData(1, true, 3, 2)]
    [InlineData(3, true, 3, 3)]
    [InlineData(3, true, 1, 2)]
    [InlineData(3, false, 2, 3)]
    public void A_part_needs_at_least_a_majority_of_the_primaries(int configured, bool sloppy, int reachable, int needed) =>
        Assert.Equal(
            Quorum.Create(3, needed, needed, sloppy: false),
            Quorum.Create(3, configured, configured, sloppy: sloppy).ForPreparedPart(reachable));

    [Fact]
    public void A_plain_write_passes_a_part_whose_end_is_still_being_stored()
    {
        PrepareOnTwo(Increment);
        var part = Assert.Single(_b.Parts);

        _b.Replica.Reserved.OnEnded(part.Name.Id, part.Round);

        Assert.Equal(Refusal.None, _b.Receive([new(SomeKey, Single(C, 1))], new Term(2, C)));
    }

    [Fact]
    public void A_replica_that_has_missed_a_commit_accepts_a_plain_write_that_builds_on_its_result()
    {
        var commit = PrepareOnTwo(Increment);
        _a.Finish(1, commit);
        _a.Run(new TestPart(Increment));

        Assert.Equal(Refusal.None, _b.Receive([new(SomeKey, _a.State)], new Term(1, A)));
        Assert.Equal(2, CountIn(_b.State));
    }

    [Fact]
    public void A_key_stays_reserved_when_the_earlier_of_its_two_parts_ends()
    {
        var earlier = HoldTwoPartsOnB();

        _b.Receive(PartRecords.EndOf(earlier, TransactionDecision.Abort));

        Assert.Single(_b.Replica.Reserved.MarksOf(SomeKey));
    }

    [Fact]
    public void A_claim_stops_below_the_earliest_of_the_parts_of_an_incarnation()
    {
        var earlier = HoldTwoPartsOnB();

        var claim = _b.Replica.Reserved.Limit(VersionVector.Of(Dot(A, 100)));

        Assert.False(claim.Covers(earlier.FirstDot));
    }

    /// <summary>B misses the abort of one part, and stores the next one for the same key. Returns the first.</summary>
    private PreparedPart HoldTwoPartsOnB()
    {
        PrepareOnTwo(Increment);
        var earlier = Assert.Single(_b.Parts);
        _a.Finish(1, TransactionDecision.Abort);
        _b.Receive(_a.Prepare(2, Increment).States);
        Assert.Equal(2, _b.Parts.Length);
        return earlier;
    }

    private static KeyContent WithFields(KeyContent found, int from, int count) => new(true, default, 0)
    {
        Members = Enumerable.Range(from, count)
            .Aggregate(found.Members ?? Members.Empty(ObjectType.Hash), (all, i) => all.With(Counter.TextOf(i), new byte[8])),
    };

    private CommandBatch PrepareInTerm(ReplicaInTerm leader)
    {
        var step = Prepare(1, Increment);
        var call = new BatchCall(new RequestId(9, 1), step, TimeSpan.MaxValue)
        {
            KeyIndexes = [0, 1],
            Mandate = new Mandate(ReplicaInTerm.First, Settled()),
        };
        var batch = new CommandBatch([new(step.Record), new(SomeKey)], _a.Bucket, [call]);
        var prepare = leader.Step(id => leader.Replica.OnBatch(id, ReplicaInTerm.Epoch, batch, leader.Now, leader.Effects));
        leader.Decide(prepare, ProposalVerdict.Accepted);
        return batch;
    }

    private TransactionDecision PrepareOnTwo(Func<KeyContent, KeyContent?> command)
    {
        var prepared = _a.Prepare(1, command);
        Assert.Equal((StepOutcome.Prepared, Refusal.None), (ResultOf(prepared).Outcome, _b.Receive(prepared.States)));
        return CommitOf(prepared);
    }
}
