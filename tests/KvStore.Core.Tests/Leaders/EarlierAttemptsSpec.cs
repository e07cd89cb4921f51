using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Leaders;

/// <summary>Tests a command that was first sent to leader A a second ago, and is repeated in a higher term.</summary>
public sealed class EarlierAttemptsSpec
{
    private static readonly ReplicaTime Now = new(TimeSpan.FromSeconds(10), 1_000_000);
    private static readonly EarlierAttempts FromA = new([A], FirstSentAt: TimeSpan.FromSeconds(9));
    private static readonly RequestId Request = new(4, 1);
    private static readonly CachedReply Earlier = new(Request, new byte[] { 7 });

    private readonly ReplyCache _cache = new(new ReplyBudget(long.MaxValue));
    private readonly CountingCommand _command = new();

    [Fact]
    public void The_witnesses_must_include_the_earlier_leader_or_all_other_primaries()
    {
        Assert.True(IsCovered(FromA, Settled(), B, C));
        Assert.True(IsCovered(FromA, Settled(), A));
        Assert.False(IsCovered(FromA, Settled(), B));
        Assert.False(IsCovered(FromA, Settled(), B, D));
    }

    [Fact]
    public void A_repeated_plain_write_waits_for_the_old_and_the_new_primaries_of_a_move()
    {
        var view = new PartitionView(Moving(2, MovePhase.WriteBothReadOld), AllReachable, _ => false, Now.Now);
        Assert.Equal<NodeId>(view.PreferenceList.AllPrimaries, FromA.PrimariesToRead(view));
    }

    [Fact]
    public void A_repeated_plain_write_does_not_wait_for_its_old_leader_if_all_other_primaries_can_be_read()
    {
        var view = new PartitionView(Settled(), AllReachable, _ => false, Now.Now);
        Assert.Equal<NodeId>([B, C], FromA.PrimariesToRead(view));
        Assert.Equal<NodeId>([A, B], FromA.PrimariesToRead(view with { IsSlow = node => node == C }));
        Assert.Equal<NodeId>([A, B, C], (FromA with { EarlierLeaders = [A, B] }).PrimariesToRead(view));
        Assert.Contains(A, FromA.PrimariesToRead(view with { PreferenceList = Moving(2, MovePhase.WriteBothReadOld) }));
    }

    [Fact]
    public void Each_earlier_leader_needs_its_own_witnesses()
    {
        var twice = FromA with { EarlierLeaders = [A, B] };
        Assert.False(IsCovered(twice, Settled(), C));
        Assert.False(IsCovered(twice, Settled(), B));
        Assert.True(IsCovered(twice, Settled(), B, C));
    }

    [Fact]
    public void In_a_moving_partition_the_new_primary_must_be_a_witness_too()
    {
        Assert.False(IsCovered(FromA, Moving(2, MovePhase.WriteBothReadOld), B, C));
        Assert.True(IsCovered(FromA, Moving(2, MovePhase.WriteBothReadOld), B, C, D));
    }

    [Theory]
    [InlineData(900, false)]
    [InlineData(1100, false)]
    [InlineData(1500, true)]
    public void A_witness_counts_only_if_it_has_lost_no_reply_since_well_before_the_first_attempt(int intactFor, bool counts) =>
        Assert.Equal(counts, FromA.IsCoveredBy([new(A, TimeSpan.FromMilliseconds(intactFor))], Settled(), Now.Now));

    [Fact]
    public void A_repeat_that_provably_had_no_effect_runs_and_its_reply_is_replicated()
    {
        var batch = Run(FromA, Proved(0));
        Assert.Equal((1, RequestResult.Done), (_command.Runs, batch.Calls[0].Result));
        Assert.Equal(Request, Assert.Single(batch.Answers).Request);
    }

    [Fact]
    public void A_repeat_without_witnesses_does_not_run() => AssertUnknown(Run(FromA, Unproved(0)));

    [Fact]
    public void A_repeat_on_several_keys_needs_witnesses_for_each() => AssertUnknown(Run(FromA, Proved(0), Unproved(1)));

    [Fact]
    public void A_clients_own_repeat_does_not_run_because_its_first_attempt_may_still_arrive() =>
        AssertUnknown(Run(earlier: null, Proved(0)));

    [Fact]
    public void A_repeat_does_not_run_at_or_after_its_deadline() => AssertUnknown(Run(FromA, Now.Now, [Proved(0)]));

    [Fact]
    public void A_repeat_whose_reply_was_cached_after_the_read_gets_that_reply()
    {
        _cache.Remember([Earlier], Now.Now);
        AssertEarlierReply(Run(FromA, Proved(0)));
    }

    [Fact]
    public void A_repeat_whose_reply_another_primary_has_cached_gets_that_reply()
    {
        var key = Unproved(0);
        key.PeerReplies.Add(Earlier);
        AssertEarlierReply(Run(FromA, key));
    }

    [Fact]
    public void A_repeat_whose_reply_was_too_long_for_the_cache_still_asks_for_its_undeclared_keys()
    {
        var undeclared = Unproved(1).Name;
        _cache.Remember([new(Request, ReplyWithKeys.Encode([undeclared.Key], new byte[ReplyCache.MaxReplyBytes]))], Now.Now);
        Assert.Contains(undeclared, Run(FromA, Proved(0)).Calls[0].Postponement!.Keys);
    }

    [Fact]
    public void A_repeat_whose_undeclared_keys_were_too_long_for_the_cache_replicates_nothing()
    {
        Key[] undeclared = [.. Enumerable.Range(1, ReplyCache.MaxReplyBytes).Select(key => Unproved(key).Name.Key)];
        _cache.Remember([new(Request, ReplyWithKeys.Encode(undeclared, Earlier.Answer))], Now.Now);
        var batch = Run(FromA, Proved(0));
        AssertUnknown(batch);
        Assert.False(batch.Keys[0].NeedsRepair);
    }

    [Fact]
    public void A_cached_reply_is_used_only_if_the_command_is_known_to_have_begun_after_the_last_conflict()
    {
        _cache.Remember([Earlier], Now.Now);
        _cache.RecentConflicts.Add(Proved(0).Name, FromA.FirstSentAt - 2 * EarlierAttempts.Margin);
        AssertEarlierReply(Run(FromA, Proved(0)));
        AssertUnknown(Run(earlier: null, Proved(0)));
        _cache.RecentConflicts.Add(Proved(0).Name, FromA.FirstSentAt - EarlierAttempts.Margin);
        AssertUnknown(Run(FromA, Proved(0)));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void A_primary_whose_reply_is_unreliable_is_no_witness_either(int conflictSecondsAgo, bool isReliable)
    {
        var key = Unproved(0);
        var call = new BatchCall(Request, _command, TimeSpan.MaxValue) { EarlierAttempts = FromA };
        var witness = key.AddPeerReplies(
            new Witness(A, Now.Now), [Earlier], TimeSpan.FromSeconds(conflictSecondsAgo), [call], Now.Now);
        Assert.Equal(isReliable ? (1, Now.Now) : (0, TimeSpan.Zero), (key.PeerReplies.Count, witness.IntactFor));
    }

    private static bool IsCovered(EarlierAttempts earlier, PreferenceList preferenceList, params NodeId[] witnesses) =>
        earlier.IsCoveredBy([.. witnesses.Select(node => new Witness(node, TimeSpan.FromMinutes(1)))], preferenceList, Now.Now);

    private static BatchKey Unproved(int key) => new(new BucketKey(BucketName.Default, Key.Of($"k{key}")));

    private static BatchKey Proved(int key) => new(Unproved(key).Name) { NeverApplied = [Request] };

    private void AssertUnknown(CommandBatch batch) => Assert.Equal(
        (0, RequestResult.Unknown, CommandFailure.Forgotten), (_command.Runs, batch.Calls[0].Result, batch.Calls[0].Failure));

    private void AssertEarlierReply(CommandBatch batch)
    {
        Assert.Equal((0, RequestResult.Done), (_command.Runs, batch.Calls[0].Result));
        Assert.All(batch.Keys, key => Assert.True(key.NeedsRepair));
        Assert.Equal([7], batch.Calls[0].Answer.ToArray());
    }

    private CommandBatch Run(EarlierAttempts? earlier, params BatchKey[] keys) => Run(earlier, TimeSpan.MaxValue, keys);

    private CommandBatch Run(EarlierAttempts? earlier, TimeSpan deadline, BatchKey[] keys)
    {
        var call = new BatchCall(Request, _command, deadline)
        {
            IsRepeat = true,
            EarlierAttempts = earlier,
            KeyIndexes = [.. Enumerable.Range(0, keys.Length)],
        };
        var batch = new CommandBatch([.. keys], BucketDefinition.Default(3), [call]);
        batch.Run([.. keys.Select(_ => SiblingSet.Empty)], _cache, Now);
        return batch;
    }

    private sealed class CountingCommand : IKeyFunction
    {
        public int Runs { get; private set; }

        public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time) =>
            new[] { (byte)++Runs };
    }
}
