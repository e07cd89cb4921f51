using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Tests.Replication;
using KvStore.Core.Tests.Transactions;
using static KvStore.Core.Tests.Nodes;
using static KvStore.Core.Tests.Replication.ReplicaInTerm;

namespace KvStore.Core.Tests.Leaders;

/// <summary>Tests a command that reads the keys 0 and 1, and writes key 1, without a quorum read.</summary>
public sealed class ConditionalChangeSpec
{
    private static readonly RequestId Request = new(1, 1);

    private readonly ReplicaInTerm _leader = new();
    private readonly ReplicaInTerm _peer = new();

    [Theory]
    [InlineData("none")]
    [InlineData("retry")]
    [InlineData("no term")]
    [InlineData("unhealthy")]
    [InlineData("moving")]
    [InlineData("five")]
    [InlineData("R = 3")]
    [InlineData("PR = 3")]
    [InlineData("script")]
    [InlineData("read")]
    public void Only_a_first_attempt_in_a_term_with_three_healthy_primaries_skips_the_read(string obstacle)
    {
        var n = obstacle == "five" ? 5 : 3;
        var list = obstacle == "moving"
            ? Moving(2, MovePhase.WriteBothReadOld)
            : new PreferenceList(Epoch, Partition, n, MovePhase.None, [A, B, C, D, E], [A, B, C, D, E]);
        var quorum = Quorum.Create(n, obstacle == "R = 3" ? 3 : 2, 3, pr: obstacle == "PR = 3" ? 3 : 0);
        var function = new WriteLast { OnlyReads = obstacle == "read", MayRunBeforeRead = obstacle != "script" };
        var call = new BatchCall(Request, function, TimeSpan.MaxValue)
        {
            IsRepeat = obstacle == "retry",
            Mandate = obstacle == "no term" ? null : new Mandate(First, list),
        };
        var batch = new CommandBatch([new BatchKey(SomeKey)], BucketDefinition.Default(3) with { Quorum = quorum }, [call]);
        Assert.Equal(obstacle == "none", ConditionalChange.MaySkipRead(batch, list, obstacle != "unhealthy"));
    }

    [Fact]
    public void A_restore_skips_the_read_with_more_keys_than_a_command()
    {
        var list = new PreferenceList(Epoch, Partition, 3, MovePhase.None, [A, B, C], [A, B, C]);
        var call = new BatchCall(Request, new RestoreBatch([], false), TimeSpan.MaxValue) { Mandate = new Mandate(First, list) };
        var keys = Enumerable.Range(0, ConditionalChange.MaxKeys + 1).Select(key => new BatchKey(KeyOf(key)));
        var batch = new CommandBatch([.. keys], BucketDefinition.Default(3), [call]);
        Assert.True(ConditionalChange.MaySkipRead(batch, list, areAllHealthy: true));
    }

    [Fact]
    public void A_primary_that_lags_accepts_and_stores_only_the_changed_key()
    {
        for (var key = 0; key < 2; key++)
        {
            Store(_leader, KeyOf(key), Single(B, 2));
            Store(_peer, KeyOf(key), Single(B, 1));
        }
        Assert.True(_peer.IsAcknowledged(Offer(_peer)));
        Assert.Equal(KeyOf(1), Assert.Single(_peer.Of<ReplicaEffect.Store>().Skip(2)).Key);
        Assert.True(_peer.Replica.CachedReplies.TryFind(Request, out _));
    }

    [Fact]
    public void A_primary_with_a_newer_state_of_a_key_that_was_only_read_refuses_all_keys()
    {
        Store(_peer, KeyOf(0), Single(B, 1));
        AssertRefuses(_peer, () => Offer(_peer));
    }

    [Theory]
    [InlineData("reserved", true)]
    [InlineData("reserved", false)]
    [InlineData("incomplete", true)]
    [InlineData("incomplete", false)]
    [InlineData("large object", true)]
    [InlineData("large object", false)]
    [InlineData("fallback", false)]
    [InlineData("unconfirmed term", false)]
    public void A_replica_that_a_read_could_not_rely_on_refuses(string reason, bool leads)
    {
        var replica = new ReplicaInTerm(ReplicaMeta.New with
        {
            Fence = Epoch,
            Term = reason == "unconfirmed term" ? Term.None : First,
            IsWhole = reason != "incomplete",
            Role = reason == "fallback" ? ReplicaRole.Fallback : ReplicaRole.Primary,
        });
        if (reason == "reserved")
        {
            var other = new PartReplica(B);
            other.Run(TestPart.PrepareOn(KeyOf(0)));
            replica.Replica.Reserved.Load([.. other.Keys.Select(key => (key, other.StateOf(key)))]);
        }
        if (reason == "large object")
        {
            // The leader's clock covers the object, so only its size can be the reason.
            Store(_leader, KeyOf(0), Single(B, 2));
            Cell[] fields = [new(new byte[1], new byte[1], new CellWrite(Dot(B, 1), new HybridTimestamp(1)))];
            var cells = CellMap.Of(type => type == ObjectType.Hash ? fields : []);
            var pages = new PageBatch(new PartReplica(A), KeyOf(0));
            replica.Plant(KeyOf(0), Single(B, 1).With(pages.ToStoredForm(CellMap.None, cells, smallBytes: 0)));
        }
        AssertRefuses(replica, () => leads ? Run(replica, Batch()) : Offer(replica));
    }

    [Fact]
    public void A_run_that_changes_nothing_is_not_cached_and_is_followed_by_a_read_of_all_keys()
    {
        var batch = Batch(writes: false);
        AssertRefuses(_leader, () => Run(_leader, batch));
        batch.RequireRead();
        Assert.All(batch.Keys, key => Assert.True(key.NeedsQuorumRead));
        Assert.True(_leader.IsAcknowledged(Run(_leader, batch)));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_leader_remembers_an_idle_key_only_if_it_had_to_read_it(bool skipsRead, int remembered)
    {
        var queues = new LeaderQueues();
        queues.Add([SomeKey], BucketDefinition.Default(3), new BatchCall(Request, new WriteLast(), TimeSpan.MaxValue));
        var batch = queues.Next(generation: 1, TimeSpan.Zero, [])!;
        if (skipsRead) batch.SkipRead();
        queues.End(batch, freshUntil: TimeSpan.MaxValue);
        queues.EvictIdle(generation: 1, TimeSpan.Zero);
        Assert.Equal(remembered, queues.Count);
    }

    [Fact]
    public void A_new_expiry_travels_without_its_value_and_is_stored_with_it()
    {
        var (before, after) = Touched();
        Store(_peer, KeyOf(0), before);

        Assert.True(_peer.IsAcknowledged(OfferWithoutValue(after, before.Context)));

        var stored = _peer.Of<ReplicaEffect.Store>()[^1].Set;
        Assert.True(stored.StateEquals(after));
        Assert.Equal(after.Siblings[0].Value.ToArray(), stored.Siblings[0].Value.ToArray());
        Assert.Equal(after.Siblings[0].ExpiresAt, stored.Siblings[0].ExpiresAt);
        Assert.Equal(after.Siblings[0].TouchedAt, stored.Siblings[0].TouchedAt);
    }

    [Fact]
    public void A_primary_that_lacks_the_omitted_value_refuses_the_change()
    {
        var (before, after) = Touched();
        Store(_peer, KeyOf(0), Single(B, 1));
        AssertRefuses(_peer, () => OfferWithoutValue(after, before.Context));
    }

    [Fact]
    public void A_new_value_is_never_omitted() => Assert.Null(KeptValue.Omit(Touched().Before, Single(B, 1).Context));

    private static (SiblingSet Before, SiblingSet After) Touched()
    {
        var before = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(Dot(B, 2), "value"u8.ToArray()));
        return (before, Touches.Apply(before, Single(B, 3).Context, expiresAt: 5_000_000, new HybridTimestamp(9), expiryTime: 0));
    }

    private CallId OfferWithoutValue(SiblingSet changed, VersionVector readClock)
    {
        var sent = KeptValue.Omit(changed, readClock)!;
        Assert.Equal(0, sent.ValueBytes());
        var from = new Replicated(First, []) { ReadClocks = [readClock], LacksValue = true };
        var merge = _peer.Step(call => _peer.Replica.OnMerge(call, Epoch, KeyOf(0), sent, null, _peer.Now, _peer.Effects, from));
        _peer.CompleteStores();
        return merge;
    }

    private static void AssertRefuses(ReplicaInTerm replica, Func<CallId> call)
    {
        var stores = replica.Of<ReplicaEffect.Store>().Count;
        Assert.Equal(Refusal.ConditionFailed, replica.RefusalOf(call()));
        Assert.Equal(stores, replica.Of<ReplicaEffect.Store>().Count);
        Assert.False(replica.Replica.CachedReplies.TryFind(Request, out _));
    }

    private static void Store(ReplicaInTerm at, BucketKey key, SiblingSet state)
    {
        at.Step(call => at.Replica.OnMerge(call, Epoch, key, state, null, at.Now, at.Effects));
        at.CompleteStores();
    }

    private static CommandBatch Batch(bool writes = true)
    {
        var call = new BatchCall(Request, new WriteLast { Writes = writes }, TimeSpan.MaxValue)
        {
            KeyIndexes = [0, 1],
            Mandate = new Mandate(First, Settled()),
        };
        var batch = new CommandBatch([new BatchKey(KeyOf(0)), new BatchKey(KeyOf(1))], BucketDefinition.Default(3), [call]);
        batch.SkipRead();
        return batch;
    }

    private static CallId Run(ReplicaInTerm at, CommandBatch batch) =>
        at.Step(call => at.Replica.OnBatch(call, Epoch, batch, at.Now, at.Effects));

    private CallId Offer(ReplicaInTerm to)
    {
        var batch = Batch();
        Run(_leader, batch);
        var (states, clocks) = ConditionalChange.Of(batch);
        var from = new Replicated(First, batch.Answers) { ReadClocks = clocks };
        var merge = to.Step(call => to.Replica.OnMergeMultiKey(call, Epoch, states, null, from, to.Now, to.Effects));
        to.CompleteStores();
        return merge;
    }

    private sealed class WriteLast : IKeyFunction
    {
        public bool Writes { get; init; }

        public bool OnlyReads { get; init; }

        public bool MayRunBeforeRead { get; init; }

        public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
        {
            if (Writes) changes[^1] = new KeyContent(true, new byte[1], 0);
            return new byte[1];
        }
    }
}
